using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Transfer.Core.Wire;

/// <summary>
/// What the receiver says of the stream: which packets came, how far the stream is whole, how far it may go.
/// </summary>
internal ref struct AckFrame
{
    /// <summary>The highest packet number that has arrived.</summary>
    public long LargestAckedPacketNumber { get; set; }

    /// <summary>How long the acknowledgement of it was held back, in microseconds.</summary>
    public long AckDelayUs { get; set; }

    /// <summary>The stream is there up to this offset, without a gap.</summary>
    public long ContiguousOffset { get; set; }

    /// <summary>The stream may go up to this offset.</summary>
    public long FlowControlLimit { get; set; }

    /// <summary>The packet number of the first bit, a multiple of <see cref="PacketNumberSet.BitsPerWord"/>.</summary>
    public long BitmapFirstPacketNumber { get; set; }

    /// <summary>
    /// One bit for each packet from <see cref="BitmapFirstPacketNumber"/>, 1 if it has arrived; whole words of 8 bytes, little-endian.
    /// </summary>
    public ReadOnlySpan<byte> ReceivedBitmap { get; set; }

    /// <summary>The place of the first of <see cref="EncodedReplies"/> among all replies.</summary>
    public long FirstReplyIndex { get; set; }

    /// <summary>Replies, each with its length before it.</summary>
    public ReadOnlySpan<byte> EncodedReplies { get; set; }

    /// <summary>The bits of 64 packets.</summary>
    /// <param name="index">Which word of <see cref="ReceivedBitmap"/>, from 0.</param>
    public readonly ulong GetBitmapWord(int index) =>
        BinaryPrimitives.ReadUInt64LittleEndian(ReceivedBitmap[(index * sizeof(ulong))..]);

    /// <summary>Reads a frame from a whole payload.</summary>
    /// <returns>False when it is none.</returns>
    public static bool TryRead(ReadOnlySpan<byte> payload, out AckFrame frame)
    {
        var reader = new ByteReader(payload);
        frame = new AckFrame
        {
            LargestAckedPacketNumber = (long)reader.ReadVarUInt64(),
            AckDelayUs = (long)reader.ReadVarUInt64(),
            ContiguousOffset = (long)reader.ReadVarUInt64(),
            FlowControlLimit = (long)reader.ReadVarUInt64(),
            BitmapFirstPacketNumber = (long)reader.ReadVarUInt64(),
            ReceivedBitmap = reader.ReadBytes(
                reader.ReadBoundedVarInt32(PacketNumberSet.Capacity / PacketNumberSet.BitsPerWord) * sizeof(ulong)
            ),
            FirstReplyIndex = (long)reader.ReadVarUInt64(),
        };
        frame.EncodedReplies = reader.ReadBytes(reader.RemainingBytes);
        return !reader.HasFailed && frame.IsValid;
    }

    public readonly void Write(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)LargestAckedPacketNumber);
        writer.WriteVarUInt64((ulong)AckDelayUs);
        writer.WriteVarUInt64((ulong)ContiguousOffset);
        writer.WriteVarUInt64((ulong)FlowControlLimit);
        writer.WriteVarUInt64((ulong)BitmapFirstPacketNumber);
        writer.WriteVarUInt64((ulong)(ReceivedBitmap.Length / sizeof(ulong)));
        writer.WriteBytes(ReceivedBitmap);
        writer.WriteVarUInt64((ulong)FirstReplyIndex);
        writer.WriteBytes(EncodedReplies);
    }

    private readonly bool IsValid =>
        LargestAckedPacketNumber >= 0
        && AckDelayUs >= 0
        && ContiguousOffset >= 0
        && FlowControlLimit >= ContiguousOffset
        && BitmapFirstPacketNumber >= 0
        && BitmapFirstPacketNumber % PacketNumberSet.BitsPerWord == 0
        && FirstReplyIndex >= 0;
}
