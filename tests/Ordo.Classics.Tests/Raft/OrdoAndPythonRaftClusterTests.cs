namespace Ordo.Classics.Tests.Raft;

/// <summary>Clusters of real processes in which Ordo servers and Python servers (lab7_server.py) take part.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class OrdoAndPythonRaftClusterTests
{
    /// <summary>The ID of the Python server. Servers 0 and 1 are Ordo servers.</summary>
    private const int LegacyServerId = 2;

    [Fact]
    public async Task Mixed_cluster_elects_a_leader_after_an_Ordo_or_legacy_leader_is_killed()
    {
        await using var servers = await StartMixedClusterAsync();

        // Kill the Ordo server that is the leader. The other Ordo server can then win only with the Python server's
        // vote.
        var killed = await KillOrdoLeaderAsync(servers);
        await WaitUntilAllFollowLeaderAsync(servers, 1 - killed);

        // The Python server needs the vote of the remaining Ordo server.
        await ElectLegacyServerAsync(servers);
        await WaitUntilAllFollowLeaderAsync(servers, LegacyServerId);

        // No value was set, so the Python server must not have stored any log entries. It therefore cannot refuse a
        // vote on the grounds that the candidate's log is out of date.
        Assert.DoesNotContain(servers[LegacyServerId].OutputLines, line =>
            line.StartsWith("Stored", StringComparison.Ordinal)
        );

        // Kill the Python leader and restart it without its state. The remaining Ordo server again needs the Python
        // server's vote to win.
        await servers.KillServerAsync(LegacyServerId);
        servers.StartLegacyReplicationServer(LegacyServerId);
        await WaitUntilAllFollowLeaderAsync(servers, 1 - killed);
    }

    [Fact]
    public async Task Values_replicate_in_both_directions_and_survive_leader_failures()
    {
        await using var servers = await StartMixedClusterAsync();
        await SetValueWithRetryAsync(servers, serverId: 0, "first");
        await AssertReplicatedAsync(servers, "first");

        var killed = await KillOrdoLeaderAsync(servers);
        var remaining = 1 - killed;
        await SetValueWithRetryAsync(servers, serverId: remaining, "second");
        await AssertReplicatedAsync(servers, "first", "second");

        // The Ordo server forwards this write to the Python leader.
        await Eventually.TrueAsync("a write is committed in a term of the Python server", async () =>
        {
            await ElectLegacyServerAsync(servers);
            var before = servers.GetLastPrintedRoleAndTerm(LegacyServerId);
            return await TrySetValueAsync(servers, remaining, "third")
                && servers.GetLastPrintedRoleAndTerm(LegacyServerId) == before;
        });
        servers.StartServer(killed);
        await AssertReplicatedAsync(servers, "first", "second", "third");

        await servers.KillServerAsync(LegacyServerId);
        await SetValueWithRetryAsync(servers, serverId: killed, "fourth");
        await AssertReplicatedAsync(servers, "first", "second", "third", "fourth");
    }

    [Fact]
    public async Task Legacy_server_stores_a_no_op_with_its_term_and_votes_in_the_next_election()
    {
        // Server 0 raises its term with every failed election. It cannot reach this term while the test starts.
        const int OldTerm = 10_000;
        await using var servers = new RaftClusterHarness(3, startedCount: 1);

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
        await Eventually.TrueAsync("server 0 accepts the entry", async () =>
            await servers.CallRpcViaPythonClientAsync(0, "RaftService/AppendEntries", append)
            == $$"""{"term": {{OldTerm}}, "result": true}"""
        );

        // Only server 0 campaigns. It wins with the Python server's vote, and needs a no-op to commit the entry.
        servers.StartLegacyReplicationServer(LegacyServerId);
        await AssertReplicatedAsync(servers, "first");
        var (_, term) = await servers.WaitForLeaderAsync();
        await servers[LegacyServerId]
            .WaitForOutputLineAsync(line => line.StartsWith("Stored 2", StringComparison.Ordinal));
        Assert.Equal(
            [$"""Stored 1 {OldTerm} ["first", "first value"]""", $"""Stored 2 {term} ["", ""]"""],
            servers[LegacyServerId].OutputLines.Where(line => line.StartsWith("Stored", StringComparison.Ordinal))
        );

        // To win the next election, server 1 needs the Python server's vote. Before it votes, the Python server
        // compares the term of server 1's last entry (the no-op) with the term in its own copy of that entry.
        servers.StartServer(1);
        await AssertReplicatedAsync(servers, "first");
        await servers.KillServerAsync(0);
        await WaitUntilAllFollowLeaderAsync(servers, leader: 1);
        await SetValueWithRetryAsync(servers, serverId: 1, "second");
        await AssertReplicatedAsync(servers, "first", "second");
    }

    private static async Task<RaftClusterHarness> StartMixedClusterAsync()
    {
        var servers = new RaftClusterHarness(3, startedCount: 0);
        try
        {
            servers.StartLegacyReplicationServer(LegacyServerId);
            servers.StartServer(0);
            servers.StartServer(1);
            await WaitUntilAllFollowLeaderAsync(servers, leader: null);
            return servers;
        }
        catch
        {
            await servers.DisposeAsync();
            throw;
        }
    }

    private static async Task<int> KillOrdoLeaderAsync(RaftClusterHarness servers)
    {
        var (leader, _) = await servers.WaitForLeaderAsync();
        await servers.KillServerAsync(leader);
        return leader;
    }

    /// <summary>Suspends each Ordo server that wins an election, until the Python server wins one.</summary>
    private static async Task ElectLegacyServerAsync(RaftClusterHarness servers)
    {
        await servers[LegacyServerId].WriteInputLineAsync("campaign");
        await Eventually.TrueAsync("the Python server leads", async () =>
        {
            var (leader, _) = await servers.WaitForLeaderAsync();
            if (leader != LegacyServerId)
            {
                await servers.CallRpcViaPythonClientAsync(leader, "RaftService/Suspend", new { period = 0.5 });
            }

            return leader == LegacyServerId;
        });
    }

    /// <summary>Waits until every running server names the same leader, which it learns from heartbeats.</summary>
    /// <param name="leader">The expected leader, or null for any.</param>
    private static Task WaitUntilAllFollowLeaderAsync(RaftClusterHarness servers, int? leader) =>
        Eventually.TrueAsync($"all servers follow server {leader}", async () =>
        {
            if (leader == LegacyServerId)
            {
                // On a busy machine, one late heartbeat lets an Ordo server take over again.
                await ElectLegacyServerAsync(servers);
            }

            var (current, _) = await servers.WaitForLeaderAsync();
            var expected = $$"""{"id": {{current}}, "address": "{{servers.GetServerAddress(current)}}"}""";
            foreach (var id in servers.RunningServerIds)
            {
                if (await servers.CallRpcViaPythonClientAsync(id, "ClientService/GetLeader") != expected)
                {
                    return false;
                }
            }

            return current == (leader ?? current);
        });

    private static Task SetValueWithRetryAsync(RaftClusterHarness servers, int serverId, string key) =>
        Eventually.TrueAsync($"'{key}' is committed", () => TrySetValueAsync(servers, serverId, key));

    private static async Task<bool> TrySetValueAsync(RaftClusterHarness servers, int serverId, string key) =>
        await servers.CallRpcViaPythonClientAsync(serverId, "ClientService/SetVal", new { key, value = $"{key} value" })
        == """{"success": true}""";

    private static async Task AssertReplicatedAsync(RaftClusterHarness servers, params string[] keys)
    {
        foreach (var id in servers.RunningServerIds)
        {
            foreach (var key in keys)
            {
                await Eventually.TrueAsync($"server {id} has '{key}'", async () =>
                    await servers.CallRpcViaPythonClientAsync(id, "ClientService/GetVal", new { key })
                    == $$"""{"success": true, "value": "{{key}} value"}"""
                );
            }
        }
    }
}
