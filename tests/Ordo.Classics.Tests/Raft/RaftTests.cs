namespace Ordo.Classics.Tests.Raft;

/// <summary>
/// Checks the lab's requirements with real processes, using Python clients that share no code with Ordo.
/// </summary>
[Tier(TestTier.Integration)]
public sealed class RaftTests
{
    [Fact]
    public async Task A_leader_is_elected_and_each_server_tells_its_way_in_the_published_lines()
    {
        await using var servers = new RaftServers(3);
        var (leader, term) = await servers.LeaderAsync();
        Assert.Equal(
            [$"The server starts at {servers.AddressOf(leader)}", "I am a follower. Term: 0"],
            servers[leader].Output.Take(2)
        );
        Assert.Contains(
            $"The leader is dead\nI am a candidate. Term: {term}\nVoted for node {leader}\nVotes received\nI am a leader. Term: {term}",
            servers.LinesOf(leader),
            StringComparison.Ordinal
        );

        bool HasVoted(int id) =>
            servers
                .LinesOf(id)
                .Contains($"Voted for node {leader}\nI am a follower. Term: {term}", StringComparison.Ordinal);
        await Until.TrueAsync("a server has printed its vote", () => servers.Running.Any(HasVoted));
        var voter = servers.Running.First(HasVoted);
        Assert.Equal(0, await servers[voter].InterruptAsync());
        Assert.Empty(servers[voter].Errors);
    }

    [Fact]
    public async Task The_published_session_goes_as_published()
    {
        await using var servers = new RaftServers(3);
        await servers.KillAsync(((await servers.LeaderAsync()).Id + 1) % 3); // C
        await using var client = RunningProgram.Ordo(servers.Folder, "classic", "raft", "client");
        await client.NextAsync(line => line == "The client starts");

        // With two servers and the published timeout of 150 to 300 ms, one late heartbeat causes an election. Each step
        // that needs a stable leader is therefore repeated until no election has interrupted it.
        var (a, b) = (0, 0);
        await Until.TrueAsync("the follower names the leader", async () =>
        {
            (a, b) = await ConnectToFollowerAsync(servers, client);
            return await AskAsync(client, "getleader") == $"{a} {servers.AddressOf(a)}";
        });
        Assert.Equal("None", await AskAsync(client, "getval key1"));
        await Until.TrueAsync("B has the value", async () =>
        {
            await client.TypeAsync("setval key1 100"); // This prints nothing if it succeeds, and "False" otherwise.
            var line = await AskAsync(client, "getval key1");
            var value = line == "False" ? await ReadAsync(client) : line;
            return value == "100";
        });

        await Until.TrueAsync("A is the leader, has the value, and is alone", async () =>
        {
            (a, b) = await ConnectToFollowerAsync(servers, client);
            await servers.KillAsync(b);
            await ConnectAsync(servers, client, a);
            if (
                await AskAsync(client, "getleader") == $"{a} {servers.AddressOf(a)}"
                && await AskAsync(client, "getval key1") == "100"
            )
            {
                return true;
            }

            servers.Start(b);
            return false;
        });
        Assert.Equal("False", await AskAsync(client, "setval key1 200"));
        Assert.Equal("100", await AskAsync(client, "getval key1"));
        Assert.Equal("False", await AskAsync(client, "setval key2 300"));
        Assert.Equal("None", await AskAsync(client, "getval key2"));

        servers.Start(b);
        foreach (var id in (int[])[a, b])
        {
            await ConnectAsync(servers, client, id);
            await Until.TrueAsync("what was not committed is", async () =>
                await AskAsync(client, "getval key1") == "200" && await AskAsync(client, "getval key2") == "300"
            );
        }

        Assert.Equal("The client ends", await AskAsync(client, "quit"));
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task A_killed_leader_is_replaced()
    {
        await using var servers = new RaftServers(3);
        var (first, term) = await servers.LeaderAsync();
        await servers.KillAsync(first);
        Assert.True((await servers.LeaderAsync()).Term > term);
    }

    [Fact]
    public async Task A_suspended_leader_is_replaced_and_follows_afterwards()
    {
        await using var servers = new RaftServers(3);
        var (first, term) = await servers.LeaderAsync();
        Assert.Equal("{}", await servers.CallAsync(first, "RaftService/Suspend", new { period = 10 }));
        Assert.Equal(
            """{"error": "UNAVAILABLE", "text": "The server is currently suspended. Try again later."}""",
            await servers.CallAsync(first, "RaftService/GetLeader")
        );
        await servers[first].LineAsync(line => line == "Sleeping for 10 seconds");
        Assert.Equal(["Command from client: suspend 10", "Sleeping for 10 seconds"], servers[first].Output.TakeLast(2));

        await Until.TrueAsync("another one leads", () =>
            servers.Running.Any(id => id != first && servers.StateOf(id) is ("leader", var later) && later > term)
        );
        await servers.LeaderAsync(); // Of all three, in one term.
    }

    [Fact]
    public async Task A_minority_never_elects()
    {
        await using var servers = new RaftServers(3, started: 1);
        await servers[0].LineAsync(line => line == "I am a candidate. Term: 5");
        Assert.DoesNotContain(servers[0].Output, line => line.StartsWith("I am a leader", StringComparison.Ordinal));
        Assert.Equal("""{"id": -1, "address": ""}""", await servers.CallAsync(0, "RaftService/GetLeader"));
        Assert.Equal(
            """{"success": false}""",
            await servers.CallAsync(0, "RaftService/SetVal", new { key = "a", value = "b" })
        );
        await servers[0].LineAsync(line => line == "None");
        Assert.Contains("Command from client: getleader\nNone", servers.LinesOf(0), StringComparison.Ordinal);
        string[] aRound =
        [
            "Votes received",
            "I am a follower. Term: 1",
            "The leader is dead",
            "I am a candidate. Term: 2",
            "Voted for node 0",
            "Votes received",
        ];
        Assert.Equal(aRound, servers[0].Output.SkipWhile(line => line != aRound[0]).Take(aRound.Length));
    }

    [Fact]
    public async Task Clients_of_both_classmates_are_served()
    {
        await using var servers = new RaftServers(1);
        await servers[0].LineAsync(line => line == "I am a leader. Term: 1");
        Assert.Equal("""{"term": 1, "id": 0}""", await servers.CallAsync(0, "ClientService/Connect"));
        Assert.Equal(
            $$"""{"id": 0, "address": "{{servers.AddressOf(0)}}"}""",
            await servers.CallAsync(0, "ClientService/GetLeader")
        );
        Assert.Equal(
            $$$"""{"leader": {"leader_id": 0, "leader_address": "{{{servers.AddressOf(0)}}}"}}""",
            await servers.CallAsync(0, "Raft/get_leader")
        );

        Assert.Equal(
            """{"success": true}""",
            await servers.CallAsync(0, "ClientService/SetVal", new { key = "key1", value = "ünö" })
        );
        Assert.Equal(
            """{"success": true, "value": "\u00fcn\u00f6"}""",
            await servers.CallAsync(0, "Raft/getval", new { key = "key1" })
        );
        Assert.Equal(
            """{"success": true}""",
            await servers.CallAsync(0, "Raft/setval", new { key = "key1", value = "2" })
        );
        Assert.Equal(
            """{"success": true, "value": "2"}""",
            await servers.CallAsync(0, "ClientService/GetVal", new { key = "key1" })
        );
        Assert.Equal(
            """{"success": false, "value": "None"}""",
            await servers.CallAsync(0, "ClientService/GetVal", new { key = "key2" })
        );

        Assert.Equal("{}", await servers.CallAsync(0, "Raft/suspend", new { period = 0.25 }));
        await Until.TrueAsync("it goes on", async () =>
            await servers.CallAsync(0, "ClientService/Suspend", new { value = 0 }) == "{}"
        );
        await servers[0].LineAsync(line => line == "Sleeping for 0 seconds");
        Assert.Equal(
            ["Sleeping for 0.25 seconds", "Command from client: suspend 0", "Sleeping for 0 seconds"],
            servers[0].Output.TakeLast(3)
        );
    }

    [Fact]
    public async Task A_server_of_others_votes_for_ours_follows_and_leads()
    {
        await using var servers = new RaftServers(3, started: 1);
        await using var other = await servers.StartForeignAsync(1);
        await other.LineAsync(line => line == "follows 0");
        Assert.Contains("voted for 0", other.Output);
        Assert.Equal(
            $$"""{"id": 0, "address": "{{servers.AddressOf(0)}}"}""",
            await servers.CallAsync(0, "RaftService/GetLeader")
        );

        // If the server's election timeout expires between the two calls, it rejects the second. Try a later term then.
        var term = 0;
        await Until.TrueAsync("the server votes for server 2 and follows it", async () =>
        {
            term = Math.Max(term, servers.StateOf(0).Term) + 100;
            var accepted = $$"""{"term": {{term}}, "result": true}""";
            var vote = await servers.CallAsync(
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
            return await servers.CallAsync(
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
        await Until.TrueAsync("the server has printed its vote", () =>
            servers.LinesOf(0).Contains($"Voted for node 2\nI am a follower. Term: {term}", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_second_leader_of_a_term_is_refused_and_disturbs_nobody()
    {
        await using var servers = new RaftServers(3, started: 1);
        await servers[0].LineAsync(line => line.StartsWith("I am a follower", StringComparison.Ordinal));
        Assert.Equal(
            """{"term": 1000, "result": true}""",
            await servers.CallAsync(0, "RaftService/AppendEntries", new { term = 1000, id = 1 })
        );
        Assert.Contains(
            "\"result\": false",
            await servers.CallAsync(0, "RaftService/AppendEntries", new { term = 1000, id = 2 }),
            StringComparison.Ordinal
        );
        Assert.Empty(servers[0].Errors);
    }

    [Fact]
    public async Task Five_servers_keep_every_committed_value_while_some_are_suspended()
    {
        const int Writes = 60;
        var random = new Random(TestSeed.Get());
        await using var servers = new RaftServers(5);
        await servers.LeaderAsync();
        for (var write = 0; write < Writes; write++)
        {
            if (random.Next(4) == 0)
            {
                await servers.CallAsync(random.Next(5), "RaftService/Suspend", new { period = random.NextSingle() });
            }

            await Until.TrueAsync($"{write} is committed", async () =>
                await servers.CallAsync(
                    random.Next(5),
                    "RaftService/SetVal",
                    new { key = $"{write}", value = $"{write}" }
                ) == """{"success": true}"""
            );
        }

        for (var write = 0; write < Writes; write++)
        {
            foreach (var id in servers.Running)
            {
                await Until.TrueAsync($"{id} has {write}", async () =>
                    await servers.CallAsync(id, "RaftService/GetVal", new { key = $"{write}" })
                    == $$"""{"success": true, "value": "{{write}}"}"""
                );
            }
        }
    }

    [Theory]
    [InlineData(1, "config.conf has no server 7", "7")]
    [InlineData(1, "missing.conf", "0", "--config", "missing.conf")]
    [InlineData(2, "'first'", "first")]
    public async Task A_wrong_call_is_one_line_that_says_what_is_wrong(
        int exitCode,
        string words,
        params string[] arguments
    )
    {
        await using var servers = new RaftServers(1, started: 0);
        (await RunningProgram.RunOrdoAsync(servers.Folder, ["classic", "raft", .. arguments])).SaysOnly(
            exitCode,
            words
        );
    }

    [Fact]
    public async Task The_client_outlives_wrong_lines_and_servers_that_are_not_there()
    {
        await using var servers = new RaftServers(1, started: 0);
        var client = await RunningProgram.RunAsync(
            servers.Folder,
            Repository.Ordo,
            ["classic", "raft", "client"],
            input: $"getleader\n\nconnect here\nconnect {servers.AddressOf(0)}\ngetval a\nput\nquit\ngetleader\n"
        );
        string[] expected =
        [
            "The client starts",
            "> Specify the target address: connect <address> <port>",
            "> > Specify the target address: connect <address> <port>",
            $"> > The server {servers.AddressOf(0)} is unavailable",
            "> Commands: connect <address> <port>, getleader, suspend <seconds>, setval <key> <value>, getval <key>, quit.",
            "> The client ends",
        ];
        Assert.Equal(expected, client.Succeeded());
    }

    private static async Task<(int Leader, int Follower)> ConnectToFollowerAsync(
        RaftServers servers,
        RunningProgram client
    )
    {
        var (leader, _) = await servers.LeaderAsync();
        var follower = servers.Running.Single(id => id != leader);
        await ConnectAsync(servers, client, follower);
        return (leader, follower);
    }

    private static Task ConnectAsync(RaftServers servers, RunningProgram client, int id) =>
        client.TypeAsync($"connect {servers.AddressOf(id).Replace(':', ' ')}");

    /// <summary>Types a line into our client, and gives what it prints behind its prompts.</summary>
    private static async Task<string> AskAsync(RunningProgram client, string line)
    {
        await client.TypeAsync(line);
        return await ReadAsync(client);
    }

    private static async Task<string> ReadAsync(RunningProgram client) =>
        (await client.NextAsync(_ => true)).TrimStart('>', ' ');
}
