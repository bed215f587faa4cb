using Ordo.Primitives;

namespace Ordo.Raft.Tests.Cluster;

/// <summary>
/// What one member's disk holds: exactly the batches whose flush was completed, and the newest snapshot. It follows the
/// contract of <see cref="PersistBatch"/>: a batch voids what earlier ones hold behind its
/// <see cref="PersistBatch.PrevLogIndex"/>.
/// </summary>
internal sealed class FakeRaftDisk
{
    private readonly List<RaftEntry> _entries = [];
    private LogIndex _baseIndex;
    private Term _baseTerm;

    public Term Term { get; private set; }

    public MemberId VotedFor { get; private set; }

    public LogIndex CommitIndex { get; private set; }

    /// <summary>The newest durable snapshot; null before the first.</summary>
    public InMemorySnapshot? Snapshot { get; private set; }

    /// <summary>The index of the last entry, snapshot included.</summary>
    public LogIndex LastIndex => LogIndex.Max(_baseIndex + _entries.Count, SnapshotIndex);

    public LogIndex SnapshotIndex => Snapshot?.Index ?? default;

    /// <summary>The end of the log that a restart would find: what an election compares (paper §5.4.1).</summary>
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
        _baseIndex = snapshot?.Index ?? default;
        _baseTerm = snapshot?.Term ?? default;
    }

    /// <summary>A batch is flushed.</summary>
    public void Persist(PersistBatch batch)
    {
        Term = batch.Term;
        VotedFor = batch.VotedFor;
        CommitIndex = LogIndex.Max(CommitIndex, batch.CommitIndex);
        if (!ContinuesLog(batch))
        {
            // An installed snapshot took the place of the log: what is on the disk before it belongs to another
            // history, or ends earlier.
            Assert.True(
                batch.PrevLogIndex <= SnapshotIndex,
                $"A batch behind {batch.PrevLogIndex} does not follow what is on the disk."
            );
            _entries.Clear();
            _baseIndex = batch.PrevLogIndex;
            _baseTerm = batch.PrevLogTerm;
        }

        var retainedCount = (int)Math.Max(0, batch.PrevLogIndex - _baseIndex);
        _entries.RemoveRange(retainedCount, _entries.Count - retainedCount);
        foreach (var entry in batch.Entries.Span)
        {
            if (entry.Index > _baseIndex)
            {
                _entries.Add(entry);
            }
        }
    }

    /// <summary>A snapshot is durable; the log stays as it is.</summary>
    public void SaveSnapshot(InMemorySnapshot snapshot)
    {
        if (snapshot.Index > SnapshotIndex)
        {
            Snapshot = snapshot;
        }
    }

    /// <summary>Frees the log up to an index that the snapshot covers.</summary>
    public void CompactTo(LogIndex index)
    {
        var count = (int)Math.Min(index - _baseIndex, _entries.Count);
        if (count <= 0)
        {
            return;
        }

        _baseTerm = _entries[count - 1].Term;
        _baseIndex += count;
        _entries.RemoveRange(0, count);
    }

    /// <summary>
    /// The term of an entry that a restart would find, or null; what the snapshot covers counts as found.
    /// </summary>
    public bool ContainsEntry(LogIndex index, Term term)
    {
        if (index <= SnapshotIndex)
        {
            return true;
        }

        var position = (int)(index - _baseIndex - 1);
        return position >= 0 && position < _entries.Count && _entries[position].Term == term;
    }

    /// <summary>What a restart reads: entries count only if they follow the snapshot in the same history.</summary>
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
            Snapshot is null ? null : RaftTestMember.ReadMembership(Snapshot)
        );
    }

    private bool ContinuesLog(PersistBatch batch)
    {
        var retainedCount = batch.PrevLogIndex - _baseIndex;
        return retainedCount < 0
            || (
                retainedCount <= _entries.Count
                && batch.PrevLogTerm == (retainedCount == 0 ? _baseTerm : _entries[(int)retainedCount - 1].Term)
            );
    }

    private RaftEntry[] GetEntriesAfterSnapshot(Term snapshotTerm)
    {
        var covered = (int)(SnapshotIndex - _baseIndex);
        if (covered < 0 || covered > _entries.Count)
        {
            return [];
        }

        var termAtSnapshotIndex = covered == 0 ? _baseTerm : _entries[covered - 1].Term;
        return termAtSnapshotIndex == snapshotTerm ? [.. _entries.Skip(covered)] : [];
    }
}
