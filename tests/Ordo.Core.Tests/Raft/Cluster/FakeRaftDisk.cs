using Ordo.Primitives;

namespace Ordo.Raft.Tests.Cluster;

/// <summary>
/// Models a member's disk, which holds the flushed batches and the latest snapshot. As <see cref="PersistBatch"/>
/// requires, a batch replaces all stored entries after its <see cref="PersistBatch.PrevLogIndex"/>.
/// </summary>
internal sealed class FakeRaftDisk
{
    private const int MaxEntriesPerRead = 2;

    private readonly List<RaftEntry> _entries = [];
    private LogIndex _indexBeforeFirstEntry;
    private Term _termBeforeFirstEntry;

    public Term Term { get; private set; }

    public MemberId VotedFor { get; private set; }

    public LogIndex CommitIndex { get; private set; }

    /// <summary>The latest durable snapshot, or null if no snapshot has been saved.</summary>
    public InMemorySnapshot? Snapshot { get; private set; }

    /// <summary>The index of the last log entry, or the index of the snapshot if that is higher.</summary>
    public LogIndex LastIndex => LogIndex.Max(_indexBeforeFirstEntry + _entries.Count, SnapshotIndex);

    public LogIndex SnapshotIndex => Snapshot?.Index ?? default;

    /// <summary>
    /// The term and index of the last entry that a restart would recover. A voter uses them to decide whether a
    /// candidate's log is up to date (Raft paper, §5.4.1).
    /// </summary>
    public (Term Term, LogIndex Index) LastTermAndIndex
    {
        get
        {
            var recovery = Recover();
            return recovery.Entries.IsEmpty
                ? (recovery.SnapshotTerm, recovery.SnapshotIndex)
                : (recovery.Entries.Span[^1].Term, recovery.Entries.Span[^1].Index);
        }
    }

    /// <summary>Fills the disk with a log that a scenario starts from.</summary>
    public void Initialize(Term term, MemberId votedFor, InMemorySnapshot? snapshot, IEnumerable<RaftEntry> entries)
    {
        Term = term;
        VotedFor = votedFor;
        CommitIndex = default;
        Snapshot = snapshot;
        _entries.Clear();
        _entries.AddRange(entries);
        _indexBeforeFirstEntry = snapshot?.Index ?? default;
        _termBeforeFirstEntry = snapshot?.Term ?? default;
    }

    /// <summary>Stores a batch durably.</summary>
    public void Persist(PersistBatch batch)
    {
        Term = batch.Term;
        VotedFor = batch.VotedFor;
        CommitIndex = LogIndex.Max(CommitIndex, batch.CommitIndex);
        if (!BatchContinuesLog(batch))
        {
            // An installed snapshot has replaced the log. The stored entries conflict with the snapshot or end before
            // the snapshot's index.
            Assert.True(
                batch.PrevLogIndex <= SnapshotIndex,
                $"The batch after index {batch.PrevLogIndex} continues neither the stored log nor the snapshot."
            );
            _entries.Clear();
            _indexBeforeFirstEntry = batch.PrevLogIndex;
            _termBeforeFirstEntry = batch.PrevLogTerm;
        }

        var retainedCount = (int)Math.Max(0, batch.PrevLogIndex - _indexBeforeFirstEntry);
        _entries.RemoveRange(retainedCount, _entries.Count - retainedCount);
        foreach (var entry in batch.Entries.Span)
        {
            if (entry.Index > _indexBeforeFirstEntry)
            {
                _entries.Add(entry);
            }
        }
    }

    /// <summary>Stores a snapshot if it is newer than the current one. The log does not change.</summary>
    public void SaveSnapshot(InMemorySnapshot snapshot)
    {
        if (snapshot.Index > SnapshotIndex)
        {
            Snapshot = snapshot;
        }
    }

    /// <summary>Reads the start of a range of entries. Returns null if the first one has been freed.</summary>
    public RaftLog? TryReadEntries(LogIndex first, LogIndex last)
    {
        if (first <= _indexBeforeFirstEntry)
        {
            return null;
        }

        var log = new RaftLog(_indexBeforeFirstEntry, _termBeforeFirstEntry, [.. _entries]);
        log.CompactTo(first - 1);
        log.TruncateAfter(LogIndex.Min(last, first + (MaxEntriesPerRead - 1)));
        return log;
    }

    /// <summary>Frees the log up to an index that the snapshot covers.</summary>
    public void CompactTo(LogIndex index)
    {
        var count = (int)Math.Min(index - _indexBeforeFirstEntry, _entries.Count);
        if (count <= 0)
        {
            return;
        }

        _termBeforeFirstEntry = _entries[count - 1].Term;
        _indexBeforeFirstEntry += count;
        _entries.RemoveRange(0, count);
    }

    /// <summary>
    /// Returns whether the log has an entry with this index and term, or the snapshot covers the index.
    /// </summary>
    public bool HasEntryInLogOrSnapshot(LogIndex index, Term term)
    {
        if (index <= SnapshotIndex)
        {
            return true;
        }

        var position = (int)(index - _indexBeforeFirstEntry - 1);
        return position >= 0 && position < _entries.Count && _entries[position].Term == term;
    }

    /// <summary>
    /// Returns the state that a restart reads. Entries that do not continue from the snapshot are omitted.
    /// </summary>
    public RaftRecoveredState Recover()
    {
        var snapshotTerm = Snapshot?.Term ?? default;
        return new RaftRecoveredState(
            Term,
            VotedFor,
            SnapshotIndex,
            snapshotTerm,
            GetEntriesAfterSnapshot(snapshotTerm),
            CommitIndex,
            Snapshot?.Membership
        );
    }

    private bool BatchContinuesLog(PersistBatch batch)
    {
        var retainedCount = batch.PrevLogIndex - _indexBeforeFirstEntry;
        return retainedCount < 0
            || (
                retainedCount <= _entries.Count
                && batch.PrevLogTerm
                    == (retainedCount == 0 ? _termBeforeFirstEntry : _entries[(int)retainedCount - 1].Term)
            );
    }

    private RaftEntry[] GetEntriesAfterSnapshot(Term snapshotTerm)
    {
        var covered = (int)(SnapshotIndex - _indexBeforeFirstEntry);
        if (covered < 0 || covered > _entries.Count)
        {
            return [];
        }

        var termAtSnapshotIndex = covered == 0 ? _termBeforeFirstEntry : _entries[covered - 1].Term;
        return termAtSnapshotIndex == snapshotTerm ? [.. _entries.Skip(covered)] : [];
    }
}
