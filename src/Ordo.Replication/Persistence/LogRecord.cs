using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;

namespace Ordo.Replication;

/// <summary>
/// One record of the write-ahead log. It holds a Raft batch, the ID of the process start that wrote it (the
/// incarnation), and the member's metadata.
/// </summary>
/// <remarks>
/// Every record repeats the term, the vote, the incarnation and the metadata, so that deleting older segments never
/// loses them.
/// </remarks>
public sealed record LogRecord(PersistBatch PersistBatch, ulong Incarnation, MemberMetadata Metadata)
{
    /// <summary>
    /// Returns a copy of this record without its entries. The copy's <c>PrevLogIndex</c> and <c>PrevLogTerm</c> refer
    /// to the last omitted entry, so the copy can start a new log segment.
    /// </summary>
    public LogRecord WithoutEntries() =>
        PersistBatch.Entries.IsEmpty
            ? this
            : this with
            {
                PersistBatch = PersistBatch with
                {
                    PrevLogIndex = PersistBatch.PrevLogIndex + PersistBatch.Entries.Length,
                    PrevLogTerm = PersistBatch.Entries.Span[^1].Term,
                    Entries = default,
                },
            };

    /// <summary>
    /// Appends the record to a writer. For the format, see "Log record" in <c>docs/internals/formats.md</c>.
    /// </summary>
    public void Write(ByteWriter writer)
    {
        writer.WriteVarInt64(PersistBatch.Term.Value);
        writer.WriteByte((byte)PersistBatch.VotedFor.Value);
        writer.WriteVarUInt64(Incarnation);
        writer.WriteVarInt64(PersistBatch.PrevLogIndex.Value);
        writer.WriteVarInt64(PersistBatch.PrevLogTerm.Value);
        RaftEntryCodec.Write(writer, PersistBatch.Entries.Span);
        Metadata.Write(writer);
        writer.WriteVarInt64(PersistBatch.CommitIndex.Value);
        writer.WriteVarUInt64((ulong)PersistBatch.VotedFor.Generation);
    }

    /// <summary>
    /// Reads a record, or returns null if it is malformed. The commands are slices of <paramref name="bytes"/>.
    /// </summary>
    public static LogRecord? TryRead(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes.Span);
        var term = RaftEntryCodec.ReadTerm(ref reader);
        var vote = new MemberId(reader.ReadByte());
        var incarnation = reader.ReadVarUInt64();
        var prevLogIndex = RaftEntryCodec.ReadLogIndex(ref reader);
        var prevLogTerm = RaftEntryCodec.ReadTerm(ref reader);
        var entries = RaftEntryCodec.Read(ref reader, bytes, prevLogIndex);
        var metadata = MemberMetadata.Read(ref reader);
        var commitIndex = RaftEntryCodec.ReadLogIndex(ref reader);
        vote = new MemberId(vote.Value, reader.ReadBoundedVarInt32(IncarnationRecord.MaxGeneration));
        return reader.IsFullyConsumed
            ? new LogRecord(
                new PersistBatch(PersistId: 0, term, vote, prevLogIndex, prevLogTerm, entries, commitIndex),
                incarnation,
                metadata
            )
            : null;
    }
}
