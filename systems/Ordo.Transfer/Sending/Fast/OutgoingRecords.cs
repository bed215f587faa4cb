using Ordo.Primitives;
using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>
/// Writes records into the stream of a session. Each call waits for room, and returns false when the stream is closed.
/// </summary>
/// <param name="wake">Tells the loop that the stream has grown.</param>
internal sealed class OutgoingRecords(StreamBuffer buffer, Action wake)
{
    private readonly ByteWriter _writer = new();

    public long End { get; private set; }

    public bool Write(Offer offer)
    {
        _writer.Clear();
        offer.Write(_writer);
        return Write(RecordKind.Offer, _writer.Written);
    }

    public bool Write(Beginning beginning)
    {
        _writer.Clear();
        beginning.Write(_writer);
        return Write(RecordKind.Begin, _writer.Written);
    }

    /// <summary>Writes bytes of the file.</summary>
    public bool WriteContent(ReadOnlySpan<byte> chunk)
    {
        while (!chunk.IsEmpty)
        {
            var piece = chunk[..Math.Min(chunk.Length, RecordHead.MaxContent)];
            if (!Write(RecordKind.Content, piece))
            {
                return false;
            }

            chunk = chunk[piece.Length..];
        }

        return true;
    }

    /// <summary>Ends a file.</summary>
    /// <param name="digest">The SHA-256 of all of it.</param>
    public bool WriteEnd(ReadOnlySpan<byte> digest) => Write(RecordKind.End, digest);

    public bool Write(RecordKind kind, ReadOnlySpan<byte> body)
    {
        if (!buffer.WaitForRoom(End + RecordHead.Size + body.Length))
        {
            return false;
        }

        Span<byte> head = stackalloc byte[RecordHead.Size];
        new RecordHead(kind, body.Length).Write(head);
        buffer.CopyFrom(End, head);
        buffer.CopyFrom(End + head.Length, body);
        End += head.Length + body.Length;
        buffer.Extend(End);
        wake();
        return true;
    }
}
