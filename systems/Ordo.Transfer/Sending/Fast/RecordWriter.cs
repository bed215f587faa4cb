using Ordo.Primitives;
using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>
/// Writes records into the stream of a session. Each call waits for room, and returns false when the stream is closed.
/// </summary>
/// <param name="wake">Tells the loop that the stream has grown.</param>
internal sealed class RecordWriter(StreamRingBuffer buffer, Action wake)
{
    private readonly ByteWriter _recordBodyWriter = new();

    public long Position { get; private set; }

    public bool Write(FileOffer offer)
    {
        _recordBodyWriter.Clear();
        offer.Write(_recordBodyWriter);
        return Write(RecordKind.OfferFile, _recordBodyWriter.WrittenSpan);
    }

    public bool Write(BeginFileRecord record)
    {
        _recordBodyWriter.Clear();
        record.Write(_recordBodyWriter);
        return Write(RecordKind.BeginFile, _recordBodyWriter.WrittenSpan);
    }

    /// <summary>Writes bytes of the file.</summary>
    public bool WriteContent(ReadOnlySpan<byte> chunk)
    {
        while (!chunk.IsEmpty)
        {
            var slice = chunk[..Math.Min(chunk.Length, RecordHeader.MaxContentSize)];
            if (!Write(RecordKind.Content, slice))
            {
                return false;
            }

            chunk = chunk[slice.Length..];
        }

        return true;
    }

    /// <summary>Ends a file.</summary>
    /// <param name="digest">The SHA-256 of all of it.</param>
    public bool WriteEndFile(ReadOnlySpan<byte> digest) => Write(RecordKind.EndFile, digest);

    public bool Write(RecordKind kind, ReadOnlySpan<byte> body)
    {
        if (!buffer.WaitForSpace(Position + RecordHeader.EncodedSize + body.Length))
        {
            return false;
        }

        Span<byte> header = stackalloc byte[RecordHeader.EncodedSize];
        new RecordHeader(kind, body.Length).Write(header);
        buffer.CopyFrom(Position, header);
        buffer.CopyFrom(Position + header.Length, body);
        Position += header.Length + body.Length;
        buffer.AdvanceEnd(Position);
        wake();
        return true;
    }
}
