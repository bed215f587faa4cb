using Ordo.Primitives;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>Election Safety (paper figure 3): at most one leader can be elected in a given term.</summary>
internal sealed class ElectionSafetyChecker : IStepObserver
{
    private readonly Dictionary<Term, MemberId> _leaderByTerm = [];

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        if (member.RaftMachine.Role == RaftRole.Leader && !_leaderByTerm.TryAdd(member.RaftMachine.Term, member.Id))
        {
            Assert.True(
                _leaderByTerm[member.RaftMachine.Term] == member.Id,
                $"Members {_leaderByTerm[member.RaftMachine.Term]} and {member.Id} both lead term {member.RaftMachine.Term}."
            );
        }
    }
}
