using Ordo.Client.Connections;
using Ordo.Protocol.V1;
using Role = Ordo.Protocol.V1.MemberRole;

namespace Ordo.Client.Tests.Connections;

public sealed class SilentMemberRuleTests
{
    /// <summary>Member 1 is silent, and the cluster is in term 7.</summary>
    [Theory]
    [InlineData("it has missed the election", 2, 6, Role.Follower, true, true)]
    [InlineData("it still leads", 1, 7, Role.Leader, true, false)]
    [InlineData("it has just been elected again", 1, 6, Role.Leader, true, false)]
    [InlineData("it follows the new leader over a slow link", 2, 7, Role.Follower, true, false)]
    [InlineData("the election is not over", 0, 6, Role.Follower, false, false)]
    [InlineData("its term is unknown", 2, 0, Role.Learner, true, false)]
    [InlineData("it is a dead follower", 2, 7, Role.Unreachable, true, true)]
    [InlineData("it is dead, and the backend is etcd", 0, 0, Role.Unreachable, true, true)]
    [InlineData("the member that answers is cut off itself", 0, 7, Role.Unreachable, false, false)]
    public void Client_moves_only_if_the_cluster_has_left_the_member(
        string situation,
        uint leader,
        long memberTerm,
        Role role,
        bool isHealthy,
        bool moves
    )
    {
        var silent = new Member { Id = 1, Role = role };
        var status = new Cluster
        {
            Term = 7,
            Backend = new() { Healthy = isHealthy },
            Members = { silent },
        };
        if (memberTerm != 0)
        {
            silent.Term = memberTerm;
        }

        if (leader != 0)
        {
            status.Leader = leader;
        }

        Assert.True(SilentMemberRule.HasClusterLeft(1, status) == moves, situation);
    }
}
