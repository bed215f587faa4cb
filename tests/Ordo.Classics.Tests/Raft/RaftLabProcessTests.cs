namespace Ordo.Classics.Tests.Raft;

/// <summary>
/// Tests real <c>ordo classic raft</c> processes against the requirements of the course assignment. The Python clients
/// share no code with Ordo.
/// </summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class RaftLabProcessTests
{
    [Fact]
    public async Task Servers_elect_a_leader_and_print_the_published_lines()
    {
        await using var servers = new RaftClusterHarness(3);
        var (leader, term) = await servers.WaitForLeaderAsync();
        Assert.Equal(
            [$"The server starts at {servers.GetServerAddress(leader)}", "I am a follower. Term: 0"],
            servers[leader].OutputLines.Take(2)
        );
        Assert.Contains(
            $"The leader is dead\nI am a candidate. Term: {term}\nVoted for node {leader}\nVotes received\nI am a leader. Term: {term}",
            servers.GetServerOutput(leader),
            StringComparison.Ordinal
        );

        // The vote comes second if the server has learned the new term from another message before the request arrives.
        var (vote, state) = ($"Voted for node {leader}", $"I am a follower. Term: {term}");
        bool HasVoted(int id) =>
            servers.GetServerOutput(id).Contains($"{vote}\n{state}", StringComparison.Ordinal)
            || servers.GetServerOutput(id).Contains($"{state}\n{vote}", StringComparison.Ordinal);
        await Eventually.TrueAsync("a server has printed its vote", () => servers.RunningServerIds.Any(HasVoted));
        var voter = servers.RunningServerIds.First(HasVoted);
        Assert.Equal(0, await servers[voter].InterruptAndWaitAsync());
        Assert.Empty(servers[voter].ErrorLines);
    }

    [Fact]
    public async Task Published_client_session_produces_the_published_output()
    {
        await using var servers = new RaftClusterHarness(3);
        // The example session in the course assignment has servers A, B and C, and C is down. Kill one follower to
        // match it.
        await servers.KillServerAsync(((await servers.WaitForLeaderAsync()).Id + 1) % 3);
        await using var client = TestChildProcess.StartOrdo(servers.FolderPath, "classic", "raft", "client");
        await client.WaitForNextOutputLineAsync(line => line == "The client starts");

        // With two servers and an election timeout of only 150 to 300 ms, one late heartbeat causes an election. Each
        // step that needs a stable leader is therefore repeated until it completes without an election.
        var (serverA, serverB) = (0, 0);
        await Eventually.TrueAsync("the follower names the leader", async () =>
        {
            (serverA, serverB) = await ConnectToFollowerAsync(servers, client);
            return await SendCommandAndReadResponseAsync(client, "getleader")
                == $"{serverA} {servers.GetServerAddress(serverA)}";
        });
        Assert.Equal("None", await SendCommandAndReadResponseAsync(client, "getval key1"));
        await Eventually.TrueAsync("B has the value", async () =>
        {
            // The setval command prints nothing if it succeeds, and "False" otherwise.
            await client.WriteInputLineAsync("setval key1 100");
            var line = await SendCommandAndReadResponseAsync(client, "getval key1");
            var value = line == "False" ? await ReadResponseAsync(client) : line;
            return value == "100";
        });

        await Eventually.TrueAsync("A is the leader, has the value, and is alone", async () =>
        {
            (serverA, serverB) = await ConnectToFollowerAsync(servers, client);
            await servers.KillServerAsync(serverB);
            await WriteConnectCommandAsync(servers, client, serverA);
            if (
                await SendCommandAndReadResponseAsync(client, "getleader")
                    == $"{serverA} {servers.GetServerAddress(serverA)}"
                && await SendCommandAndReadResponseAsync(client, "getval key1") == "100"
            )
            {
                return true;
            }

            servers.StartServer(serverB);
            return false;
        });
        Assert.Equal("False", await SendCommandAndReadResponseAsync(client, "setval key1 200"));
        Assert.Equal("100", await SendCommandAndReadResponseAsync(client, "getval key1"));
        Assert.Equal("False", await SendCommandAndReadResponseAsync(client, "setval key2 300"));
        Assert.Equal("None", await SendCommandAndReadResponseAsync(client, "getval key2"));

        servers.StartServer(serverB);
        foreach (var id in (int[])[serverA, serverB])
        {
            await WriteConnectCommandAsync(servers, client, id);
            await Eventually.TrueAsync("the pending write is committed", async () =>
                await SendCommandAndReadResponseAsync(client, "getval key1") == "200"
                && await SendCommandAndReadResponseAsync(client, "getval key2") == "300"
            );
        }

        Assert.Equal("The client ends", await SendCommandAndReadResponseAsync(client, "quit"));
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task Killed_leader_is_replaced()
    {
        await using var servers = new RaftClusterHarness(3);
        var (firstLeader, term) = await servers.WaitForLeaderAsync();
        await servers.KillServerAsync(firstLeader);
        Assert.True((await servers.WaitForLeaderAsync()).Term > term);
    }

    [Fact]
    public async Task Suspended_leader_is_replaced_and_rejoins_as_a_follower()
    {
        await using var servers = new RaftClusterHarness(3);
        var (firstLeader, term) = await servers.WaitForLeaderAsync();
        Assert.Equal(
            "{}",
            await servers.CallRpcViaPythonClientAsync(firstLeader, "RaftService/Suspend", new { period = 10 })
        );
        Assert.Equal(
            """{"error": "UNAVAILABLE", "text": "The server is currently suspended. Try again later."}""",
            await servers.CallRpcViaPythonClientAsync(firstLeader, "RaftService/GetLeader")
        );
        await servers[firstLeader].WaitForOutputLineAsync(line => line == "Sleeping for 10 seconds");
        Assert.Equal(
            ["Command from client: suspend 10", "Sleeping for 10 seconds"],
            servers[firstLeader].OutputLines.TakeLast(2)
        );

        await Eventually.TrueAsync("another one leads", () =>
            servers.RunningServerIds.Any(id =>
                id != firstLeader
                && servers.GetLastPrintedRoleAndTerm(id) is ("leader", var laterTerm)
                && laterTerm > term
            )
        );
        await servers.WaitForLeaderAsync(); // All three servers agree on the leader and term.
    }

    [Fact]
    public async Task Minority_never_elects_a_leader()
    {
        await using var servers = new RaftClusterHarness(3, startedCount: 1);
        await servers[0].WaitForOutputLineAsync(line => line == "I am a candidate. Term: 5");
        Assert.DoesNotContain(servers[0].OutputLines, line =>
            line.StartsWith("I am a leader", StringComparison.Ordinal)
        );
        Assert.Equal(
            """{"id": -1, "address": ""}""",
            await servers.CallRpcViaPythonClientAsync(0, "RaftService/GetLeader")
        );
        Assert.Equal(
            """{"success": false}""",
            await servers.CallRpcViaPythonClientAsync(0, "RaftService/SetVal", new { key = "a", value = "b" })
        );
        await servers[0].WaitForOutputLineAsync(line => line == "None");
        Assert.Contains("Command from client: getleader\nNone", servers.GetServerOutput(0), StringComparison.Ordinal);
        string[] electionRoundLines =
        [
            "Votes received",
            "I am a follower. Term: 1",
            "The leader is dead",
            "I am a candidate. Term: 2",
            "Voted for node 0",
            "Votes received",
        ];
        Assert.Equal(
            electionRoundLines,
            servers[0].OutputLines.SkipWhile(line => line != electionRoundLines[0]).Take(electionRoundLines.Length)
        );
    }

    [Fact]
    public async Task Serves_clients_of_both_legacy_gRPC_APIs()
    {
        await using var servers = new RaftClusterHarness(1);
        await servers[0].WaitForOutputLineAsync(line => line == "I am a leader. Term: 1");
        Assert.Equal("""{"term": 1, "id": 0}""", await servers.CallRpcViaPythonClientAsync(0, "ClientService/Connect"));
        Assert.Equal(
            $$"""{"id": 0, "address": "{{servers.GetServerAddress(0)}}"}""",
            await servers.CallRpcViaPythonClientAsync(0, "ClientService/GetLeader")
        );
        Assert.Equal(
            $$$"""{"leader": {"leader_id": 0, "leader_address": "{{{servers.GetServerAddress(0)}}}"}}""",
            await servers.CallRpcViaPythonClientAsync(0, "Raft/get_leader")
        );

        Assert.Equal(
            """{"success": true}""",
            await servers.CallRpcViaPythonClientAsync(0, "ClientService/SetVal", new { key = "key1", value = "ünö" })
        );
        Assert.Equal(
            """{"success": true, "value": "\u00fcn\u00f6"}""",
            await servers.CallRpcViaPythonClientAsync(0, "Raft/getval", new { key = "key1" })
        );
        Assert.Equal(
            """{"success": true}""",
            await servers.CallRpcViaPythonClientAsync(0, "Raft/setval", new { key = "key1", value = "2" })
        );
        Assert.Equal(
            """{"success": true, "value": "2"}""",
            await servers.CallRpcViaPythonClientAsync(0, "ClientService/GetVal", new { key = "key1" })
        );
        Assert.Equal(
            """{"success": false, "value": "None"}""",
            await servers.CallRpcViaPythonClientAsync(0, "ClientService/GetVal", new { key = "key2" })
        );

        Assert.Equal("{}", await servers.CallRpcViaPythonClientAsync(0, "Raft/suspend", new { period = 0.25 }));
        await Eventually.TrueAsync("the server resumes", async () =>
            await servers.CallRpcViaPythonClientAsync(0, "ClientService/Suspend", new { value = 0 }) == "{}"
        );
        await servers[0].WaitForOutputLineAsync(line => line == "Sleeping for 0 seconds");
        Assert.Equal(
            ["Sleeping for 0.25 seconds", "Command from client: suspend 0", "Sleeping for 0 seconds"],
            servers[0].OutputLines.TakeLast(3)
        );
    }

    [Fact]
    public async Task Server_receives_and_grants_votes_with_legacy_peers()
    {
        await using var servers = new RaftClusterHarness(3, startedCount: 1);
        await using var legacyServer = await servers.StartLegacyElectionServerAsync(1);
        await legacyServer.WaitForOutputLineAsync(line => line == "follows 0");
        Assert.Contains("voted for 0", legacyServer.OutputLines);
        Assert.Equal(
            $$"""{"id": 0, "address": "{{servers.GetServerAddress(0)}}"}""",
            await servers.CallRpcViaPythonClientAsync(0, "RaftService/GetLeader")
        );

        // The server rejects the second of the two calls below if its election timeout expires between them. In that
        // case, retry with a later term.
        var term = 0;
        await Eventually.TrueAsync("the server votes for server 2 and follows it", async () =>
        {
            term = Math.Max(term, servers.GetLastPrintedRoleAndTerm(0).Term) + 100;
            var accepted = $$"""{"term": {{term}}, "result": true}""";
            var vote = await servers.CallRpcViaPythonClientAsync(
                0,
                "RaftService/RequestVote",
                new
                {
                    term,
                    id = 2,
                    last_index = 9,
                    last_term = term,
                }
            );
            Assert.Equal(accepted, vote);
            return await servers.CallRpcViaPythonClientAsync(
                    0,
                    "RaftService/AppendEntries",
                    new
                    {
                        term,
                        id = 2,
                        prev_index = -1,
                    }
                ) == accepted;
        });
        await Eventually.TrueAsync("the server has printed its vote", () =>
            servers
                .GetServerOutput(0)
                .Contains($"Voted for node 2\nI am a follower. Term: {term}", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Second_leader_in_a_term_is_rejected_without_errors()
    {
        await using var servers = new RaftClusterHarness(3, startedCount: 1);
        await servers[0].WaitForOutputLineAsync(line => line.StartsWith("I am a follower", StringComparison.Ordinal));
        Assert.Equal(
            """{"term": 1000, "result": true}""",
            await servers.CallRpcViaPythonClientAsync(0, "RaftService/AppendEntries", new { term = 1000, id = 1 })
        );
        Assert.Contains(
            "\"result\": false",
            await servers.CallRpcViaPythonClientAsync(0, "RaftService/AppendEntries", new { term = 1000, id = 2 }),
            StringComparison.Ordinal
        );
        Assert.Empty(servers[0].ErrorLines);
    }

    [Fact]
    public async Task Five_servers_keep_every_committed_value_while_some_are_suspended()
    {
        const int WriteCount = 60;
        var random = new Random(TestSeed.Get());
        await using var servers = new RaftClusterHarness(5);
        await servers.WaitForLeaderAsync();
        for (var write = 0; write < WriteCount; write++)
        {
            if (random.Next(4) == 0)
            {
                await servers.CallRpcViaPythonClientAsync(
                    random.Next(5),
                    "RaftService/Suspend",
                    new { period = random.NextSingle() }
                );
            }

            await Eventually.TrueAsync($"{write} is committed", async () =>
                await servers.CallRpcViaPythonClientAsync(
                    random.Next(5),
                    "RaftService/SetVal",
                    new { key = $"{write}", value = $"{write}" }
                ) == """{"success": true}"""
            );
        }

        for (var write = 0; write < WriteCount; write++)
        {
            foreach (var id in servers.RunningServerIds)
            {
                await Eventually.TrueAsync($"{id} has {write}", async () =>
                    await servers.CallRpcViaPythonClientAsync(id, "RaftService/GetVal", new { key = $"{write}" })
                    == $$"""{"success": true, "value": "{{write}}"}"""
                );
            }
        }
    }

    [Theory]
    [InlineData(1, "config.conf has no server 7", "7")]
    [InlineData(1, "missing.conf", "0", "--config", "missing.conf")]
    [InlineData(2, "'first'", "first")]
    public async Task Invalid_arguments_are_reported_in_one_line(
        int exitCode,
        string expectedError,
        params string[] arguments
    )
    {
        await using var servers = new RaftClusterHarness(1, startedCount: 0);
        (
            await TestChildProcess.RunOrdoAsync(servers.FolderPath, ["classic", "raft", .. arguments])
        ).AssertFailedWithOneErrorLine(exitCode, expectedError);
    }

    [Fact]
    public async Task Client_continues_after_invalid_commands_and_unreachable_servers()
    {
        await using var servers = new RaftClusterHarness(1, startedCount: 0);
        var client = await TestChildProcess.RunAsync(
            servers.FolderPath,
            Repository.OrdoExecutablePath,
            ["classic", "raft", "client"],
            input: $"getleader\n\nconnect here\nconnect {servers.GetServerAddress(0)}\ngetval a\nput\nquit\ngetleader\n"
        );
        string[] expected =
        [
            "The client starts",
            "> Specify the target address: connect <address> <port>",
            "> > Specify the target address: connect <address> <port>",
            $"> > The server {servers.GetServerAddress(0)} is unavailable",
            "> Commands: connect <address> <port>, getleader, suspend <seconds>, setval <key> <value>, getval <key>, quit.",
            "> The client ends",
        ];
        Assert.Equal(expected, client.AssertSuccess());
    }

    private static async Task<(int Leader, int Follower)> ConnectToFollowerAsync(
        RaftClusterHarness servers,
        TestChildProcess client
    )
    {
        var (leader, _) = await servers.WaitForLeaderAsync();
        var follower = servers.RunningServerIds.Single(id => id != leader);
        await WriteConnectCommandAsync(servers, client, follower);
        return (leader, follower);
    }

    private static Task WriteConnectCommandAsync(RaftClusterHarness servers, TestChildProcess client, int id) =>
        client.WriteInputLineAsync($"connect {servers.GetServerAddress(id).Replace(':', ' ')}");

    /// <summary>Sends a line to the interactive client, and returns its output without the prompts.</summary>
    private static async Task<string> SendCommandAndReadResponseAsync(TestChildProcess client, string line)
    {
        await client.WriteInputLineAsync(line);
        return await ReadResponseAsync(client);
    }

    private static async Task<string> ReadResponseAsync(TestChildProcess client) =>
        (await client.WaitForNextOutputLineAsync(_ => true)).TrimStart('>', ' ');
}
