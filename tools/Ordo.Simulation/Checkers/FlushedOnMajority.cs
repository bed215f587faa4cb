using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// PROMISES 5 and 19: what is delivered anywhere is flushed on a majority, and what was flushed of it on a member is
/// still there when that member has started again. It keeps its own account of each disk, from the flushes that ended.
/// </summary>
internal sealed class FlushedOnMajority
{
    private readonly Dictionary<MemberId, Account> _disks = []; // A replaced one is another one.

    /// <summary>
    /// What one disk holds for certain: everything up to a snapshot, and the terms of the entries behind.
    /// </summary>
    private sealed class Account
    {
        public LogIndex Snapshot { get; set; }

        public List<Term> Terms { get; } = [];

        public bool Holds(LogIndex index, Term term) =>
            index <= Snapshot || (index.Value <= Terms.Count && Terms[(int)index.Value - 1] == term);

        /// <summary>Entries follow an index; a gap before them is what a snapshot covers.</summary>
        public void Put(LogIndex previous, ReadOnlySpan<Entry> entries)
        {
            if (previous.Value < Terms.Count)
            {
                Terms.RemoveRange((int)previous.Value, Terms.Count - (int)previous.Value);
            }

            while (Terms.Count < previous.Value)
            {
                Terms.Add(default);
            }

            foreach (ref readonly var entry in entries)
            {
                Terms.Add(entry.Term);
            }
        }
    }

    /// <summary>A record with entries behind an index is flushed.</summary>
    public void Flushed(MemberId member, LogIndex previous, ReadOnlySpan<Entry> entries) =>
        DiskOf(member).Put(previous, entries);

    /// <summary>A snapshot from the leader is durable.</summary>
    public void Installed(MemberId member, LogIndex index) =>
        DiskOf(member).Snapshot = LogIndex.Max(DiskOf(member).Snapshot, index);

    /// <summary>A member delivers an entry as the first.</summary>
    /// <param name="memberships">
    /// Those that may be in force: a leader counts by the newest one, and others hear of that later.
    /// </param>
    public void Delivered(MemberId member, LogIndex index, Term term, IEnumerable<Membership> memberships)
    {
        if (
            !memberships.Any(members =>
                members.Voters.Count(voter => DiskOf(voter).Holds(index, term)) > members.Voters.Count / 2
            )
        )
        {
            var holders = _disks
                .Where(disk => disk.Value.Holds(index, term))
                .Select(disk => $"M{disk.Key.Value}/{disk.Key.Life}");
            throw new Violation(
                nameof(FlushedOnMajority),
                $"M{member} delivers entry {index} of term {term}, which is flushed on {string.Join(", ", holders)} only"
            );
        }
    }

    /// <summary>A member has read its disk.</summary>
    /// <param name="member">The member.</param>
    /// <param name="snapshot">What its snapshot covers.</param>
    /// <param name="entries">The entries behind it.</param>
    /// <param name="committed">What was delivered anywhere so far.</param>
    public void Recovered(MemberId member, LogIndex snapshot, ReadOnlySpan<Entry> entries, CommittedNeverLost committed)
    {
        var before = DiskOf(member);
        var now = new Account { Snapshot = snapshot };
        now.Put(snapshot, entries);
        _disks[member] = now;
        for (var index = committed.Last; index > snapshot; index -= 1)
        {
            var term = committed.TermAt(index);
            if (!before.Holds(index, term))
            {
                continue;
            }

            if (!now.Holds(index, term))
            {
                throw new Violation(
                    nameof(FlushedOnMajority),
                    $"M{member} started again without entry {index} of term {term}, which was flushed there and delivered"
                );
            }

            return; // What comes before is equal as well: the terms of a log only rise (LogMatching).
        }
    }

    private Account DiskOf(MemberId member)
    {
        if (!_disks.TryGetValue(member, out var disk))
        {
            _disks[member] = disk = new Account();
        }

        return disk;
    }
}
