using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// State Machine Safety and Leader Completeness (paper figure 3): what one member considers committed is on the disks
/// of a majority at that moment, is the same for every other member, and is in the log of every later leader.
/// </summary>
internal sealed class CommitSafetyChecker : IStepObserver
{
    private readonly List<(Term Term, Term CommitTerm)> _committedTermsByIndex = [default];

    /// <summary>Everything up to here was committed somewhere at some time.</summary>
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
                $"Entry {entry.Index} is delivered too early."
            );
        }
    }

    /// <summary>
    /// A leader holds whatever was committed in an earlier term, everybody what he himself says is committed.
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
            ?? throw new InvalidOperationException($"Entry {index} was committed and cut off unseen.");
        var voters = machine.Membership.Voters.Select(id => cluster[id]).ToList(); // Of whoever says so: a leader counts them by its newest entry.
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
    /// Whether the logs on disk would let the member win: then what it lacks is not committed, on however many disks it
    /// is (figure 8).
    /// </summary>
    private static bool CouldBeElected(List<RaftTestMember> voters, RaftTestMember candidate)
    {
        var lastEntry = candidate.Disk.LastTermAndIndex;
        return 2 * voters.Count(m => m.Disk.LastTermAndIndex.CompareTo(lastEntry) <= 0) > voters.Count;
    }
}
