using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Transfer.Core.Wire;

/// <summary>
/// The first byte of a datagram in fast mode, the sliding-window protocol. It distinguishes these datagrams from
/// stop-and-wait messages, which start with an ASCII letter.
/// </summary>
internal enum DatagramKind : byte
{
    /// <summary>A sender asks for a session.</summary>
    Handshake = 0xC1,

    /// <summary>The receiver accepts a handshake.</summary>
    Accept = 0xC2,

    /// <summary>The receiver rejects a handshake and gives a reason.</summary>
    Reject = 0xC3,

    /// <summary>Contains a <see cref="DataFrame"/>.</summary>
    Data = 0xC4,

    /// <summary>Contains an <see cref="AckFrame"/>.</summary>
    Ack = 0xC5,

    /// <summary>The session does not exist, for example because it expired or the receiver restarted.</summary>
    UnknownSession = 0xC6,

    /// <summary>The sender was canceled and is closing the session.</summary>
    Close = 0xC7,
}

/// <summary>The header of every fast-mode datagram.</summary>
/// <remarks>
/// The little-endian fields are the kind (1 byte), a CRC-32C of the rest of the datagram (4), the session ID (8) and
/// the packet number (8). The CRC is needed because the UDP checksum is optional and misses one in 65,536 corrupt
/// datagrams.
/// </remarks>
/// <param name="SessionId">The session ID, or 0 before the receiver has assigned one.</param>
internal readonly record struct DatagramHeader(DatagramKind Kind, ulong SessionId, ulong PacketNumber)
{
    public const int EncodedSize = 21;

    private const int CrcOffset = 1;
    private const int SessionIdOffset = 5;
    private const int PacketNumberOffset = 13;

    /// <summary>Checks whether the first byte is a <see cref="DatagramKind"/>.</summary>
    public static bool IsFastMode(ReadOnlySpan<byte> datagram) =>
        datagram is [>= (byte)DatagramKind.Handshake and <= (byte)DatagramKind.Close, ..];

    /// <summary>Parses the header. Returns false if it is malformed or the checksum does not match.</summary>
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

    /// <summary>Writes all header fields except the checksum.</summary>
    public void Write(Span<byte> datagram)
    {
        datagram[0] = (byte)Kind;
        BinaryPrimitives.WriteUInt64LittleEndian(datagram[SessionIdOffset..], SessionId);
        BinaryPrimitives.WriteUInt64LittleEndian(datagram[PacketNumberOffset..], PacketNumber);
    }

    /// <summary>Writes the checksum. Call this last, after encryption.</summary>
    public static void WriteCrc(Span<byte> datagram) =>
        BinaryPrimitives.WriteUInt32LittleEndian(datagram[CrcOffset..], ComputeCrc(datagram));

    /// <summary>
    /// Zeroes the checksum in a copy of the header. The cipher authenticates the header without the checksum, because
    /// the checksum is computed after encryption.
    /// </summary>
    public static void ClearCrc(Span<byte> header) => header[CrcOffset..SessionIdOffset].Clear();

    private static uint ComputeCrc(ReadOnlySpan<byte> datagram) =>
        Crc32C.Compute(datagram[SessionIdOffset..], Crc32C.Compute(datagram[..CrcOffset]));
}
