namespace Ordo.Classics.Tests.Raft;

/// <summary>Clusters of real processes in which Ordo servers and Python servers (lab7_server.py) take part.</summary>
[Tier(TestTier.Integration)]
public sealed class MixedClusterTests
{
    /// <summary>The ID of the Python server. Servers 0 and 1 are Ordo servers.</summary>
    private const int Foreign = 2;

    [Fact]
    public async Task A_mixed_cluster_elects_a_leader_after_leaders_of_either_kind_are_killed()
    {
        await using var servers = await StartAsync();

        // An Ordo server has led. The remaining one needs the vote of the Python server.
        var killed = await KillOrdoLeaderAsync(servers);
        await AssertAllFollowAsync(servers, 1 - killed);

        // The Python server needs the vote of the remaining Ordo server.
        await ElectForeignAsync(servers);
        await AssertAllFollowAsync(servers, Foreign);

        // No value was set, so the log must be empty. The lab's vote rule then has no log to object to.
        Assert.DoesNotContain(servers[Foreign].Output, line => line.StartsWith("Stored", StringComparison.Ordinal));

        // A Python server has led. It returns empty, and is again the only server that can vote.
        await servers.KillAsync(Foreign);
        servers.StartLab7(Foreign);
        await AssertAllFollowAsync(servers, 1 - killed);
    }

    [Fact]
    public async Task Values_are_replicated_in_both_directions_and_outlast_leaders_of_either_kind()
    {
        await using var servers = await StartAsync();
        await SetAsync(servers, through: 0, "first");
        await AssertAllHaveAsync(servers, "first");

        var killed = await KillOrdoLeaderAsync(servers);
        var remaining = 1 - killed;
        await SetAsync(servers, through: remaining, "second");
        await AssertAllHaveAsync(servers, "first", "second");

        // The Ordo server forwards this write to the Python leader.
        await Until.TrueAsync("a write is committed in a term of the Python server", async () =>
        {
            await ElectForeignAsync(servers);
            var before = servers.StateOf(Foreign);
            return await TrySetAsync(servers, remaining, "third") && servers.StateOf(Foreign) == before;
        });
        servers.Start(killed);
        await AssertAllHaveAsync(servers, "first", "second", "third");

        await servers.KillAsync(Foreign);
        await SetAsync(servers, through: killed, "fourth");
        await AssertAllHaveAsync(servers, "first", "second", "third", "fourth");
    }

    [Fact]
    public async Task The_foreign_server_stores_a_no_op_with_its_term_and_votes_in_the_next_election()
    {
        // This is far above any term that server 0 can reach alone while the test starts.
        const int OldTerm = 10_000;
        await using var servers = new RaftServers(3, started: 1);

        // The test acts as leader 1, which sends an entry to server 0 and crashes before it commits the entry.
        var entry = new
        {
            index = 1,
            term = OldTerm,
            command = (string[])["first", "first value"],
        };
        var append = new
        {
            term = OldTerm,
            id = 1,
            entries = new[] { entry },
        };
        await Until.TrueAsync("server 0 accepts the entry", async () =>
            await servers.CallAsync(0, "RaftService/AppendEntries", append)
            == $$"""{"term": {{OldTerm}}, "result": true}"""
        );

        // Only server 0 campaigns. It wins with the Python server's vote, and needs a no-op to commit the entry.
        servers.StartLab7(Foreign);
        await AssertAllHaveAsync(servers, "first");
        var (_, term) = await servers.LeaderAsync();
        await servers[Foreign].LineAsync(line => line.StartsWith("Stored 2", StringComparison.Ordinal));
        Assert.Equal(
            [$"""Stored 1 {OldTerm} ["first", "first value"]""", $"""Stored 2 {term} ["", ""]"""],
            servers[Foreign].Output.Where(line => line.StartsWith("Stored", StringComparison.Ordinal))
        );

        // Server 1 then needs the vote of the Python server, which compares the term of the no-op with its own copy.
        servers.Start(1);
        await AssertAllHaveAsync(servers, "first");
        await servers.KillAsync(0);
        await AssertAllFollowAsync(servers, leader: 1);
        await SetAsync(servers, through: 1, "second");
        await AssertAllHaveAsync(servers, "first", "second");
    }

    private static async Task<RaftServers> StartAsync()
    {
        var servers = new RaftServers(3, started: 0);
        try
        {
            servers.StartLab7(Foreign);
            servers.Start(0);
            servers.Start(1);
            await AssertAllFollowAsync(servers, leader: null);
            return servers;
        }
        catch
        {
            await servers.DisposeAsync();
            throw;
        }
    }

    private static async Task<int> KillOrdoLeaderAsync(RaftServers servers)
    {
        var (leader, _) = await servers.LeaderAsync();
        await servers.KillAsync(leader);
        return leader;
    }

    /// <summary>Suspends each Ordo server that wins an election, until the Python server wins one.</summary>
    private static async Task ElectForeignAsync(RaftServers servers)
    {
        await servers[Foreign].TypeAsync("campaign");
        await Until.TrueAsync("the Python server leads", async () =>
        {
            var (leader, _) = await servers.LeaderAsync();
            if (leader != Foreign)
            {
                await servers.CallAsync(leader, "RaftService/Suspend", new { period = 0.5 });
            }

            return leader == Foreign;
        });
    }

    /// <summary>Waits until every running server names the same leader, which it learns from heartbeats.</summary>
    /// <param name="leader">The expected leader, or null for any.</param>
    private static Task AssertAllFollowAsync(RaftServers servers, int? leader) =>
        Until.TrueAsync($"all servers follow server {leader}", async () =>
        {
            if (leader == Foreign)
            {
                // On a busy machine, one late heartbeat lets an Ordo server take over again.
                await ElectForeignAsync(servers);
            }

            var (current, _) = await servers.LeaderAsync();
            var expected = $$"""{"id": {{current}}, "address": "{{servers.AddressOf(current)}}"}""";
            foreach (var id in servers.Running)
            {
                if (await servers.CallAsync(id, "ClientService/GetLeader") != expected)
                {
                    return false;
                }
            }

            return current == (leader ?? current);
        });

    private static Task SetAsync(RaftServers servers, int through, string key) =>
        Until.TrueAsync($"'{key}' is committed", () => TrySetAsync(servers, through, key));

    private static async Task<bool> TrySetAsync(RaftServers servers, int through, string key) =>
        await servers.CallAsync(through, "ClientService/SetVal", new { key, value = $"{key} value" })
        == """{"success": true}""";

    private static async Task AssertAllHaveAsync(RaftServers servers, params string[] keys)
    {
        foreach (var id in servers.Running)
        {
            foreach (var key in keys)
            {
                await Until.TrueAsync($"server {id} has '{key}'", async () =>
                    await servers.CallAsync(id, "ClientService/GetVal", new { key })
                    == $$"""{"success": true, "value": "{{key}} value"}"""
                );
            }
        }
    }
}
