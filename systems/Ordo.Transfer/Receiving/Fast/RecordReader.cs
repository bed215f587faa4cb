using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// Reads records from the stream of a session. Each call waits for bytes, and returns false when the stream is closed.
/// </summary>
internal sealed class RecordReader(StreamRingBuffer buffer)
{
    private readonly byte[] _controlRecordBuffer = new byte[RecordHeader.MaxControlBodySize];
    private long _position;

    /// <summary>Handles a chunk of file content. Returns false if the chunk violates the protocol.</summary>
    public delegate bool ContentHandler(ReadOnlySpan<byte> chunk);

    /// <summary>
    /// Called after each chunk of file content. The argument is the offset up to which the stream has been read.
    /// </summary>
    public Action<long>? OnStreamConsumed { get; init; }

    public bool TryReadHeader(out ReadOnlySpan<byte> header) => TryRead(RecordHeader.EncodedSize, out header);

    /// <summary>Reads the body of any record other than a content record.</summary>
    public bool TryReadControlBody(int length, out ReadOnlySpan<byte> body) => TryRead(length, out body);

    /// <summary>Passes the body of a content record to the handler in chunks as it arrives.</summary>
    /// <returns>False if the stream is closed or the handler rejects a chunk.</returns>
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
