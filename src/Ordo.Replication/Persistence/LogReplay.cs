using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Rebuilds the Raft log or a part of it from the records of the write-ahead log.</summary>
/// <param name="snapshot">The snapshot that makes the entries before it unnecessary, or null to keep them all.</param>
internal sealed class LogReplay(SnapshotManifest? snapshot)
{
    private readonly List<RaftEntry> _entries = [];
    private LogIndex _baseIndex;
    private Term _baseTerm;
    private Term _term;
    private MemberId _votedFor;
    private LogIndex _commitIndex;
    private ulong _incarnation;
    private MemberMetadata _metadata = MemberMetadata.Empty;

    private LogIndex LastIndex => _baseIndex + _entries.Count;

    private Term? GetTerm(LogIndex index) =>
        index < _baseIndex || index > LastIndex ? null
        : index == _baseIndex ? _baseTerm
        : _entries[(int)(index - _baseIndex) - 1].Term;

    public void ReplayRecord(LogRecord record)
    {
        var batch = record.PersistBatch;
        (_term, _votedFor, _incarnation, _metadata) = (batch.Term, batch.VotedFor, record.Incarnation, record.Metadata);
        _commitIndex = LogIndex.Max(_commitIndex, batch.CommitIndex);
        if (GetTerm(batch.PrevLogIndex) != batch.PrevLogTerm || batch.PrevLogIndex.Value <= snapshot?.LastIncludedIndex)
        {
            // Either the entries before this record are gone, or the snapshot already includes them. Drop what has been
            // collected so far, and start again at this record. The disk can hold far more old entries for lagging
            // peers than would fit in memory.
            _entries.Clear();
            _baseIndex = batch.PrevLogIndex;
            _baseTerm = batch.PrevLogTerm;
        }

        _entries.RemoveRange((int)(batch.PrevLogIndex - _baseIndex), (int)(LastIndex - batch.PrevLogIndex));
        _entries.AddRange(batch.Entries.Span);
    }

    /// <summary>
    /// Combines the log with the latest snapshot, and chooses the ID of this process start (the incarnation).
    /// </summary>
    /// <param name="random">Random bits that distinguish starts from different copies of one directory.</param>
    /// <param name="baseIncarnation">An exclusive lower bound for the new incarnation.</param>
    public RecoveredState BuildRecoveredState(
        OrdoState state,
        MemberId member,
        ulong firstRecord,
        uint random,
        ulong baseIncarnation = 0
    )
    {
        var incarnation = new IncarnationRecord(
            IncarnationRecord.GetNextIncarnation(Math.Max(_incarnation, baseIncarnation), random),
            firstRecord
        );
        return new RecoveredState(BuildRaftState(member), state, incarnation, _metadata);
    }

    /// <summary>Combines the log with the latest snapshot.</summary>
    public RaftRecoveredState BuildRaftState(MemberId member)
    {
        var index = new LogIndex(snapshot?.LastIncludedIndex ?? 0);
        var term = new Term(snapshot?.LastIncludedTerm ?? 0);
        if (_baseIndex > index)
        {
            throw new MemberInvariantException(
                $"The log of member {member} starts after entry {_baseIndex}, but its newest snapshot ends at entry "
                    + $"{index}. The files with the entries in between are missing from its data directory. Put "
                    + "those files back, or replace this member with 'ordo cluster replace'."
            );
        }

        return new RaftRecoveredState(_term, _votedFor, index, term, GetEntriesAfter(index, term), _commitIndex);
    }

    /// <summary>Returns the membership that applies at the end of a log.</summary>
    /// <param name="state">The state in the snapshot that precedes the log, if it is loaded.</param>
    /// <param name="configuration">Applies if neither the snapshot nor the log has a configuration.</param>
    public static Membership FindLastMembership(
        RaftRecoveredState log,
        OrdoState? state,
        ClusterConfiguration configuration
    )
    {
        var membership = state is { EncodedClusterConfiguration: { IsEmpty: false } encoded }
            ? ClusterConfigurationCodec.ReadLogEntry(encoded.Span).Membership
            : configuration.Membership;
        foreach (var entry in log.Entries.Span)
        {
            if (entry.Kind == EntryKind.ConfigurationChange)
            {
                membership = Membership.Read(entry.Command.Span);
            }
        }

        return membership;
    }

    /// <summary>Returns the replayed entries in a range that includes both ends.</summary>
    public RaftLog GetEntries(LogIndex first, LogIndex last)
    {
        var previousTerm = GetTerm(first - 1) ?? throw new MemberInvariantException($"The log lacks entry {first}.");
        var entries = CollectionsMarshal.AsSpan(_entries)[(int)(first - _baseIndex - 1)..(int)(last - _baseIndex)];
        return new RaftLog(first - 1, previousTerm, entries);
    }

    /// <summary>
    /// Returns the entries after a snapshot, or none if the log conflicts with it (Raft paper, figure 13, rules 6 and
    /// 7).
    /// </summary>
    private RaftEntry[] GetEntriesAfter(LogIndex index, Term term) =>
        GetTerm(index) == term ? [.. _entries.Skip((int)(index - _baseIndex))] : [];
}

/// <summary>The state that a member recovers from its disk at startup.</summary>
/// <param name="IncarnationRecord">
/// Identifies this process start and the first log record that it writes. Each start has a higher ID than all earlier
/// starts.
/// </param>
public sealed record RecoveredState(
    RaftRecoveredState RaftState,
    OrdoState StateMachineState,
    IncarnationRecord IncarnationRecord,
    MemberMetadata Metadata
)
{
    /// <summary>Why the history could not be opened, or null. Every read of such a history fails.</summary>
    public string? HistoryDamage { get; init; }

    /// <summary>The invalid last record that recovery has erased, or null.</summary>
    public LogEndItem? DiscardedRecord { get; init; }
}
