using System.Net.Sockets;
using System.Text;
using Ordo.Systems.FileSystem;

namespace Ordo.Systems.Tests.FileSystem;

/// <summary>Tests real file server processes against a client that shares no code with the server.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class FileServerProcessTests : IAsyncDisposable
{
    private const string NewLeaderLinePrefix = "FOLLOWER: New leader is ";

    private readonly TemporaryFolder _tempFolder = new();
    private readonly int _basePort = TestPortAllocator.AllocateTcpRange(9);
    private readonly TestChildProcess?[] _serverProcesses = new TestChildProcess?[3];
    private readonly List<TestChildProcess> _launchedProcesses = [];

    public FileServerProcessTests() =>
        File.WriteAllLines(
            _tempFolder["servers.config"],
            Enumerable
                .Range(0, 3)
                .Select(server =>
                    $"{server} 127.0.0.1 {GetElectionPort(server)} {GetLeaderPort(server)} {GetClientPort(server)}"
                )
        );

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Every_server_returns_the_published_responses_to_the_published_script()
    {
        await StartServersAndWaitUntilReadyAsync(0, 1, 2);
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
                await SendCommandsWithPythonClientAsync(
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
    [Tier(TestTier.Integration)]
    public async Task Cluster_survives_a_killed_leader_which_catches_up_after_its_restart()
    {
        await StartServersAndWaitUntilReadyAsync(0, 1, 2);
        await SendCommandsWithPythonClientAsync(0, "create a", "append a one");
        var leader = _serverProcesses[0]!.OutputLines.Last(IsNewLeaderLine)[^1] - '0';
        int[] survivors = [(leader + 1) % 3, (leader + 2) % 3];

        await _serverProcesses[leader]!.KillAndWaitAsync();
        await CreateFileOnServerWithRetryAsync(survivors[0], "b");
        await WaitForEqualHistoryFilesAsync(survivors);

        // Restart the old leader with its history file as an argument. The file is out of date and ends in the middle
        // of a line. The server must ignore it.
        File.AppendAllText(GetHistoryPath(leader), "append a tw");
        StartServerWithoutWaiting(leader, GetHistoryPath(leader));
        await _serverProcesses[leader]!.WaitForOutputLineAsync(line =>
            line.Contains("history file is not used", StringComparison.Ordinal)
        );
        await _serverProcesses[leader]!.WaitForOutputLineAsync(IsNewLeaderLine);
        await WaitForEqualHistoryFilesAsync(0, 1, 2);
        Assert.Equal(
            [@"""SERVER: READING FILE 'a':\none\n""", @"""SERVER: READING FILE 'b':\n"""],
            await SendCommandsWithPythonClientAsync(leader, "read a", "read b")
        );
        Assert.Matches(@"^create a \d+ \d+\nappend a one \d+ \d+\ncreate b \d+ \d+\n", ReadHistoryFile(leader));
    }

    [Fact]
    public async Task Killed_and_wiped_leader_restarts_with_the_printed_command()
    {
        Directory.CreateDirectory(_tempFolder["ordo-data/files"]);
        File.Copy(_tempFolder["servers.config"], _tempFolder["ordo-data/files/servers.config"]);
        await using var servers = SystemsProcess.Start(_tempFolder.Path, ["files", "up"]);
        await servers.WaitForOutputLineAsync(line =>
            line.StartsWith($"0 | {NewLeaderLinePrefix}", StringComparison.Ordinal)
        );
        await CreateFileOnServerWithRetryAsync(0, "before");
        await Eventually.TrueAsync("all servers have written the change", () =>
            Enumerable.Range(0, 3).All(server => File.Exists(GetHistoryPath(server)) && ReadHistoryFile(server) != "")
        );

        var leader =
            servers.OutputLines.Last(line => line.Contains(NewLeaderLinePrefix, StringComparison.Ordinal))[^1] - '0';
        UnixProcess.Kill(
            UnixProcess
                .GetDescendantProcessIds(servers.ProcessId)
                .Single(child =>
                    UnixProcess.GetCommandLine(child).Contains($"files server {leader} ", StringComparison.Ordinal)
                )
        );
        const string RestartHint = "To restart it, run: ";
        var message = await servers.WaitForErrorLineAsync(line => line.Contains(RestartHint, StringComparison.Ordinal));
        var command = message.Split(RestartHint)[1];
        Assert.EndsWith($"files server {leader} ordo-data/files/servers.config --data ordo-data/files", command);
        await CreateFileOnServerWithRetryAsync((leader + 1) % 3, "after");
        DeleteDataDirectories(leader);

        await using var restarted = SystemsProcess.StartShellCommand(_tempFolder.Path, $"exec {command}");
        await restarted.WaitForOutputLineAsync(line =>
            line.StartsWith("SERVER: Saved the previous", StringComparison.Ordinal)
        );
        await restarted.WaitForOutputLineAsync(IsNewLeaderLine);
        Assert.Contains("READING", await SendCommandOverTcpAsync(leader, "read before"));
        Assert.Contains("READING", await SendCommandOverTcpAsync(leader, "read after"));
        Assert.Equal(0, await servers.TerminateAndWaitAsync());
    }

    [Fact]
    public async Task Suspended_leader_is_replaced_and_rejoins_as_a_follower()
    {
        await StartServersAndWaitUntilReadyAsync(0, 1, 2);
        var leader = _serverProcesses[0]!.OutputLines.Last(IsNewLeaderLine)[^1] - '0';

        UnixProcess.Suspend(_serverProcesses[leader]!.ProcessId);
        try
        {
            await CreateFileOnServerWithRetryAsync((leader + 1) % 3, "a");
        }
        finally
        {
            UnixProcess.Resume(_serverProcesses[leader]!.ProcessId);
        }

        await CreateFileOnServerWithRetryAsync(leader, "b");
        await WaitForEqualHistoryFilesAsync(0, 1, 2);
    }

    [Fact]
    public async Task Cluster_recovers_after_all_servers_are_killed_and_one_is_wiped()
    {
        await StartServersAndWaitUntilReadyAsync(0, 1, 2);
        await SendCommandsWithPythonClientAsync(0, "create a", "append a one");
        await WaitForEqualHistoryFilesAsync(0, 1, 2);
        await Task.WhenAll(_serverProcesses.Select(server => server!.KillAndWaitAsync()));
        DeleteDataDirectories(2);

        await StartServersAndWaitUntilReadyAsync(0);
        Assert.Equal(
            [@"""SERVER: READING FILE 'a':\none\n""", @"""    SERVER: ERROR: NO QUORUM, 'create b' NOT COMMITTED\n"""],
            await SendCommandsWithPythonClientAsync(0, "read a", "create b")
        );

        await StartServersAndWaitUntilReadyAsync(1, 2);
        Assert.Equal([@"""SERVER: READING FILE 'a':\none\n"""], await SendCommandsWithPythonClientAsync(2, "read a"));
        Assert.Equal(ReadHistoryFile(0), File.ReadAllText($"{GetHistoryPath(2)}.old1"));
    }

    [Fact]
    public async Task Server_that_missed_a_new_bootstrap_keeps_a_restorable_history()
    {
        await StartServersAndWaitUntilReadyAsync(0, 1, 2);
        await CreateFileOnServerWithRetryAsync(2, "old");
        await Task.WhenAll(_serverProcesses.Select(server => server!.KillAndWaitAsync()));
        DeleteDataDirectories(0, 1);
        await StartServersAndWaitUntilReadyAsync(0, 1);
        await CreateFileOnServerWithRetryAsync(0, "new");
        await CreateFileOnServerWithRetryAsync(0, "newer");

        StartServerWithoutWaiting(2);
        await _serverProcesses[2]!.WaitForOutputLineAsync(line =>
            line.Contains("belongs to another cluster", StringComparison.Ordinal)
        );
        Assert.Contains("READING", await SendCommandOverTcpAsync(2, "read old"));

        // Recover as the server's message advises. Choose one history file, delete all data directories, and restart
        // every server from that file.
        File.Copy(GetHistoryPath(2), _tempFolder["chosen.history"]);
        await Task.WhenAll(_serverProcesses.Select(server => server!.KillAndWaitAsync()));
        DeleteDataDirectories(0, 1, 2);
        Array.ForEach([0, 1, 2], server => StartServerWithoutWaiting(server, "chosen.history"));
        await _serverProcesses[0]!.WaitForOutputLineAsync(IsNewLeaderLine);
        Assert.Contains("READING", await SendCommandOverTcpAsync(0, "read old"));
    }

    [Fact]
    public async Task History_of_30_megabytes_is_imported_and_replayed_atomically()
    {
        var text = new string('€', 500);
        List<string> commands = ["create marker", "create large"];
        commands.AddRange(Enumerable.Repeat($"append large {text}", 20_000));
        commands.Add("append marker complete");
        File.WriteAllLines(_tempFolder["old.history"], commands.Select((command, counter) => $"{command} 0 {counter}"));
        StartServerWithoutWaiting(0, "old.history");
        await _serverProcesses[0]!.WaitForOutputLineAsync(line =>
            line.StartsWith("SERVER: Loaded 20003", StringComparison.Ordinal)
        );
        await StartServersAndWaitUntilReadyAsync(1);

        StartServerWithoutWaiting(2);
        await _serverProcesses[2]!.WaitForOutputLineAsync(IsListeningLine);
        var response = "";
        await Eventually.TrueAsync("server 2 has the marker", async () =>
        {
            response = await SendCommandOverTcpAsync(2, "read marker");
            return !response.Contains("NOT SYNCHRONIZED", StringComparison.Ordinal);
        });

        Assert.Equal("SERVER: READING FILE 'marker':\ncomplete\n", response);
        var contents = string.Concat(Enumerable.Repeat($"{text}\n", 20_000));
        Assert.Equal($"SERVER: READING FILE 'large':\n{contents}", await SendCommandOverTcpAsync(2, "read large"));
        await CreateFileOnServerWithRetryAsync(2, "new");
        Assert.StartsWith(File.ReadAllText(_tempFolder["old.history"]) + "create new ", ReadHistoryFile(2));
    }

    [Fact]
    public async Task Original_server_is_rejected_with_an_explanation()
    {
        await StartServersAndWaitUntilReadyAsync(0);
        foreach (var port in (int[])[GetElectionPort(0), GetLeaderPort(0)])
        {
            // An original server sends this message without a terminator, and then waits for the response.
            using var peer = new TcpClient("127.0.0.1", port);
            peer.Client.Send(Encoding.ASCII.GetBytes(Base64StringListCodec.Encode("election", "1", "0", "0")));

            await _serverProcesses[0]!.WaitForOutputLineAsync(line =>
                line.Contains($":{port}, because it did not send Ordo's handshake", StringComparison.Ordinal)
            );
            Assert.Equal(0, peer.Client.Receive(new byte[1], SocketFlags.None, out _));
        }
    }

    [Fact]
    public async Task Malformed_input_and_idle_connections_do_not_stop_the_service()
    {
        await StartServersAndWaitUntilReadyAsync(0, 1);
        string[] payloads = ["", new string('\0', 300_000), "POST / HTTP/1.1\r\nHost: localhost\r\n\r\n"];
        List<TcpClient> connections = [];
        try
        {
            for (var port = GetElectionPort(0); port <= GetClientPort(1); port++)
            {
                foreach (var payload in payloads)
                {
                    var connection = new TcpClient("127.0.0.1", port);
                    connections.Add(connection);

                    // The send fails if the server has already closed the connection. That is acceptable, so the error
                    // code is discarded.
                    connection.Client.Send(Encoding.ASCII.GetBytes(payload), SocketFlags.None, out _);
                }
            }

            await CreateFileOnServerWithRetryAsync(0, "a");
            Assert.Equal(
                [@"""    SERVER: ERROR: INVALID COMMAND 'format c:'\n"""],
                await SendCommandsWithPythonClientAsync(0, "format c:")
            );

            await StartServersAndWaitUntilReadyAsync(2);
            await CreateFileOnServerWithRetryAsync(2, "b");
            Assert.All(_serverProcesses, server => Assert.Empty(server!.ErrorLines));
        }
        finally
        {
            connections.ForEach(connection => connection.Dispose());
        }
    }

    [Fact]
    public async Task Rejects_a_data_directory_in_use_or_of_another_program_or_configuration()
    {
        await StartServersAndWaitUntilReadyAsync(0);
        Assert.Contains("is in use by another process", await RunServerExpectingErrorAsync(0));
        Assert.Equal(0, await _serverProcesses[0]!.TerminateAndWaitAsync());

        File.AppendAllLines(_tempFolder["servers.config"], ["3 127.0.0.1 1 2 3"]);
        Assert.Contains("for 'file server 0 of 0, 1, 2', but", await RunServerExpectingErrorAsync(0));

        Directory.CreateDirectory(_tempFolder["ordo-data/files/server-1"]);
        File.WriteAllText(_tempFolder["ordo-data/files/server-1/member"], "");
        Assert.Contains("member of an Ordo cluster", await RunServerExpectingErrorAsync(1));
    }

    [Fact]
    public async Task Sample_session_output_matches_the_documentation()
    {
        const string docPath = "systems/FileSystem/README.md";
        Directory.CreateDirectory(_tempFolder["ordo-data/files"]);
        File.Copy(_tempFolder["servers.config"], _tempFolder["ordo-data/files/servers.config"]);
        var commands = MarkdownGuide.ReadShellCommands(docPath);
        await using var servers = SystemsProcess.StartShellCommand(
            _tempFolder.Path,
            $"exec {commands.Single(command => command.IsServer).Line}"
        );
        await servers.WaitForOutputLineAsync(line =>
            line.StartsWith($"0 | {NewLeaderLinePrefix}", StringComparison.Ordinal)
        );

        var script = string.Join('\n', commands.Where(command => !command.IsServer).Select(command => command.Line));
        await using var client = SystemsProcess.StartShellCommand(
            _tempFolder.Path,
            script.Replace("localhost 2002", $"localhost {GetClientPort(0)}", StringComparison.Ordinal)
        );
        var output = string.Join('\n', (await client.WaitForResultAsync()).AssertSuccess());

        Assert.Contains(
            $"```text\n{output.Replace($"port={GetClientPort(0)}", "port=2002", StringComparison.Ordinal)}\n```",
            File.ReadAllText(Repository.GetFullPath(docPath))
        );
        Assert.Equal(0, await servers.TerminateAndWaitAsync());
    }

    [Fact]
    public async Task Interactive_client_prints_the_published_output()
    {
        await StartServersAndWaitUntilReadyAsync(0, 1, 2);
        var client = await TestChildProcess.RunAsync(
            _tempFolder.Path,
            Repository.SystemsExecutablePath,
            ["files", "client", "127.0.0.1", $"{GetClientPort(0)}"],
            input: "create a\n\nread\nsleep 0.01\nexit\nread a\n"
        );
        Assert.Equal(
            [
                $"Connecting to: host=127.0.0.1 and port={GetClientPort(0)}",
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
            client.AssertSuccess()
        );
        Assert.Contains("The commands are: create FILE", Assert.Single(client.ErrorLines));
    }

    [Fact]
    public async Task Client_on_a_server_port_is_directed_to_the_client_port()
    {
        await StartServersAndWaitUntilReadyAsync(0);
        foreach (var port in (int[])[GetElectionPort(0), GetLeaderPort(0)])
        {
            var client = await TestChildProcess.RunAsync(
                _tempFolder.Path,
                Repository.SystemsExecutablePath,
                ["files", "client", "127.0.0.1", $"{port}"],
                input: "read a\n"
            );
            Assert.Equal(1, client.ExitCode);
            Assert.Contains("connected to the server's client port", Assert.Single(client.ErrorLines));
        }
    }

    [Theory]
    [InlineData("has no server '7'. Use one of these server numbers: 0, 1, 2", "7", "servers.config")]
    [InlineData("no configuration file missing.config. Correct the path, or create", "0", "missing.config")]
    [InlineData("no history file missing.history. Correct the path, or omit", "0", "servers.config", "missing.history")]
    [InlineData("line 1 is 'rubbish'; expected: <command> <epoch> <counter>", "0", "servers.config", "wrong.history")]
    [InlineData("line 2: transaction (1,0) follows transaction (1,1)", "0", "servers.config", "unsorted.history")]
    [InlineData("line 1: (1800000000000,0) is too high", "0", "servers.config", "timestamp.history")]
    public async Task Invalid_arguments_are_reported_in_one_line(string expectedError, params string[] arguments)
    {
        File.WriteAllText(_tempFolder["timestamp.history"], "create a 1800000000000 0\n");
        File.WriteAllText(_tempFolder["wrong.history"], "rubbish\n");
        File.WriteAllText(_tempFolder["unsorted.history"], "create a 1 1\ncreate b 1 0\n");
        var result = await SystemsProcess.RunAsync(_tempFolder.Path, ["files", "server", .. arguments]);
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(expectedError, Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_launchedProcesses.Select(server => server.DisposeAsync().AsTask()));
        _tempFolder.Dispose();
    }

    private static bool IsNewLeaderLine(string line) => line.StartsWith(NewLeaderLinePrefix, StringComparison.Ordinal);

    private static bool IsListeningLine(string line) =>
        line.StartsWith("CLIENT_LISTENER: LISTENING", StringComparison.Ordinal);

    private int GetElectionPort(int server) => _basePort + (3 * server);

    private int GetLeaderPort(int server) => GetElectionPort(server) + 1;

    private int GetClientPort(int server) => GetElectionPort(server) + 2;

    private string GetHistoryPath(int server) => _tempFolder[$"ordo-data/files/server_{server}.history"];

    private string ReadHistoryFile(int server) => File.ReadAllText(GetHistoryPath(server));

    private void DeleteDataDirectories(params int[] servers)
    {
        foreach (var server in servers)
        {
            Directory.Delete(_tempFolder[$"ordo-data/files/server-{server}"], recursive: true);
        }
    }

    private void StartServerWithoutWaiting(int server, params string[] historyFile)
    {
        var process = SystemsProcess.Start(
            _tempFolder.Path,
            ["files", "server", $"{server}", "servers.config", .. historyFile]
        );
        _serverProcesses[server] = process;
        _launchedProcesses.Add(process);
    }

    /// <summary>
    /// Starts the given servers. If the running servers then form a quorum, waits until they have elected a leader.
    /// </summary>
    private async Task StartServersAndWaitUntilReadyAsync(params int[] servers)
    {
        foreach (var server in servers)
        {
            StartServerWithoutWaiting(server);
        }

        var hasQuorum = _serverProcesses.Count(server => server is { ExitCodeTask.IsCompleted: false }) > 1;
        foreach (var server in servers)
        {
            await _serverProcesses[server]!.WaitForOutputLineAsync(hasQuorum ? IsNewLeaderLine : IsListeningLine);
        }
    }

    private async Task<string> RunServerExpectingErrorAsync(int server)
    {
        var result = await SystemsProcess.RunAsync(
            _tempFolder.Path,
            ["files", "server", $"{server}", "servers.config"]
        );
        Assert.Equal(1, result.ExitCode);
        return Assert.Single(result.ErrorLines);
    }

    /// <summary>Sends commands with the Python client, and returns the responses as Python string literals.</summary>
    private async Task<IReadOnlyList<string>> SendCommandsWithPythonClientAsync(int server, params string[] commands)
    {
        await using var client = Python.StartScript("FileSystem/files_client.py", []);
        await client.WriteAndCloseInputAsync(
            string.Concat(commands.Select(command => $"{GetClientPort(server)} {command}\n"))
        );
        Assert.Equal(0, await client.WaitForExitAsync());
        return client.OutputLines;
    }

    /// <summary>
    /// Sends a command directly over TCP and returns the response. Unlike the Python client, this method can read a
    /// response of any length.
    /// </summary>
    private async Task<string> SendCommandOverTcpAsync(int server, string command)
    {
        using var client = new TcpClient("127.0.0.1", GetClientPort(server));
        using var reader = new StreamReader(client.GetStream());
        client.Client.Send(Encoding.ASCII.GetBytes(Base64StringListCodec.Encode(command)));
        client.Client.Shutdown(SocketShutdown.Send);
        var response = await reader.ReadToEndAsync(TestContext.Current.CancellationToken);
        return Encoding.UTF8.GetString(Convert.FromBase64String(response));
    }

    /// <summary>
    /// Creates a file, and retries until the file exists. An attempt can fail while an election is in progress.
    /// </summary>
    private Task CreateFileOnServerWithRetryAsync(int server, string file) =>
        Eventually.TrueAsync($"server {server} creates {file}", async () =>
            (await SendCommandOverTcpAsync(server, $"create {file}")).Contains(
                $"FILE '{file}'",
                StringComparison.Ordinal
            )
        );

    private Task WaitForEqualHistoryFilesAsync(params int[] servers) =>
        Eventually.TrueAsync("the history files are equal", () =>
            servers.Select(ReadHistoryFile).Distinct().Count() == 1
        );
}
