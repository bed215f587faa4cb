using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Transfer.Core.Wire;

/// <summary>
/// An acknowledgment. It tells the sender which packets arrived and how much more it may send. It also carries the
/// receiver's replies about files, such as "stored" or "rejected".
/// </summary>
internal ref struct AckFrame
{
    /// <summary>The highest packet number that has arrived.</summary>
    public long LargestAckedPacketNumber { get; set; }

    /// <summary>
    /// The time in microseconds between receiving the packet with the highest number and sending this acknowledgment.
    /// </summary>
    public long AckDelayUs { get; set; }

    /// <summary>The offset before which every byte has arrived.</summary>
    public long ContiguousOffset { get; set; }

    /// <summary>The offset up to which the sender may send.</summary>
    public long FlowControlLimit { get; set; }

    /// <summary>
    /// The packet number that the first bit of the bitmap represents. It is a multiple of
    /// <see cref="PacketNumberSet.BitsPerWord"/>.
    /// </summary>
    public long BitmapFirstPacketNumber { get; set; }

    /// <summary>One bit per packet, set if the packet has arrived. The bits form little-endian 64-bit words.</summary>
    public ReadOnlySpan<byte> ReceivedBitmap { get; set; }

    /// <summary>
    /// The index of the first reply in <see cref="EncodedReplies"/>. The replies of a session are numbered from 0.
    /// </summary>
    public long FirstReplyIndex { get; set; }

    /// <summary>The receiver's replies about files. Each reply is preceded by its length.</summary>
    public ReadOnlySpan<byte> EncodedReplies { get; set; }

    public readonly ulong GetBitmapWord(int index) =>
        BinaryPrimitives.ReadUInt64LittleEndian(ReceivedBitmap[(index * sizeof(ulong))..]);

    /// <summary>Parses a datagram body. Returns false if it is malformed.</summary>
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
