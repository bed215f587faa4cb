using System.Buffers.Binary;
using System.Text;

namespace Ordo.Client;

/// <summary>The part of HTTP/2 (RFC 9113) that sends one small request at a time with synchronous I/O.</summary>
/// <remarks>
/// <see cref="HttpClient"/> has no synchronous HTTP/2. This class skips the headers of a response, so it needs no HPACK
/// decoder. The body of a request must fit in one frame. That is a quarter of the default flow-control window, so the
/// class does not track the server's window either.
/// </remarks>
internal sealed class BlockingHttp2Client(Stream stream)
{
    private const int FrameHeaderBytes = 9;
    private const int MaxFrameBytes = 16_384;
    private const int MaxResponseBytes = 65_535;
    private const int ConnectionStreamId = 0;

    private const byte NoFlags = 0x0;
    private const byte AckFlag = 0x1;
    private const byte EndStreamFlag = 0x1;
    private const byte EndHeadersFlag = 0x4;
    private const byte PaddedFlag = 0x8;

    /// <summary>The streams of a client have odd IDs.</summary>
    private int _nextStreamId = 1;

    private enum FrameType
    {
        Data = 0,
        Headers = 1,
        ResetStream = 3,
        Settings = 4,
        Ping = 6,
        GoAway = 7,
        WindowUpdate = 8,
    }

    /// <summary>Sends a request, and returns the body of the response.</summary>
    /// <exception cref="IOException">The connection has failed, and cannot be used again.</exception>
    public byte[] Send(IEnumerable<(string Name, string Value)> headers, byte[] body)
    {
        var streamId = _nextStreamId;
        _nextStreamId += 2;
        if (streamId == 1)
        {
            stream.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
            WriteFrame(new Frame(FrameType.Settings, NoFlags, ConnectionStreamId, []));
        }

        WriteFrame(new Frame(FrameType.Headers, EndHeadersFlag, streamId, EncodeHeaders(headers)));
        WriteFrame(new Frame(FrameType.Data, EndStreamFlag, streamId, body));
        return ReadResponse(streamId);
    }

    /// <summary>Encodes each header as a literal that is never indexed (RFC 7541, section 6.2.3).</summary>
    private static byte[] EncodeHeaders(IEnumerable<(string Name, string Value)> headers)
    {
        const byte NeverIndexedLiteral = 0x10;
        using var block = new MemoryStream();
        using var writer = new BinaryWriter(block);
        foreach (var (name, value) in headers)
        {
            writer.Write(NeverIndexedLiteral);
            WriteString(writer, name);
            WriteString(writer, value);
        }

        return block.ToArray();
    }

    /// <summary>Writes a string and its length without Huffman coding (RFC 7541, section 5.2).</summary>
    private static void WriteString(BinaryWriter writer, string text)
    {
        const int MaxPrefix = 127;
        var bytes = Encoding.UTF8.GetBytes(text);
        writer.Write((byte)Math.Min(bytes.Length, MaxPrefix));
        if (bytes.Length >= MaxPrefix)
        {
            writer.Write7BitEncodedInt(bytes.Length - MaxPrefix);
        }

        writer.Write(bytes);
    }

    private static byte[] RemovePadding(Frame frame)
    {
        if (!frame.Has(PaddedFlag))
        {
            return frame.Payload;
        }

        var padding = frame.Payload[0];
        return padding < frame.Payload.Length
            ? frame.Payload[1..^padding]
            : throw new IOException("The padding of an HTTP/2 frame is longer than the frame.");
    }

    private byte[] ReadResponse(int streamId)
    {
        var body = new List<byte>();
        while (body.Count <= MaxResponseBytes)
        {
            var frame = ReadFrame();
            var isResponse = frame.StreamId == streamId;
            switch (frame.Type)
            {
                case FrameType.Data when isResponse && frame.Payload.Length > 0:
                    body.AddRange(RemovePadding(frame));
                    RestoreWindow(frame.Payload.Length);
                    break;
                case FrameType.Settings when !frame.Has(AckFlag):
                    WriteFrame(frame with { Flags = AckFlag, Payload = [] });
                    break;
                case FrameType.Ping when !frame.Has(AckFlag):
                    WriteFrame(frame with { Flags = AckFlag });
                    break;
                case FrameType.ResetStream when isResponse:
                case FrameType.GoAway:
                    throw new IOException($"The server ended the request with a {frame.Type} frame.");
                default:
                    break;
            }

            if (isResponse && frame.Type is FrameType.Data or FrameType.Headers && frame.Has(EndStreamFlag))
            {
                return [.. body];
            }
        }

        throw new IOException($"The response has more than {MaxResponseBytes} bytes.");
    }

    private void RestoreWindow(int byteCount)
    {
        var increment = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(increment, byteCount);
        WriteFrame(new Frame(FrameType.WindowUpdate, NoFlags, ConnectionStreamId, increment));
    }

    private Frame ReadFrame()
    {
        Span<byte> header = stackalloc byte[FrameHeaderBytes];
        stream.ReadExactly(header);
        var length = BinaryPrimitives.ReadUInt32BigEndian(header) >> 8;
        if (length > MaxFrameBytes)
        {
            throw new IOException($"An HTTP/2 frame has {length} bytes, but the limit is {MaxFrameBytes}.");
        }

        var payload = new byte[length];
        stream.ReadExactly(payload);
        var streamId = BinaryPrimitives.ReadInt32BigEndian(header[5..]) & int.MaxValue;
        return new Frame((FrameType)header[3], header[4], streamId, payload);
    }

    private void WriteFrame(Frame frame)
    {
        Span<byte> header = stackalloc byte[FrameHeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(header, frame.Payload.Length << 8);
        header[3] = (byte)frame.Type;
        header[4] = frame.Flags;
        BinaryPrimitives.WriteInt32BigEndian(header[5..], frame.StreamId);
        stream.Write([.. header, .. frame.Payload]);
    }

    /// <summary>On the wire, the 24-bit length of the payload precedes these fields.</summary>
    private sealed record Frame(FrameType Type, byte Flags, int StreamId, byte[] Payload)
    {
        public bool Has(byte flag) => (Flags & flag) != 0;
    }
}
