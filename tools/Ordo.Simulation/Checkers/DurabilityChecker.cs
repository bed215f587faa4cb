using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// INVARIANTS 5 and 19: what is delivered anywhere is flushed on a majority, and what was flushed of it on a member is
/// still there when that member has started again. It keeps its own account of each disk, from the flushes that ended.
/// </summary>
internal sealed class DurabilityChecker
{
    private readonly Dictionary<MemberId, DurableLog> _durableLogs = []; // A replaced one is another one.

    /// <summary>
    /// What one disk holds for certain: everything up to a snapshot, and the terms of the entries behind.
    /// </summary>
    private sealed class DurableLog
    {
        public LogIndex SnapshotIndex { get; set; }

        public List<Term> EntryTerms { get; } = [];

        public bool ContainsEntry(LogIndex index, Term term) =>
            index <= SnapshotIndex || (index.Value <= EntryTerms.Count && EntryTerms[(int)index.Value - 1] == term);

        /// <summary>Entries follow an index; a gap before them is what a snapshot covers.</summary>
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

    /// <summary>A record with entries behind an index is flushed.</summary>
    public void OnEntriesFlushed(MemberId member, LogIndex previousIndex, ReadOnlySpan<RaftEntry> entries) =>
        GetOrCreateDurableLog(member).ReplaceEntriesAfter(previousIndex, entries);

    /// <summary>A snapshot from the leader is durable.</summary>
    public void OnSnapshotInstalled(MemberId member, LogIndex index) =>
        GetOrCreateDurableLog(member).SnapshotIndex = LogIndex.Max(GetOrCreateDurableLog(member).SnapshotIndex, index);

    /// <summary>A member delivers an entry as the first.</summary>
    /// <param name="memberships">
    /// Those that may be in force: a leader counts by the newest one, and others hear of that later.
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
                $"M{member} delivers entry {index} of term {term}, which is flushed on {string.Join(", ", flushedOn)} only"
            );
        }
    }

    /// <summary>A member has read its disk.</summary>
    /// <param name="member">The member.</param>
    /// <param name="snapshotIndex">What its snapshot covers.</param>
    /// <param name="entries">The entries behind it.</param>
    /// <param name="committed">What was delivered anywhere so far.</param>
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
                    $"M{member} started again without entry {index} of term {term}, which was flushed there and delivered"
                );
            }

            return; // What comes before is equal as well: the terms of a log only rise (LogMatchingChecker).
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
