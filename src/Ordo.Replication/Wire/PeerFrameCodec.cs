using System.Buffers;
using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Replication.Wire;

public enum FrameReadStatus
{
    Complete,
    Incomplete,

    /// <summary>The length or the checksum is invalid. The connection must be closed.</summary>
    Malformed,
}

/// <summary>
/// Encodes the frames of a peer connection. A frame starts with the length and the CRC-32C of its payload, each as 4
/// little-endian bytes.
/// </summary>
public static class PeerFrameCodec
{
    public const int HeaderBytes = 8; // The header holds the payload's length and checksum.

    /// <summary>
    /// The maximum payload size of a frame. It allows for a 512 KiB batch, a final 1,088 KiB command and all headers.
    /// </summary>
    public const int MaxPayloadBytes = (2 * 1024 * 1024) + (64 * 1024);

    public static void Write(ByteWriter writer, PeerMessage message)
    {
        var start = BeginFrame(writer);
        PeerMessageCodec.Write(writer, message);
        EndFrame(writer, start);
    }

    /// <summary>Starts a frame. Write the payload next, and then pass the result to <see cref="EndFrame"/>.</summary>
    public static int BeginFrame(ByteWriter writer)
    {
        var start = writer.Length;
        writer.AppendSpan(HeaderBytes);
        return start;
    }

    public static void EndFrame(ByteWriter writer, int start)
    {
        var length = writer.Length - start - HeaderBytes;
        if (length > MaxPayloadBytes)
        {
            throw new ArgumentException(
                $"A payload of {length} bytes is above the limit of {MaxPayloadBytes}.",
                nameof(writer)
            );
        }

        var header = writer.GetWrittenSlice(start, HeaderBytes);
        BinaryPrimitives.WriteInt32LittleEndian(header, length);
        BinaryPrimitives.WriteUInt32LittleEndian(
            header[4..],
            Crc32C.Compute(writer.GetWrittenSlice(start + HeaderBytes, length))
        );
    }

    /// <summary>Reads one frame and removes it from the start of the received bytes.</summary>
    public static FrameReadStatus TryRead(ref ReadOnlySequence<byte> received, out byte[] payload)
    {
        payload = [];
        if (received.Length < HeaderBytes)
        {
            return FrameReadStatus.Incomplete;
        }

        Span<byte> header = stackalloc byte[HeaderBytes];
        received.Slice(0, HeaderBytes).CopyTo(header);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length is < 1 or > MaxPayloadBytes)
        {
            return FrameReadStatus.Malformed;
        }

        if (received.Length < HeaderBytes + length)
        {
            return FrameReadStatus.Incomplete;
        }

        // The payload is copied, because the log keeps slices of it after the receive buffer is reused.
        payload = received.Slice(HeaderBytes, length).ToArray();
        received = received.Slice(HeaderBytes + length);
        return Crc32C.Compute(payload) == BinaryPrimitives.ReadUInt32LittleEndian(header[4..])
            ? FrameReadStatus.Complete
            : FrameReadStatus.Malformed;
    }

    /// <summary>
    /// Identifies the message in an incomplete frame. Returns null if too little has arrived, or if the message is of
    /// a kind that carries no commands.
    /// </summary>
    public static PartialMessage? PeekPartialMessage(ReadOnlySequence<byte> received)
    {
        Span<byte> prefix = stackalloc byte[PeerMessageCodec.PrefixBytes];
        if (received.Length < HeaderBytes + prefix.Length)
        {
            return null;
        }

        received.Slice(HeaderBytes, prefix.Length).CopyTo(prefix);
        return PeerMessageCodec.TryReadPrefix(prefix);
    }
}
