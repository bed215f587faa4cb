using Ordo.Primitives;

namespace Ordo.Classics.Tests.Raft;

/// <summary>Forces many elections in a row, on simulated time.</summary>
public sealed class ElectionTests
{
    private static readonly int Elections = TestRun.Rounds(defaultTier: 200, higherTiers: 1000);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Forced_elections_have_one_leader_a_term_and_lose_no_value(int count)
    {
        var seed = (ulong)TestSeed.Get();
        var servers = new SimulatedServers(count, seed);
        var writes = new List<Task<bool>>();
        for (var election = 0; election < Elections; election++)
        {
            RunUntil(servers, () => servers.Leader != servers.CutOff && !servers.Leader.IsNone);
            writes.Add(servers[servers.Leader].SetAsync($"key{election}", $"{election}"));
            RunUntil(servers, () => writes[^1].IsCompleted || servers.Leader == servers.CutOff);
            servers.CutOff = servers.Leader;
        }

        servers.CutOff = MemberId.None;
        RunUntil(servers, () =>
            servers.All.All(server => server.Values.Count == servers.All.Max(other => other.Values.Count))
            && writes[^1].IsCompleted
        );
        var committed = Enumerable
            .Range(0, Elections)
            .Where(number => writes[number] is { IsCompleted: true, Result: true })
            .ToList();
        Assert.True(committed.Count > Elections / 2, $"{committed.Count} writes were committed.");
        Assert.All(servers.All, server =>
            Assert.All(committed, number => Assert.Equal($"{number}", server.Values[$"key{number}"]))
        );
    }

    private static void RunUntil(SimulatedServers servers, Func<bool> condition)
    {
        for (var steps = 0; !condition(); steps++)
        {
            Assert.True(steps < 1_000_000, "Nothing comes of it.");
            servers.Step();
        }
    }
}
