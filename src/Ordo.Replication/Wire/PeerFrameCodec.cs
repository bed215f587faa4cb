using System.Buffers;
using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Replication.Wire;

public enum FrameReadStatus
{
    Complete,
    Incomplete,

    /// <summary>The bytes are no frame: the connection is of no use any more.</summary>
    Malformed,
}

/// <summary>
/// One frame on a peer connection: the payload's length and its CRC-32C, 4 bytes each, little-endian, and the payload.
/// </summary>
public static class PeerFrameCodec
{
    public const int HeaderBytes = 8; // Length and checksum.

    /// <summary>A batch of half a MiB that one command of 1 MiB closes, with room for what stands around it.</summary>
    public const int MaxPayloadBytes = (2 * 1024 * 1024) + (64 * 1024);

    public static void Write(ByteWriter writer, PeerMessage message)
    {
        var start = BeginFrame(writer);
        PeerMessageCodec.Write(writer, message);
        EndFrame(writer, start);
    }

    /// <summary>Starts a frame; the payload is written next, then comes <see cref="EndFrame"/>.</summary>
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

    /// <summary>Takes one frame off the front of what was received.</summary>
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

        payload = received.Slice(HeaderBytes, length).ToArray(); // A new array: the commands in it live on in the log.
        received = received.Slice(HeaderBytes + length);
        return Crc32C.Compute(payload) == BinaryPrimitives.ReadUInt32LittleEndian(header[4..])
            ? FrameReadStatus.Complete
            : FrameReadStatus.Malformed;
    }
}
