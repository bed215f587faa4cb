using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// Reads records from the stream of a session. Each call waits for bytes, and returns false when the stream is closed.
/// </summary>
internal sealed class RecordReader(StreamRingBuffer buffer)
{
    private readonly byte[] _controlRecordBuffer = new byte[RecordHeader.MaxControlBodySize];
    private long _position;

    /// <summary>Takes a piece of a file.</summary>
    /// <returns>False when the stream makes no sense.</returns>
    public delegate bool ContentHandler(ReadOnlySpan<byte> chunk);

    /// <summary>Is told how much of the stream is taken while a long record comes.</summary>
    public Action<long>? OnStreamConsumed { get; init; }

    /// <summary>Reads the bytes of the next head.</summary>
    public bool TryReadHeader(out ReadOnlySpan<byte> header) => TryRead(RecordHeader.EncodedSize, out header);

    /// <summary>Reads the body of a record that is no content.</summary>
    public bool TryReadControlBody(int length, out ReadOnlySpan<byte> body) => TryRead(length, out body);

    /// <summary>Reads the body of a record of content, in as many pieces as it comes in.</summary>
    /// <returns>False also when a piece was not taken.</returns>
    public bool TryReadContent(int length, ContentHandler handler)
    {
        while (length > 0)
        {
            if (!buffer.WaitForData(_position + 1))
            {
                return false;
            }

            var chunk = buffer.GetSpan(_position, (int)Math.Min(length, buffer.EndOffset - _position));
            if (!handler(chunk))
            {
                return false;
            }

            _position += chunk.Length;
            length -= chunk.Length;
            buffer.AdvanceStart(_position);
            OnStreamConsumed?.Invoke(_position);
        }

        return true;
    }

    private bool TryRead(int count, out ReadOnlySpan<byte> bytes)
    {
        bytes = [];
        if (!buffer.WaitForData(_position + count))
        {
            return false;
        }

        var destination = _controlRecordBuffer.AsSpan(0, count);
        buffer.CopyTo(_position, destination);
        _position += count;
        buffer.AdvanceStart(_position);
        bytes = destination;
        return true;
    }
}
