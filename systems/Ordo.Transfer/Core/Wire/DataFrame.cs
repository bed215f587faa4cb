using Ordo.Primitives;

namespace Ordo.Transfer.Core.Wire;

/// <summary>
/// Describes a range of stream data. A frame without data is a ping. Every frame also tells the receiver how many of
/// its replies about files have arrived.
/// </summary>
/// <param name="LeastUnackedPacketNumber">The receiver may forget packets below this number.</param>
/// <param name="AckedReplyCount">The number of replies that the sender has received.</param>
/// <param name="AckImmediately">Whether the sender is idle or blocked and needs an immediate acknowledgment.</param>
internal readonly record struct DataFrame(
    long LeastUnackedPacketNumber,
    long AckedReplyCount,
    bool AckImmediately,
    long StreamOffset
)
{
    /// <summary>
    /// The maximum size of the frame header, which has one flag byte and three variable-length integers of up to 10
    /// bytes each.
    /// </summary>
    public const int MaxHeaderSize = 1 + (3 * 10);

    /// <summary>Splits a datagram body into the header and the stream data. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> payload, out DataFrame frame, out ReadOnlySpan<byte> data)
    {
        var reader = new ByteReader(payload);
        var ackImmediately = reader.ReadBool();
        frame = new DataFrame(
            (long)reader.ReadVarUInt64(),
            (long)reader.ReadVarUInt64(),
            ackImmediately,
            (long)reader.ReadVarUInt64()
        );
        data = reader.ReadBytes(reader.RemainingBytes);
        return !reader.HasFailed
            && frame.LeastUnackedPacketNumber >= 0
            && frame.AckedReplyCount >= 0
            && frame.StreamOffset >= 0
            && frame.StreamOffset <= long.MaxValue - data.Length;
    }

    /// <summary>Writes the header. The caller appends the stream data.</summary>
    public void WriteHeader(ByteWriter writer)
    {
        writer.WriteBool(AckImmediately);
        writer.WriteVarUInt64((ulong)LeastUnackedPacketNumber);
        writer.WriteVarUInt64((ulong)AckedReplyCount);
        writer.WriteVarUInt64((ulong)StreamOffset);
    }
}
