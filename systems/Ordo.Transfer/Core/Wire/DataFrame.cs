using Ordo.Primitives;

namespace Ordo.Transfer.Core.Wire;

/// <summary>
/// A piece of the stream; an empty one only asks for an acknowledgement, or tells what the sender has taken.
/// </summary>
/// <param name="LeastUnackedPacketNumber">The receiver may forget packets below this number.</param>
/// <param name="AckedReplyCount">How many replies the sender has taken.</param>
/// <param name="AckImmediately">Whether the receiver is to answer at once, since the sender waits.</param>
/// <param name="StreamOffset">The place of the piece in the stream.</param>
internal readonly record struct DataFrame(
    long LeastUnackedPacketNumber,
    long AckedReplyCount,
    bool AckImmediately,
    long StreamOffset
)
{
    /// <summary>The longest head: one byte, and three numbers of at most 10 bytes.</summary>
    public const int MaxHeaderSize = 1 + (3 * 10);

    /// <summary>Reads the head of a frame.</summary>
    /// <returns>False when it is none.</returns>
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

    /// <summary>Writes the head; the piece goes behind it.</summary>
    public void WriteHeader(ByteWriter writer)
    {
        writer.WriteBool(AckImmediately);
        writer.WriteVarUInt64((ulong)LeastUnackedPacketNumber);
        writer.WriteVarUInt64((ulong)AckedReplyCount);
        writer.WriteVarUInt64((ulong)StreamOffset);
    }
}
