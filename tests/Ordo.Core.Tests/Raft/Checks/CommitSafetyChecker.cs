using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// Checks State Machine Safety and Leader Completeness (Raft paper, figure 3). When a member commits an entry, a quorum
/// must already have it on disk. Every member must commit the same entry at that index, and every later leader must
/// have that entry.
/// </summary>
internal sealed class CommitSafetyChecker : IStepObserver
{
    private readonly List<(Term Term, Term CommitTerm)> _committedTermsByIndex = [default];

    /// <summary>The highest index that any member has ever committed.</summary>
    public LogIndex HighestCommitIndex => new(_committedTermsByIndex.Count - 1);

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        var machine = member.RaftMachine;
        Assert.True(machine.CommitIndex <= machine.LastIndex, $"Member {member.Id} commits beyond its log.");
        while (HighestCommitIndex < machine.CommitIndex)
        {
            VerifyQuorumAndRecordCommit(cluster, machine, HighestCommitIndex + 1);
        }

        for (
            var index = LogIndex.Max(machine.LastCompactedIndex, new LogIndex(1));
            index <= HighestCommitIndex;
            index += 1
        )
        {
            AssertHasCommittedEntry(member, index);
        }

        foreach (var entry in effects.CommittedEntries)
        {
            Assert.True(
                entry.Index <= machine.CommitIndex && entry.Index <= machine.FlushedIndex,
                $"Entry {entry.Index} was applied before it was both committed and flushed."
            );
        }
    }

    /// <summary>
    /// Asserts that the member's log holds the entry that the cluster committed at <paramref name="index"/>. A member
    /// may lag behind, so the check applies in only two cases. Either the member's commit index is at least
    /// <paramref name="index"/>, or the member is the leader and the commit happened in an earlier term.
    /// </summary>
    private void AssertHasCommittedEntry(RaftTestMember member, LogIndex index)
    {
        var machine = member.RaftMachine;
        var (term, commitTerm) = _committedTermsByIndex[(int)index.Value];
        if (index <= machine.CommitIndex || (machine.Role == RaftRole.Leader && machine.Term > commitTerm))
        {
            var found = machine.TermAt(index);
            Assert.True(
                found == term,
                $"Entry {index}, committed with term {term}, has term {found} on {machine.Role} {member.Id}."
            );
        }
    }

    private void VerifyQuorumAndRecordCommit(RaftTestCluster cluster, RaftMachine machine, LogIndex index)
    {
        var term = machine.TermAt(index)
            ?? throw new InvalidOperationException($"Entry {index} was compacted before its commit could be checked.");
        // Count the copies of the entry only on the voters in the committing member's configuration, because a Raft
        // leader computes its quorum from the latest configuration in its own log.
        var voters = machine.Membership.Voters.Select(id => cluster[id]).ToList();
        var replicaCount = voters.Count(m => m.Disk.HasEntryInLogOrSnapshot(index, term));
        Assert.True(
            2 * replicaCount > voters.Count,
            $"Entry {index} of term {term} is committed, but only on {replicaCount} disks."
        );
        foreach (var member in voters.Where(m => !m.Disk.HasEntryInLogOrSnapshot(index, term)))
        {
            Assert.False(
                CouldBeElected(voters, member),
                $"Entry {index} of term {term} is committed, but {member.Id} could be elected without it."
            );
        }

        _committedTermsByIndex.Add((term, machine.Term));
    }

    /// <summary>
    /// Returns whether the candidate could win an election, given the logs on the voters' disks. If it could, any entry
    /// that is missing from its log can still be overwritten. This is true even if a quorum stores the entry (Raft
    /// paper, figure 8).
    /// </summary>
    private static bool CouldBeElected(List<RaftTestMember> voters, RaftTestMember candidate)
    {
        var lastEntry = candidate.Disk.LastTermAndIndex;
        return 2 * voters.Count(m => m.Disk.LastTermAndIndex.CompareTo(lastEntry) <= 0) > voters.Count;
    }
}
