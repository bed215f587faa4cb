using Ordo.Systems.Labs.Raft.Core;
using Ordo.Systems.Simulator.Labs.Raft;
using Ordo.Systems.Simulator.Shared;
using Ordo.Systems.Tests.Shared;

namespace Ordo.Systems.Tests.Labs.Raft;

/// <summary>Runs the election in simulated time.</summary>
public sealed class ElectionSimulationTests
{
    [Fact]
    public void Elections_survive_random_faults()
    {
        var count = TestRun.ChooseCount(usual: 20, exhaustive: 200);
        Assert.All(TestSeed.GetSeeds(count, count), seed => RaftScenario.Run(seed, recording: null));
    }

    [Fact]
    public void Checker_catches_servers_that_grant_every_vote() =>
        AssertCaught("Majority", message =>
            [message is RequestVoteResult vote ? vote with { VoteGranted = true } : message]
        );

    [Fact]
    public void Checker_catches_a_leader_without_heartbeats() =>
        AssertCaught("Progress", message => message is AppendEntries ? [] : [message]);

    private static void AssertCaught(string invariant, Func<RaftMessage, RaftMessage[]> rewrite)
    {
        var violation = Assert.Throws<InvariantViolationException>(() =>
        {
            for (var seed = 1UL; seed <= 100; seed++)
            {
                RaftScenario.RunWithBug(seed, node => new BuggyNode<RaftMessage>(node)
                {
                    MessageRewriter = (message, _) => rewrite(message),
                });
            }
        });
        Assert.Equal(invariant, violation.InvariantName);
    }
}
