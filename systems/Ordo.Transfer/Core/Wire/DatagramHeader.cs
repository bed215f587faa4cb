using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Transfer.Core.Wire;

/// <summary>The first byte of a datagram of the fast mode; those of the classic protocol begin with a letter.</summary>
internal enum DatagramKind : byte
{
    /// <summary>A sender asks for a session.</summary>
    Handshake = 0xC1,

    /// <summary>The receiver gives one.</summary>
    Accept = 0xC2,

    /// <summary>The receiver gives none, and says why.</summary>
    Reject = 0xC3,

    /// <summary>A piece of the sender's stream.</summary>
    Data = 0xC4,

    /// <summary>What of it has arrived.</summary>
    Ack = 0xC5,

    /// <summary>The receiver knows no such session: it was started anew, or has given the session up.</summary>
    UnknownSession = 0xC6,

    /// <summary>The sender was stopped, and does not go on with this session.</summary>
    Close = 0xC7,
}

/// <summary>The head of every datagram of the fast mode.</summary>
/// <remarks>
/// It is little-endian: kind (1 byte), CRC-32C of everything else (4), session (8), packet number (8). UDP's own
/// checksum misses one damaged datagram in 65 536 and may be absent.
/// </remarks>
/// <param name="SessionId">Which session it belongs to; 0 before there is one.</param>
internal readonly record struct DatagramHeader(DatagramKind Kind, ulong SessionId, ulong PacketNumber)
{
    /// <summary>The bytes of the head.</summary>
    public const int EncodedSize = 21;

    private const int CrcOffset = 1;
    private const int SessionIdOffset = 5;
    private const int PacketNumberOffset = 13;

    /// <summary>Whether these bytes could be one: everything that begins otherwise is the classic protocol's.</summary>
    public static bool IsFastMode(ReadOnlySpan<byte> datagram) =>
        datagram is [>= (byte)DatagramKind.Handshake and <= (byte)DatagramKind.Close, ..];

    /// <summary>Reads the head.</summary>
    /// <returns>False when it is none, or the datagram was damaged.</returns>
    public static bool TryRead(ReadOnlySpan<byte> datagram, out DatagramHeader header)
    {
        header = default;
        if (
            datagram.Length < EncodedSize
            || !IsFastMode(datagram)
            || BinaryPrimitives.ReadUInt32LittleEndian(datagram[CrcOffset..]) != ComputeCrc(datagram)
        )
        {
            return false;
        }

        header = new DatagramHeader(
            (DatagramKind)datagram[0],
            BinaryPrimitives.ReadUInt64LittleEndian(datagram[SessionIdOffset..]),
            BinaryPrimitives.ReadUInt64LittleEndian(datagram[PacketNumberOffset..])
        );
        return true;
    }

    /// <summary>Writes the head but for its checksum.</summary>
    public void Write(Span<byte> datagram)
    {
        datagram[0] = (byte)Kind;
        BinaryPrimitives.WriteUInt64LittleEndian(datagram[SessionIdOffset..], SessionId);
        BinaryPrimitives.WriteUInt64LittleEndian(datagram[PacketNumberOffset..], PacketNumber);
    }

    /// <summary>Completes a datagram, when everything else is written.</summary>
    public static void WriteCrc(Span<byte> datagram) =>
        BinaryPrimitives.WriteUInt32LittleEndian(datagram[CrcOffset..], ComputeCrc(datagram));

    /// <summary>Sets the checksum of a copy to 0, for those who sign a head before it is complete.</summary>
    public static void ClearCrc(Span<byte> header) => header[CrcOffset..SessionIdOffset].Clear();

    private static uint ComputeCrc(ReadOnlySpan<byte> datagram) =>
        Crc32C.Compute(datagram[SessionIdOffset..], Crc32C.Compute(datagram[..CrcOffset]));
}
