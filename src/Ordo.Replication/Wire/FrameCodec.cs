using System.Buffers;
using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Replication.Wire;

public enum FrameRead
{
    Frame,
    Incomplete,

    /// <summary>The bytes are no frame: the connection is of no use any more.</summary>
    Malformed,
}

/// <summary>
/// One frame on a peer connection: the payload's length and its CRC-32C, 4 bytes each, little-endian, and the payload.
/// </summary>
public static class FrameCodec
{
    public const int HeaderBytes = 8; // Length and checksum.

    /// <summary>A batch of half a MiB that one command of 1 MiB closes, with room for what stands around it.</summary>
    public const int MaxPayloadBytes = (2 * 1024 * 1024) + (64 * 1024);

    public static void Write(ByteWriter writer, PeerMessage message)
    {
        var start = Begin(writer);
        MessageCodec.Write(writer, message);
        End(writer, start);
    }

    /// <summary>Starts a frame; the payload is written next, then comes <see cref="End"/>.</summary>
    public static int Begin(ByteWriter writer)
    {
        var start = writer.Length;
        writer.Take(HeaderBytes);
        return start;
    }

    public static void End(ByteWriter writer, int start)
    {
        var length = writer.Length - start - HeaderBytes;
        if (length > MaxPayloadBytes)
        {
            throw new ArgumentException(
                $"A payload of {length} bytes is above the limit of {MaxPayloadBytes}.",
                nameof(writer)
            );
        }

        var header = writer.Patch(start, HeaderBytes);
        BinaryPrimitives.WriteInt32LittleEndian(header, length);
        BinaryPrimitives.WriteUInt32LittleEndian(header[4..], Crc32C.Of(writer.Patch(start + HeaderBytes, length)));
    }

    /// <summary>Takes one frame off the front of what was received.</summary>
    public static FrameRead TryRead(ref ReadOnlySequence<byte> received, out byte[] payload)
    {
        payload = [];
        if (received.Length < HeaderBytes)
        {
            return FrameRead.Incomplete;
        }

        Span<byte> header = stackalloc byte[HeaderBytes];
        received.Slice(0, HeaderBytes).CopyTo(header);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length is < 1 or > MaxPayloadBytes)
        {
            return FrameRead.Malformed;
        }

        if (received.Length < HeaderBytes + length)
        {
            return FrameRead.Incomplete;
        }

        payload = received.Slice(HeaderBytes, length).ToArray(); // A new array: the commands in it live on in the log.
        received = received.Slice(HeaderBytes + length);
        return Crc32C.Of(payload) == BinaryPrimitives.ReadUInt32LittleEndian(header[4..])
            ? FrameRead.Frame
            : FrameRead.Malformed;
    }
}
