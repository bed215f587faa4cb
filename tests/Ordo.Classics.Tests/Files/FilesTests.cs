using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Ordo.Classics.Files;

namespace Ordo.Classics.Tests.Files;

/// <summary>Real server processes, with a client and a peer that share no code with them.</summary>
[Tier(TestTier.Integration)]
public sealed class FilesTests : IAsyncDisposable
{
    private const string LeaderLine = "FOLLOWER: New leader is ";

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.Range(9);
    private readonly RunningProgram?[] _servers = new RunningProgram?[3];
    private readonly List<RunningProgram> _launched = [];

    public FilesTests() =>
        File.WriteAllLines(
            _folder["servers.config"],
            Enumerable
                .Range(0, 3)
                .Select(server => $"{server} 127.0.0.1 {ServerPort(server)} {LeaderPort(server)} {ClientPort(server)}")
        );

    [Fact]
    public async Task The_published_script_is_answered_word_for_word_by_any_server()
    {
        await StartAsync(0, 1, 2);
        foreach (var server in Enumerable.Range(0, 3))
        {
            Assert.Equal(
                [
                    @"""    SERVER: CREATED FILE 'file.txt'\n""",
                    @"""    SERVER: WROTE 'Lorem ipsum dolor sit amet' TO FILE 'file.txt'\n""",
                    @"""    SERVER: WROTE 'consectetur adipiscing elit' TO FILE 'file.txt'\n""",
                    @"""SERVER: READING FILE 'file.txt':\nLorem ipsum dolor sit amet\nconsectetur adipiscing elit\n""",
                    @"""    SERVER: ERROR: FILE 'file.txt' ALREADY EXISTS\n""",
                    @"""    SERVER: DELETED FILE 'file.txt'\n""",
                    @"""    SERVER: ERROR: FILE 'file.txt' DOESN'T EXIST\n""",
                    @"""    SERVER: ERROR: FILE 'file.txt' DOESN'T EXIST\n""",
                    @"""SERVER: ERROR: FILE 'file.txt' NOT IN FILESYSTEM AT THIS TIME""",
                ],
                await SendAsync(
                    server,
                    "create file.txt",
                    "append file.txt Lorem ipsum  dolor sit amet",
                    "append file.txt consectetur adipiscing elit",
                    "read file.txt",
                    "create file.txt",
                    "delete file.txt",
                    "delete file.txt",
                    "append file.txt more",
                    "read file.txt"
                )
            );
        }
    }

    [Fact]
    public async Task The_survivors_continue_after_the_leader_is_killed_and_it_catches_up_when_it_returns()
    {
        await StartAsync(0, 1, 2);
        await SendAsync(0, "create a", "append a one");
        var leader = _servers[0]!.Output.Last(IsLeaderLine)[^1] - '0';
        int[] survivors = [(leader + 1) % 3, (leader + 2) % 3];

        await _servers[leader]!.KillAsync();
        await CreateAsync(survivors[0], "b");
        await HistoriesAreEqualAsync(survivors);

        // The server is given its own history file, which is out of date and ends in the middle of a line.
        File.AppendAllText(_folder[$"server_{leader}.history"], "append a tw");
        Launch(leader, $"server_{leader}.history");
        await _servers[leader]!.LineAsync(line => line.Contains("history file is not used", StringComparison.Ordinal));
        await _servers[leader]!.LineAsync(IsLeaderLine);
        await HistoriesAreEqualAsync(0, 1, 2);
        Assert.Equal(
            [@"""SERVER: READING FILE 'a':\none\n""", @"""SERVER: READING FILE 'b':\n"""],
            await SendAsync(leader, "read a", "read b")
        );
        Assert.Matches(@"^create a \d+ \d+\nappend a one \d+ \d+\ncreate b \d+ \d+\n", HistoryOf(leader));
    }

    [Fact]
    public async Task The_leader_can_be_killed_wiped_and_restarted_with_the_printed_command()
    {
        Directory.CreateDirectory(_folder["ordo-data/files"]);
        File.Copy(_folder["servers.config"], _folder["ordo-data/files/servers.config"]);
        await using var servers = RunningProgram.Ordo(_folder.Path, ["classic", "files"]);
        await servers.LineAsync(line => line.StartsWith($"0 | {LeaderLine}", StringComparison.Ordinal));
        await CreateAsync(0, "before");
        await Until.TrueAsync("all servers have written the change", () =>
            Enumerable
                .Range(0, 3)
                .All(server => File.Exists(_folder[$"server_{server}.history"]) && HistoryOf(server) != "")
        );

        var leader = servers.Output.Last(line => line.Contains(LeaderLine, StringComparison.Ordinal))[^1] - '0';
        Signals.KillProcess(
            Signals
                .DescendantsOf(servers.Id)
                .Single(child =>
                    Signals.CommandOf(child).Contains($"classic files {leader} ", StringComparison.Ordinal)
                )
        );
        const string Hint = "this starts it again: ";
        var message = await servers.ErrorAsync(line => line.Contains(Hint, StringComparison.Ordinal));
        var command = message.Split(Hint)[1];
        Assert.EndsWith($"classic files {leader} ordo-data/files/servers.config --data ordo-data/files", command);
        await CreateAsync((leader + 1) % 3, "after");
        DeleteDataDirectories(leader);

        await using var restarted = RunningProgram.Shell(_folder.Path, $"exec {command}");
        await restarted.LineAsync(line => line.StartsWith("SERVER: Saved the previous", StringComparison.Ordinal));
        await restarted.LineAsync(IsLeaderLine);
        Assert.Contains("READING", await SendDirectlyAsync(leader, "read before"));
        Assert.Contains("READING", await SendDirectlyAsync(leader, "read after"));
        Assert.Equal(0, await servers.StopAsync());
    }

    [Fact]
    public async Task A_frozen_leader_is_replaced_and_follows_when_it_resumes()
    {
        await StartAsync(0, 1, 2);
        var leader = _servers[0]!.Output.Last(IsLeaderLine)[^1] - '0';

        Signals.StopProcess(_servers[leader]!.Id);
        try
        {
            await CreateAsync((leader + 1) % 3, "a");
        }
        finally
        {
            Signals.ContinueProcess(_servers[leader]!.Id);
        }

        await CreateAsync(leader, "b");
        await HistoriesAreEqualAsync(0, 1, 2);
    }

    [Fact]
    public async Task All_servers_can_be_killed_and_one_can_return_empty()
    {
        await StartAsync(0, 1, 2);
        await SendAsync(0, "create a", "append a one");
        await HistoriesAreEqualAsync(0, 1, 2);
        await Task.WhenAll(_servers.Select(server => server!.KillAsync()));
        DeleteDataDirectories(2);

        await StartAsync(0);
        Assert.Equal(
            [@"""SERVER: READING FILE 'a':\none\n""", @"""    SERVER: ERROR: NO QUORUM, 'create b' NOT COMMITTED\n"""],
            await SendAsync(0, "read a", "create b")
        );

        await StartAsync(1, 2);
        Assert.Equal([@"""SERVER: READING FILE 'a':\none\n"""], await SendAsync(2, "read a"));
        Assert.Equal(HistoryOf(0), File.ReadAllText(_folder["server_2.history.old1"]));
    }

    [Fact]
    public async Task A_server_that_missed_a_new_cluster_keeps_its_files_and_they_can_be_restored()
    {
        await StartAsync(0, 1, 2);
        await CreateAsync(2, "old");
        await Task.WhenAll(_servers.Select(server => server!.KillAsync()));
        DeleteDataDirectories(0, 1);
        await StartAsync(0, 1);
        await CreateAsync(0, "new");
        await CreateAsync(0, "newer");

        Launch(2);
        await _servers[2]!.LineAsync(line => line.Contains("belongs to another cluster", StringComparison.Ordinal));
        Assert.Contains("READING", await SendDirectlyAsync(2, "read old"));

        // These are the steps that the message gives.
        File.Copy(_folder["server_2.history"], _folder["chosen.history"]);
        await Task.WhenAll(_servers.Select(server => server!.KillAsync()));
        DeleteDataDirectories(0, 1, 2);
        Array.ForEach([0, 1, 2], server => Launch(server, "chosen.history"));
        await _servers[0]!.LineAsync(IsLeaderLine);
        Assert.Contains("READING", await SendDirectlyAsync(0, "read old"));
    }

    [Fact]
    public async Task A_history_of_30_megabytes_is_imported_and_replayed_atomically()
    {
        var text = new string('€', 500);
        List<string> commands = ["create marker", "create large"];
        commands.AddRange(Enumerable.Repeat($"append large {text}", 20_000));
        commands.Add("append marker complete");
        File.WriteAllLines(_folder["old.history"], commands.Select((command, counter) => $"{command} 0 {counter}"));
        Launch(0, "old.history");
        await _servers[0]!.LineAsync(line => line.StartsWith("SERVER: Loaded 20003", StringComparison.Ordinal));
        await StartAsync(1);

        Launch(2);
        await _servers[2]!.LineAsync(IsListeningLine);
        var response = "";
        await Until.TrueAsync("server 2 has the marker", async () =>
        {
            response = await SendDirectlyAsync(2, "read marker");
            return !response.Contains("NOT IN FILESYSTEM", StringComparison.Ordinal);
        });

        Assert.Equal("SERVER: READING FILE 'marker':\ncomplete\n", response);
        var contents = string.Concat(Enumerable.Repeat($"{text}\n", 20_000));
        Assert.Equal($"SERVER: READING FILE 'large':\n{contents}", await SendDirectlyAsync(2, "read large"));
        await CreateAsync(2, "new");
        Assert.StartsWith(File.ReadAllText(_folder["old.history"]) + "create new ", HistoryOf(2));
    }

    [Fact]
    public async Task A_foreign_follower_receives_the_election_and_the_broadcast_on_their_ports()
    {
        await using var peer = await StartPeerAsync("follower", number: 0, other: 2);
        await StartAsync(2);
        await _servers[2]!.LineAsync(line => line == "I AM THE LEADER");

        // The third server is down, so the change needs the acknowledgment of the peer.
        await CreateAsync(2, "a");

        await ReceivedAsync(
            peer,
            @"own server port: election\|2\|0\|0",
            @"own server port: higher_id\|2\|\d+\|\d+",
            @"own server port: coordinator\|2\|0\|0\|0\|\d+",
            @"other leader port: leader_info\|77",
            @"other leader port: new_epoch\|1",
            @"other leader port: new_leader\|\d+\|0",
            @"other leader port: transaction_proposal\|create a\|\d+\|0\|2\|\d+",
            @"other leader port: transaction_commit\|create a\|\d+\|0\|(2|-1)\|\d+"
        );
    }

    [Fact]
    public async Task A_foreign_leader_receives_the_request_and_its_silence_makes_the_outcome_unknown()
    {
        await using var peer = await StartPeerAsync("leader", number: 2, other: 0);
        await StartAsync(0);
        await _servers[0]!.LineAsync(line => line == $"{LeaderLine}2");

        Assert.Equal(
            [@"""SERVER: READING FILE 'replayed':\n""", @"""    SERVER: ERROR: OUTCOME UNKNOWN, 'create a'\n"""],
            await SendAsync(0, "read replayed", "create a")
        );
        await ReceivedAsync(
            peer,
            @"own leader port: follower_info\|0\|0\|0\|\d+\|0\|0\|0\|55",
            @"own leader port: new_leader_acknowledge",
            @"own leader port: transaction_request\|create a\|\|\|0\|\d+"
        );
    }

    [Fact]
    public async Task Garbage_silence_and_absurd_values_on_any_port_do_not_stop_the_service()
    {
        await StartAsync(0, 1);
        const string huge = "4611686018427387903";
        string[] payloads =
        [
            "",
            new string('\0', 300_000),
            "POST / HTTP/1.1\r\nHost: localhost\r\n\r\n",
            Lines("election|99|0|0"),
            Lines($"election|2|{huge}|{huge}", $"higher_id|2|{huge}|0", $"coordinator|2|{huge}|{huge}|1|1"),
            Lines($"follower_info|2|{huge}|{huge}|1|{huge}|2147483647|0|1"),
            Lines([.. Enumerable.Repeat("election|2|0|0", 5000)]),
        ];
        List<TcpClient> connections = [];
        try
        {
            for (var port = ServerPort(0); port <= ClientPort(1); port++)
            {
                foreach (var payload in payloads)
                {
                    var connection = new TcpClient("127.0.0.1", port);
                    connections.Add(connection);

                    // The send fails if the server has already closed the connection.
                    connection.Client.Send(Encoding.ASCII.GetBytes(payload), SocketFlags.None, out _);
                }
            }

            await CreateAsync(0, "a");
            Assert.Equal(
                [
                    @"""    SERVER: ERROR: INVALID COMMAND 'format c:'\n""",
                    @"""    SERVER: ERROR: INVALID COMMAND ''\n""",
                ],
                await SendAsync(0, "format c:", $"append a {new string('x', 100_000)}")
            );
            await StartAsync(2);
            await CreateAsync(2, "b");
            Assert.All(_servers, server => Assert.Empty(server!.Errors));
        }
        finally
        {
            connections.ForEach(connection => connection.Dispose());
        }

        static string Lines(params string[] messages) =>
            string.Concat(messages.Select(message => Base64Message.Encode(message.Split('|')) + '\n'));
    }

    [Fact]
    public async Task A_data_directory_of_another_version_or_configuration_is_rejected()
    {
        await StartAsync(0);
        Assert.Contains("is in use by another process", await FailToStartAsync(0));
        Assert.Equal(0, await _servers[0]!.StopAsync());

        File.AppendAllLines(_folder["servers.config"], ["3 127.0.0.1 1 2 3"]);
        Assert.Contains("belongs to files server 0 of the servers 0, 1, 2, but", await FailToStartAsync(0));

        Directory.CreateDirectory(_folder["ordo-data/files/server-1"]);
        File.WriteAllText(_folder["ordo-data/files/server-1/member"], "");
        Assert.Contains("topic-based version", await FailToStartAsync(1));
    }

    [Fact]
    public async Task The_sample_session_of_the_documentation_prints_what_it_shows()
    {
        const string page = "systems/Ordo.Classics/docs/FILES.md";
        Directory.CreateDirectory(_folder["ordo-data/files"]);
        File.Copy(_folder["servers.config"], _folder["ordo-data/files/servers.config"]);
        var commands = Guide.Commands(page);
        await using var servers = RunningProgram.Shell(_folder.Path, $"exec {commands.Single(c => c.IsServer).Line}");
        await servers.LineAsync(line => line.StartsWith($"0 | {LeaderLine}", StringComparison.Ordinal));

        var script = string.Join('\n', commands.Where(command => !command.IsServer).Select(command => command.Line));
        await using var client = RunningProgram.Shell(
            _folder.Path,
            script.Replace("localhost 2002", $"localhost {ClientPort(0)}", StringComparison.Ordinal)
        );
        var output = string.Join('\n', (await client.FinishedAsync()).Succeeded());

        Assert.Contains(
            $"```text\n{output.Replace($"port={ClientPort(0)}", "port=2002", StringComparison.Ordinal)}\n```",
            File.ReadAllText(Repository.PathOf(page))
        );
        Assert.Equal(0, await servers.StopAsync());
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task The_interactive_client_prints_as_published()
    {
        await StartAsync(0, 1);
        var client = await RunningProgram.RunAsync(
            _folder.Path,
            Repository.Ordo,
            ["classic", "files", "client", "127.0.0.1", $"{ClientPort(0)}"],
            input: "create a\n\nread\nsleep 0.01\nexit\nread a\n"
        );
        Assert.Equal(
            [
                $"Connecting to: host=127.0.0.1 and port={ClientPort(0)}",
                "Input: CLIENT: Read 'create a' from command line",
                "CLIENT: SERVER RESPONSE:",
                "    SERVER: CREATED FILE 'a'",
                "",
                "Input: CLIENT: Read '' from command line",
                "Input: CLIENT: Read 'read' from command line",
                "CLIENT: ERROR: INVALID COMMAND 'read'",
                "Input: CLIENT: Read 'sleep 0.01' from command line",
                "CLIENT: SLEEPING FOR 0.0 seconds",
                "Input: CLIENT: Read 'exit' from command line",
                "CLIENT: EXITING",
            ],
            client.Succeeded()
        );
        Assert.Contains("The commands are: create FILE", Assert.Single(client.Errors));
    }

    [Fact]
    public async Task A_client_on_a_port_for_servers_is_directed_to_the_client_port()
    {
        await StartAsync(0);
        foreach (var port in (int[])[ServerPort(0), LeaderPort(0)])
        {
            var client = await RunningProgram.RunAsync(
                _folder.Path,
                Repository.Ordo,
                ["classic", "files", "client", "127.0.0.1", $"{port}"],
                input: "read a\n"
            );
            Assert.Equal(1, client.ExitCode);
            Assert.Contains("Check that it is a client port", Assert.Single(client.Errors));
        }
    }

    [Fact]
    public async Task The_processes_option_of_the_other_systems_is_explained() =>
        (await RunningProgram.RunOrdoAsync(_folder.Path, ["classic", "files", "--processes"])).SaysOnly(
            2,
            "always runs each server in its own process"
        );

    [Theory]
    [InlineData("has no server '7', only 0, 1, 2", "7", "servers.config")]
    [InlineData("no configuration file missing.config. Correct the path, or create", "0", "missing.config")]
    [InlineData("no history file missing.history. Correct the path, or omit", "0", "servers.config", "missing.history")]
    [InlineData("line 1 is 'rubbish'; expected: <command> <epoch> <counter>", "0", "servers.config", "wrong.history")]
    [InlineData("line 2: (1,0) follows (1,1)", "0", "servers.config", "unsorted.history")]
    [InlineData("line 1: (1800000000000,0) is too high", "0", "servers.config", "timestamp.history")]
    [InlineData("needs its number and the file that names all servers", "0")]
    public async Task Invalid_arguments_give_one_error_line(string words, params string[] arguments)
    {
        File.WriteAllText(_folder["timestamp.history"], "create a 1800000000000 0\n");
        File.WriteAllText(_folder["wrong.history"], "rubbish\n");
        File.WriteAllText(_folder["unsorted.history"], "create a 1 1\ncreate b 1 0\n");
        var finished = await RunningProgram.RunOrdoAsync(_folder.Path, ["classic", "files", .. arguments]);
        Assert.Equal(1, finished.ExitCode);
        Assert.Contains(words, Assert.Single(finished.Errors), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_launched.Select(server => server.DisposeAsync().AsTask()));
        _folder.Dispose();
    }

    private static bool IsLeaderLine(string line) => line.StartsWith(LeaderLine, StringComparison.Ordinal);

    private static bool IsListeningLine(string line) =>
        line.StartsWith("CLIENT_LISTENER: LISTENING", StringComparison.Ordinal);

    private static async Task ReceivedAsync(RunningProgram peer, params string[] patterns)
    {
        foreach (var pattern in patterns)
        {
            await peer.LineAsync(line => Regex.IsMatch(line, $"^{pattern}$"), pattern);
        }
    }

    private int ServerPort(int server) => _port + (3 * server);

    private int LeaderPort(int server) => ServerPort(server) + 1;

    private int ClientPort(int server) => ServerPort(server) + 2;

    private string HistoryOf(int server) => File.ReadAllText(_folder[$"server_{server}.history"]);

    private void DeleteDataDirectories(params int[] servers)
    {
        foreach (var server in servers)
        {
            Directory.Delete(_folder[$"ordo-data/files/server-{server}"], recursive: true);
        }
    }

    private void Launch(int server, params string[] historyFile)
    {
        var program = RunningProgram.Ordo(
            _folder.Path,
            ["classic", "files", $"{server}", "servers.config", .. historyFile]
        );
        _servers[server] = program;
        _launched.Add(program);
    }

    /// <summary>Starts servers. If a quorum is running then, it also waits until they have a leader.</summary>
    private async Task StartAsync(params int[] servers)
    {
        foreach (var server in servers)
        {
            Launch(server);
        }

        var hasQuorum = _servers.Count(server => server is { Exited.IsCompleted: false }) > 1;
        foreach (var server in servers)
        {
            await _servers[server]!.LineAsync(hasQuorum ? IsLeaderLine : IsListeningLine);
        }
    }

    private async Task<string> FailToStartAsync(int server)
    {
        var finished = await RunningProgram.RunOrdoAsync(
            _folder.Path,
            ["classic", "files", $"{server}", "servers.config"]
        );
        Assert.Equal(1, finished.ExitCode);
        return Assert.Single(finished.Errors);
    }

    private async Task<RunningProgram> StartPeerAsync(string role, int number, int other)
    {
        int[] numbers = [number, ServerPort(number), LeaderPort(number), ServerPort(other), LeaderPort(other)];
        var peer = Python.Start("Files/files_peer.py", [], [role, .. numbers.Select(value => $"{value}")]);
        await peer.LineAsync(line => line == "listening");
        return peer;
    }

    /// <summary>Sends commands with the Python client, and returns the responses as Python string literals.</summary>
    private async Task<IReadOnlyList<string>> SendAsync(int server, params string[] commands)
    {
        await using var client = Python.Start("Files/files_client.py", []);
        await client.TypeAllAsync(string.Concat(commands.Select(command => $"{ClientPort(server)} {command}\n")));
        Assert.Equal(0, await client.ExitAsync());
        return client.Output;
    }

    /// <summary>Unlike the Python client, this reads a response of any length.</summary>
    private async Task<string> SendDirectlyAsync(int server, string command)
    {
        using var client = new TcpClient("127.0.0.1", ClientPort(server));
        using var reader = new StreamReader(client.GetStream());
        client.Client.Send(Encoding.ASCII.GetBytes(Base64Message.Encode(command)));
        client.Client.Shutdown(SocketShutdown.Send);
        var response = await reader.ReadToEndAsync(TestContext.Current.CancellationToken);
        return Encoding.UTF8.GetString(Convert.FromBase64String(response));
    }

    /// <summary>Repeats the command until the file exists, because an election may outlast a command.</summary>
    private Task CreateAsync(int server, string file) =>
        Until.TrueAsync($"server {server} creates {file}", async () =>
            (await SendDirectlyAsync(server, $"create {file}")).Contains($"FILE '{file}'", StringComparison.Ordinal)
        );

    private Task HistoriesAreEqualAsync(params int[] servers) =>
        Until.TrueAsync("the history files are equal", () => servers.Select(HistoryOf).Distinct().Count() == 1);
}
