using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;

namespace Ordo.Replication;

/// <summary>
/// One record of the write-ahead log: what the order persists, the member's boot number (PROMISES 12) and its notes.
/// </summary>
/// <remarks>All but the entries is so repeated at the head of every segment (PROMISES 8).</remarks>
public sealed record LogRecord(PersistBatch Batch, ulong Boot, MemberNotes Notes)
{
    /// <summary>
    /// The same term, vote, boot number and notes behind its last entry: what another segment may begin with.
    /// </summary>
    public LogRecord WithoutEntries() =>
        Batch.Entries.IsEmpty
            ? this
            : this with
            {
                Batch = Batch with
                {
                    Previous = Batch.Previous + Batch.Entries.Length,
                    PreviousTerm = Batch.Entries.Span[^1].Term,
                    Entries = default,
                },
            };

    /// <summary>Appends the record to a writer (docs/FORMATS.md, "Log record").</summary>
    public void Write(ByteWriter writer)
    {
        writer.Signed(Batch.Term.Value);
        writer.Byte((byte)Batch.Vote.Value);
        writer.Var(Boot);
        writer.Signed(Batch.Previous.Value);
        writer.Signed(Batch.PreviousTerm.Value);
        EntryCodec.Write(writer, Batch.Entries.Span);
        Notes.Write(writer);
        writer.Signed(Batch.Commit.Value);
        if (Batch.Vote.Life > 0)
        {
            writer.Var((ulong)Batch.Vote.Life);
        }
    }

    /// <summary>Reads a record; null when it is malformed. Commands are slices of <paramref name="bytes"/>.</summary>
    public static LogRecord? TryRead(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes.Span);
        var term = EntryCodec.ReadTerm(ref reader);
        var vote = new MemberId(reader.Byte());
        var boot = reader.Var();
        var previous = EntryCodec.ReadIndex(ref reader);
        var previousTerm = EntryCodec.ReadTerm(ref reader);
        var entries = EntryCodec.Read(ref reader, bytes, previous);
        var notes = reader.IsComplete ? MemberNotes.None : MemberNotes.Read(ref reader); // Records of earlier versions end here.
        var commit = reader.IsComplete ? default : EntryCodec.ReadIndex(ref reader);
        vote = reader.IsComplete ? vote : new MemberId(vote.Value, reader.Count(Incarnation.MaxLife));
        return reader.IsComplete
            ? new LogRecord(new PersistBatch(Mark: 0, term, vote, previous, previousTerm, entries, commit), boot, notes)
            : null;
    }
}
