using Ordo.Primitives;
using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>
/// Writes records to a session's stream. Each call waits for buffer space, and returns false if the stream is closed.
/// </summary>
/// <param name="wake">Notifies the event loop of new stream data.</param>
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

    /// <summary>Writes the end record with the SHA-256 of the whole file.</summary>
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
