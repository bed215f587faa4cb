using Ordo.Primitives;

namespace Ordo.Classics.Tests.Raft;

/// <summary>Forces many elections in a row, on simulated time.</summary>
public sealed class ElectionSimulationTests
{
    private static readonly int ElectionCount = TestRun.ChooseCount(usual: 200, exhaustive: 1000);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Forced_elections_have_one_leader_per_term_and_lose_no_committed_value(int serverCount)
    {
        var seed = (ulong)TestSeed.Get();
        var servers = new SimulatedRaftCluster(serverCount, seed);
        var writes = new List<Task<bool>>();
        for (var election = 0; election < ElectionCount; election++)
        {
            StepClusterUntil(servers, () =>
                servers.LatestLeaderId != servers.IsolatedMemberId && !servers.LatestLeaderId.IsNone
            );
            writes.Add(servers[servers.LatestLeaderId].SetValueAsync($"key{election}", $"{election}"));
            StepClusterUntil(servers, () =>
                writes[^1].IsCompleted || servers.LatestLeaderId == servers.IsolatedMemberId
            );
            servers.IsolatedMemberId = servers.LatestLeaderId;
        }

        servers.IsolatedMemberId = MemberId.None;
        StepClusterUntil(servers, () =>
            servers.Servers.All(server =>
                server.KeyValueStore.Count == servers.Servers.Max(other => other.KeyValueStore.Count)
            ) && writes[^1].IsCompleted
        );
        var committed = Enumerable
            .Range(0, ElectionCount)
            .Where(number => writes[number] is { IsCompleted: true, Result: true })
            .ToList();
        Assert.True(committed.Count > ElectionCount / 2, $"{committed.Count} writes were committed.");
        Assert.All(servers.Servers, server =>
            Assert.All(committed, number => Assert.Equal($"{number}", server.KeyValueStore[$"key{number}"]))
        );
    }

    private static void StepClusterUntil(SimulatedRaftCluster servers, Func<bool> condition)
    {
        for (var steps = 0; !condition(); steps++)
        {
            Assert.True(steps < 1_000_000, "The condition was not met within 1,000,000 steps.");
            servers.Step();
        }
    }
}
