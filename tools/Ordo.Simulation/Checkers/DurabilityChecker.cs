using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a quorum has flushed every committed entry. Also checks that a restarted member still has the committed
/// entries that it had flushed. The checker records every completed flush to know what each disk holds.
/// </summary>
internal sealed class DurabilityChecker
{
    // A member that gets a new disk starts with an empty log. The key therefore includes the member's generation, a
    // number that changes when the disk is replaced.
    private readonly Dictionary<MemberId, DurableLog> _durableLogs = [];

    /// <summary>
    /// The durable contents of one disk: a snapshot and the terms of the entries that follow the snapshot.
    /// </summary>
    private sealed class DurableLog
    {
        public LogIndex SnapshotIndex { get; set; }

        public List<Term> EntryTerms { get; } = [];

        public bool ContainsEntry(LogIndex index, Term term) =>
            index <= SnapshotIndex || (index.Value <= EntryTerms.Count && EntryTerms[(int)index.Value - 1] == term);

        /// <summary>
        /// Replaces the entries after an index. If the stored log ends before that index, the missing entries are
        /// contained in a snapshot.
        /// </summary>
        public void ReplaceEntriesAfter(LogIndex previousIndex, ReadOnlySpan<RaftEntry> entries)
        {
            if (previousIndex.Value < EntryTerms.Count)
            {
                EntryTerms.RemoveRange((int)previousIndex.Value, EntryTerms.Count - (int)previousIndex.Value);
            }

            while (EntryTerms.Count < previousIndex.Value)
            {
                EntryTerms.Add(default);
            }

            foreach (ref readonly var entry in entries)
            {
                EntryTerms.Add(entry.Term);
            }
        }
    }

    public void OnEntriesFlushed(MemberId member, LogIndex previousIndex, ReadOnlySpan<RaftEntry> entries) =>
        GetOrCreateDurableLog(member).ReplaceEntriesAfter(previousIndex, entries);

    public void OnSnapshotInstalled(MemberId member, LogIndex index) =>
        GetOrCreateDurableLog(member).SnapshotIndex = LogIndex.Max(GetOrCreateDurableLog(member).SnapshotIndex, index);

    /// <summary>
    /// Checks that a quorum has flushed an entry. The check runs the first time that any member applies the entry.
    /// </summary>
    /// <param name="memberships">
    /// The cluster configurations that may be in effect. A quorum in any one of them is enough, because a leader uses a
    /// new configuration before the other members learn of it.
    /// </param>
    public void OnCommitted(MemberId member, LogIndex index, Term term, IEnumerable<Membership> memberships)
    {
        if (
            !memberships.Any(members =>
                members.Voters.Count(voter => GetOrCreateDurableLog(voter).ContainsEntry(index, term))
                > members.Voters.Count / 2
            )
        )
        {
            var flushedOn = _durableLogs
                .Where(disk => disk.Value.ContainsEntry(index, term))
                .Select(disk => $"M{disk.Key.Value}/{disk.Key.Generation}");
            throw new InvariantViolationException(
                nameof(DurabilityChecker),
                $"M{member} applied entry {index} of term {term}, which is flushed on {string.Join(", ", flushedOn)} only"
            );
        }
    }

    /// <summary>Checks that a restarted member has lost no committed entry that it had flushed.</summary>
    /// <param name="member">The member.</param>
    /// <param name="snapshotIndex">The last index that its snapshot covers.</param>
    /// <param name="entries">The entries after the snapshot.</param>
    /// <param name="committed">The entries that have been committed so far.</param>
    public void OnMemberRecovered(
        MemberId member,
        LogIndex snapshotIndex,
        ReadOnlySpan<RaftEntry> entries,
        StateMachineSafetyChecker committed
    )
    {
        var beforeRestart = GetOrCreateDurableLog(member);
        var recovered = new DurableLog { SnapshotIndex = snapshotIndex };
        recovered.ReplaceEntriesAfter(snapshotIndex, entries);
        _durableLogs[member] = recovered;
        for (var index = committed.LastCommittedIndex; index > snapshotIndex; index -= 1)
        {
            var term = committed.TermAt(index);
            if (!beforeRestart.ContainsEntry(index, term))
            {
                continue;
            }

            if (!recovered.ContainsEntry(index, term))
            {
                throw new InvariantViolationException(
                    nameof(DurabilityChecker),
                    $"M{member} restarted without entry {index} of term {term}, which was flushed there and committed"
                );
            }

            return; // By the Log Matching property, the earlier entries are equal too.
        }
    }

    private DurableLog GetOrCreateDurableLog(MemberId member)
    {
        if (!_durableLogs.TryGetValue(member, out var disk))
        {
            _durableLogs[member] = disk = new DurableLog();
        }

        return disk;
    }
}
