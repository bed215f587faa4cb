using Ordo.Primitives;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>Election Safety (paper figure 3): at most one leader can be elected in a given term.</summary>
internal sealed class ElectionSafetyChecker : IStepObserver
{
    private readonly Dictionary<Term, MemberId> _leaders = [];

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        if (member.Machine.Role == RaftRole.Leader && !_leaders.TryAdd(member.Machine.Term, member.Id))
        {
            Assert.True(
                _leaders[member.Machine.Term] == member.Id,
                $"Members {_leaders[member.Machine.Term]} and {member.Id} both lead term {member.Machine.Term}."
            );
        }
    }
}
