using System.Buffers.Binary;

namespace Ordo.Server.FlowControl;

/// <summary>The header of an HTTP/2 frame (RFC 9113, section 4.1).</summary>
internal readonly record struct Http2Frame(byte Type, byte Flags, int StreamId)
{
    public const byte Data = 0;
    public const byte Headers = 1;
    public const byte Reset = 3;
    public const byte WindowUpdate = 8;
    public const byte EndStreamFlag = 1;

    public bool EndsStream => Type is Data or Headers && (Flags & EndStreamFlag) != 0;
}

/// <summary>Finds the frame headers in one direction of a connection. Validation is left to Kestrel.</summary>
internal sealed class Http2FrameScanner(int prefaceBytes)
{
    private const int HeaderBytes = 9;

    private readonly byte[] _header = new byte[HeaderBytes];
    private int _headerLength;
    private int _bytesToSkip = prefaceBytes;

    /// <summary>Consumes bytes up to the end of the next frame header. Returns null if they run out first.</summary>
    public Http2Frame? Scan(ref ReadOnlySpan<byte> bytes)
    {
        var skipped = Math.Min(_bytesToSkip, bytes.Length);
        var copied = Math.Min(HeaderBytes - _headerLength, bytes.Length - skipped);
        bytes.Slice(skipped, copied).CopyTo(_header.AsSpan(_headerLength));
        bytes = bytes[(skipped + copied)..];
        _bytesToSkip -= skipped;
        _headerLength += copied;
        if (_headerLength < HeaderBytes)
        {
            return null;
        }

        _headerLength = 0;
        _bytesToSkip = BinaryPrimitives.ReadInt32BigEndian(_header) >>> 8;
        var streamId = BinaryPrimitives.ReadInt32BigEndian(_header.AsSpan(5)) & int.MaxValue;
        return new Http2Frame(Type: _header[3], Flags: _header[4], streamId);
    }
}
