using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Ordo.Classics.Core.Sequencer;
using Ordo.Classics.Sequencer;

namespace Ordo.Classics.Tests.Sequencer;

/// <summary>The sequencer and its servers as real processes, with clients and peers in Python.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed partial class SequencerProcessTests : IDisposable
{
    private const string DocPath = "systems/Ordo.Classics/docs/SEQUENCER.md";
    private const string SequencerReadyLine = "Sequencer is now accepting connections...";
    private const string ClientPromptText = "Type 'get' to trigger get_id() or 'quit' to exit: ";
    private const int ConfiguredServerCount = 48;

    private static readonly string[] ExternalServersFirstRunArguments = ["--external-servers", "--continue-after", "0"];

    private readonly TemporaryFolder _tempFolder = new();
    private readonly int _sequencerPort = TestPortAllocator.AllocateTcpRange(1 + ConfiguredServerCount);

    public SequencerProcessTests() =>
        File.WriteAllText(
            _tempFolder["config.py"],
            $"HOST = \"127.0.0.1\"\nsequencer_port = {_sequencerPort}\nstart_port = {_sequencerPort + 1}\n"
                + $"process_count = {ConfiguredServerCount}\n"
        );

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Thousand_concurrent_clients_get_unique_IDs_that_every_server_delivers()
    {
        await using var sequencer = await StartSequencerAsync(servers: 3);
        Assert.Equal(
            Enumerable.Range(1, 1000),
            (await RequestIdsWithPythonClientsAsync(1000, concurrency: 1000)).Order()
        );
        for (var server = 0; server < 3; server++)
        {
            await WaitForServerToAcknowledgeIdAsync(sequencer, server, 1000);
            Assert.Equal(Enumerable.Range(1, 1000), GetAcknowledgedIds(sequencer, server).Distinct());
        }
    }

    [Fact]
    public Task Forty_eight_servers_serve_three_clients() => Run48ServerScenarioAsync();

    /// <summary>
    /// This test runs only in the full suite (./test --all), because 48 processes occupy all cores for several seconds.
    /// </summary>
    [Fact]
    [Part(TestPart.Variants)]
    [Kind(TestKind.Exclusive)]
    public Task Forty_eight_server_processes_serve_three_clients() => Run48ServerScenarioAsync("--processes");

    [Fact]
    public async Task Server_killed_under_load_catches_up_after_its_restart()
    {
        await using var sequencer = await StartSequencerAsync(servers: 5, "--processes");
        var victim = FindServerProcessId(sequencer, server: 2);
        var load = RequestIdsWithPythonClientsAsync(300, concurrency: 50);
        await WaitForServerToAcknowledgeIdAsync(sequencer, server: 2, 50);
        UnixProcess.Kill(victim);
        Assert.Equal(Enumerable.Range(1, 300), (await load).Order());
        Assert.Equal([301], await RequestIdsWithPythonClientsAsync(1));

        const string RestartHint = "To restart it, run: ";
        var message = await sequencer.WaitForErrorLineAsync(line =>
            line.Contains(RestartHint, StringComparison.Ordinal)
        );
        await using var restarted = TestChildProcess.StartShellCommand(
            _tempFolder.Path,
            "exec " + message.Split(RestartHint)[1]
        );
        await WaitForServerToAcknowledgeIdAsync(sequencer, server: 2, 301);

        // Each acknowledgment has its own connection, so the kill can lose the one for ID 52 and spare the one for 54.
        // The sequencer does not resend 52 then, because an acknowledgment covers all lower IDs. This can affect only
        // the IDs that were in flight together.
        var lost = Enumerable.Range(1, 301).Except(GetAcknowledgedIds(sequencer, server: 2)).ToList();
        Assert.All(lost, id => Assert.InRange(id - lost[0], 0, ServerDeliveryProgress.MaxInFlightIds - 1));
    }

    [Fact]
    public async Task Suspended_server_is_skipped_and_catches_up_when_it_resumes()
    {
        await using var sequencer = await StartSequencerAsync(servers: 2, "--processes");
        var victim = FindServerProcessId(sequencer, server: 1);
        UnixProcess.Suspend(victim);
        try
        {
            Assert.Equal(Enumerable.Range(1, 30), await RequestIdsWithPythonClientsAsync(30));
        }
        finally
        {
            UnixProcess.Resume(victim);
        }

        await WaitForServerToAcknowledgeIdAsync(sequencer, server: 1, 30);
        await sequencer.WaitForOutputLineAsync(line =>
            line
            == $"Server {GetServerPort(1)} has caught up. "
                + "From now on, the sequencer will wait for this server to acknowledge each ID."
        );
    }

    [Fact]
    public async Task IDs_continue_after_the_sequencer_and_its_servers_are_killed()
    {
        await using (await StartSequencerAsync(servers: 2))
        {
            Assert.Equal([1, 2, 3], await RequestIdsWithPythonClientsAsync(3));
        }

        await using var restarted = await StartSequencerAsync(servers: 3);
        Assert.Equal([4, 5], await RequestIdsWithPythonClientsAsync(2, request: "nothing"));
        await WaitForServerToAcknowledgeIdAsync(restarted, server: 2, 5);
    }

    [Fact]
    public async Task Restarted_sequencer_sends_the_IDs_that_a_server_missed()
    {
        await using (await StartSequencerAsync(servers: 1, ExternalServersFirstRunArguments))
        {
            Assert.Equal([1, 2, 3], await RequestIdsWithPythonClientsAsync(3));
        }

        await using var server = await StartLegacyServerAsync(server: 0, "original");
        await using var restarted = await StartSequencerAsync(servers: 1, "--external-servers");
        await AssertServerDeliversIdsUpToAsync(server, 3);
    }

    [Fact]
    public async Task Legacy_servers_receive_each_ID_once_in_order_and_without_a_terminator()
    {
        await using var first = await StartLegacyServerAsync(server: 0, "original");
        await using var second = await StartLegacyServerAsync(server: 1, "original");
        await using var sequencer = await StartSequencerAsync(servers: 2, ExternalServersFirstRunArguments);
        Assert.Equal(Enumerable.Range(1, 300), (await RequestIdsWithPythonClientsAsync(300, concurrency: 50)).Order());

        var expected = Enumerable.Range(1, 300).SelectMany(id => (string[])[$"received b'{id}'", $"delivered {id}"]);
        foreach (var server in (TestChildProcess[])[first, second])
        {
            await server.WaitForOutputLineAsync(line => line == "delivered 300");
            Assert.Equal(expected.Prepend("ready"), server.OutputLines);
        }
    }

    [Theory]
    [InlineData("original")]
    [InlineData("correct")]
    public async Task Legacy_server_that_restarts_empty_receives_all_IDs_again(string mode)
    {
        await using var originalServer = await StartLegacyServerAsync(server: 0, mode);
        await using var sequencer = await StartSequencerAsync(servers: 1, ExternalServersFirstRunArguments);
        await RequestIdsWithPythonClientsAsync(25);
        await WaitForServerToAcknowledgeIdAsync(sequencer, server: 0, 25);
        await originalServer.KillAndWaitAsync();
        await RequestIdsWithPythonClientsAsync(5);

        await using var restartedServer = await StartLegacyServerAsync(server: 0, mode);
        await AssertServerDeliversIdsUpToAsync(restartedServer, 30);
        await RequestIdsWithPythonClientsAsync(5);
        await AssertServerDeliversIdsUpToAsync(restartedServer, 35);
    }

    [Fact]
    public async Task Invalid_response_is_logged_once_although_the_ID_is_resent()
    {
        await using var server = await StartLegacyServerAsync(server: 0, "ack");
        await using var sequencer = await StartSequencerAsync(servers: 1, ExternalServersFirstRunArguments);
        Assert.Equal([1], await RequestIdsWithPythonClientsAsync(1));

        var expected = $"Server {GetServerPort(0)} responded with b'ACK' instead of b'1'.";
        await sequencer.WaitForOutputLineAsync(line => line.StartsWith(expected, StringComparison.Ordinal));
        await Eventually.TrueAsync("the ID has been sent three times", () =>
            sequencer.OutputLines.Count(line => line == $"Broadcasting to server {GetServerPort(0)}") >= 3
        );
        Assert.Single(sequencer.OutputLines, line => line.StartsWith(expected, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Server_whose_data_was_deleted_receives_all_IDs_again()
    {
        await using var originalServer = await StartDeliveryServerAsync(server: 0, "--data", "before");
        await using var sequencer = await StartSequencerAsync(servers: 1, ExternalServersFirstRunArguments);
        await RequestIdsWithPythonClientsAsync(25);
        await originalServer.KillAndWaitAsync();
        await RequestIdsWithPythonClientsAsync(1);

        await using var restartedServer = await StartDeliveryServerAsync(server: 0, "--data", "after");
        await WaitForServerToAcknowledgeIdAsync(sequencer, server: 0, 26);
    }

    [Fact]
    public async Task Servers_deliver_reordered_IDs_in_order_and_persist_their_position()
    {
        const int Count = 200;
        await using var first = await StartDeliveryServerAsync(server: 0);
        await using var second = await StartDeliveryServerAsync(server: 1);
        await using var sequencer = Python.StartScript(
            "Sequencer/reordering_sequencer.py",
            [],
            [$"{TestSeed.Get()}", $"{Count}", $"{GetServerPort(0)}", $"{GetServerPort(1)}"]
        );
        foreach (var server in (TestChildProcess[])[first, second])
        {
            await sequencer.WaitForNextOutputLineAsync(line =>
                line.StartsWith("sent early IDs", StringComparison.Ordinal)
            );
            await Eventually.TrueAsync("the server has received the early IDs", () =>
                server.OutputLines.Count == Count
            );
            await sequencer.WriteInputLineAsync("");
        }

        (await sequencer.WaitForResultAsync()).AssertSuccess();

        await first.KillAndWaitAsync();
        await using var restarted = await StartDeliveryServerAsync(server: 0);
        using var next = await ConnectAndSendAsync(GetServerPort(0), $"{Count + 1}");
        Assert.Equal($"{Count + 1}", await ReadToEndAsync(next));
    }

    [Fact]
    public async Task Malformed_input_and_connection_floods_do_not_affect_other_clients()
    {
        await using var sequencer = await StartSequencerAsync(servers: 1);
        foreach (var garbage in (string[])["get", "0", "-1", new('9', 30), "GET / HTTP/1.1\r\n\r\n"])
        {
            using var connection = await ConnectAndSendAsync(GetServerPort(0), garbage);
            Assert.Equal("", await ReadToEndAsync(connection));
        }

        List<Socket> flood = [];
        try
        {
            // First send more out-of-order IDs than the server can queue, each on its own connection. Then open enough
            // idle connections to exceed the connection limit. The server must close some of the connections.
            for (var offset = 0; offset <= DeliveryServerNode.MaxHoldBackQueueLength; offset++)
            {
                flood.Add(await ConnectAndSendAsync(GetServerPort(0), $"{long.MaxValue - offset}"));
            }

            Assert.Equal("", await ReadToEndAsync(flood[0]));
            for (var count = 0; count < DeliveryServerHost.MaxConnections; count++)
            {
                flood.Add(await ConnectAndSendAsync(GetServerPort(0), ""));
            }

            flood.Add(await ConnectAndSendAsync(_sequencerPort, ""));
            Assert.Equal("1", await ReadToEndAsync(flood[^1]));
            flood.Add(await ConnectAndSendAsync(_sequencerPort, new string('x', 10_000)));
            await WaitForServerToAcknowledgeIdAsync(sequencer, server: 0, 2);
            Assert.Equal([3, 4, 5], await RequestIdsWithPythonClientsAsync(3));
            await WaitForServerToAcknowledgeIdAsync(sequencer, server: 0, 5);
        }
        finally
        {
            flood.ForEach(connection => connection.Dispose());
        }
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task Interactive_client_requests_an_ID_for_get_and_ignores_other_input()
    {
        await using var sequencer = await StartSequencerAsync(servers: 1);
        var client = await TestChildProcess.RunAsync(
            _tempFolder.Path,
            Repository.OrdoExecutablePath,
            ["classic", "sequencer", "client", "--sequencer", $"127.0.0.1:{_sequencerPort}"],
            input: "get\nput\n\nget\nquit\nget\n"
        );
        Assert.Equal(
            [
                $"{ClientPromptText}Received id: 1",
                $"{ClientPromptText}{ClientPromptText}{ClientPromptText}Received id: 2",
                ClientPromptText,
            ],
            client.AssertSuccess()
        );
    }

    [Fact]
    public async Task Sample_session_output_matches_the_documentation()
    {
        var commands = MarkdownGuide.ReadShellCommands(DocPath);
        await using var sequencer = TestChildProcess.StartShellCommand(
            _tempFolder.Path,
            $"exec {commands[0].Line} --config config.py"
        );
        await sequencer.WaitForOutputLineAsync(line => line == SequencerReadyLine);
        await using var client = TestChildProcess.StartShellCommand(
            _tempFolder.Path,
            $"{commands[1].Line} --sequencer 127.0.0.1:{_sequencerPort}"
        );
        var clientOutput = (await client.WaitForResultAsync()).AssertSuccess();

        var documentation = await File.ReadAllTextAsync(Repository.GetFullPath(DocPath), TestCancellationToken);
        var documentedBlocks = documentation
            .Split("```text\n")[1..3]
            .Select(block => block.Split("\n```")[0].Split('\n'))
            .ToList();
        Assert.Equal(documentedBlocks[0], clientOutput.Select(line => line.TrimEnd()));

        // Ignore port numbers, which differ between runs. Also ignore extra lines, because on a slow machine the
        // sequencer may report that it skipped a server.
        foreach (var expected in documentedBlocks[1].CountBy(MaskPorts))
        {
            await Eventually.TrueAsync($"{expected.Value} lines like '{expected.Key}'", () =>
                sequencer.OutputLines.Count(line => MaskPorts(line) == expected.Key) == expected.Value
            );
        }

        static string MaskPorts(string line) => PortNumberRegex().Replace(line, "PORT");
    }

    [Fact]
    public async Task Rejects_a_data_directory_that_is_in_use_or_has_lost_the_counter()
    {
        await using (var sequencer = await StartSequencerAsync(servers: 1))
        {
            await RequestIdsWithPythonClientsAsync(1);
            await WaitForServerToAcknowledgeIdAsync(sequencer, server: 0, 1);
            (await RunSequencerToExitAsync()).AssertFailedWithOneErrorLine(1, "is in use by another process");
        }

        Directory.Delete(_tempFolder["ordo-data/sequencer/sequencer"], recursive: true);
        (await RunSequencerToExitAsync()).AssertFailedWithOneErrorLine(
            1,
            $"Server {GetServerPort(0)} has delivered ID 1",
            "issue a duplicate"
        );

        // The sequencer must also refuse to start if the server that delivered the ID is no longer configured. Renaming
        // the server's directory simulates that case.
        Directory.Move(
            _tempFolder[$"ordo-data/sequencer/server-{GetServerPort(0)}"],
            _tempFolder["ordo-data/sequencer/server-1"]
        );
        (await RunSequencerToExitAsync()).AssertFailedWithOneErrorLine(1, "Server 1 has delivered ID 1");
    }

    [Fact]
    public async Task Lost_counter_with_external_servers_requires_continue_after()
    {
        await using var server = await StartLegacyServerAsync(server: 0, "original");
        await using (var sequencer = await StartSequencerAsync(servers: 1, ExternalServersFirstRunArguments))
        {
            Assert.Equal([1, 2, 3], await RequestIdsWithPythonClientsAsync(3));
            await AssertServerDeliversIdsUpToAsync(server, 3);
        }

        Directory.Delete(_tempFolder["ordo-data"], recursive: true);
        (await RunSequencerToExitAsync("--external-servers")).AssertFailedWithOneErrorLine(
            1,
            "has no counter",
            "--continue-after"
        );

        // Continue after the last issued ID. The Python server mimics the original implementation, which stops
        // delivering IDs if it receives a duplicate.
        await using var restarted = await StartSequencerAsync(
            servers: 1,
            "--external-servers",
            "--continue-after",
            "3"
        );
        Assert.Equal([4], await RequestIdsWithPythonClientsAsync(1));
        await AssertServerDeliversIdsUpToAsync(server, 4);
    }

    [Fact]
    public async Task Rolled_back_counter_continues_above_the_server_positions()
    {
        var (counter, copy) = (_tempFolder["ordo-data/sequencer/sequencer"], _tempFolder["copy"]);
        await IssueAsync(1);
        Directory.CreateDirectory(copy);
        foreach (var file in Directory.GetFiles(counter))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        await IssueAsync(2);
        Directory.Delete(counter, recursive: true);
        Directory.Move(copy, counter);
        await IssueAsync(3);

        async Task IssueAsync(int expected)
        {
            await using var sequencer = await StartSequencerAsync(servers: 1);
            Assert.Equal([expected], await RequestIdsWithPythonClientsAsync(1));
            await WaitForServerToAcknowledgeIdAsync(sequencer, server: 0, expected);
        }
    }

    [Fact]
    public async Task Rejects_the_data_directory_of_a_cluster_member()
    {
        // Simulate the data directory of an earlier version of the sequencer. That version embedded a cluster member,
        // which created its lock file directly in this directory.
        Directory.CreateDirectory(_tempFolder["ordo-data/sequencer"]);
        await File.WriteAllTextAsync(
            _tempFolder[$"ordo-data/sequencer/{Storage.StorageLock.FileName}"],
            "",
            TestCancellationToken
        );
        (await RunSequencerToExitAsync()).AssertFailedWithOneErrorLine(
            1,
            "an earlier version of the sequencer",
            "--data"
        );
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(1, "--processes")]
    public async Task Startup_fails_if_a_port_is_in_use(int offset, params string[] options)
    {
        using var blockingListener = new TcpListener(IPAddress.Loopback, _sequencerPort + offset);
        blockingListener.Start();
        (await RunSequencerToExitAsync(options)).AssertFailedWithOneErrorLine(
            1,
            $"127.0.0.1:{_sequencerPort + offset} is taken"
        );
    }

    [Theory]
    [InlineData("--servers must be 1 to 1000, not '0'", "--servers", "0")]
    [InlineData("Use either --processes or --external-servers", "--processes", "--external-servers")]
    [InlineData("'start'", "start")]
    public async Task Invalid_arguments_are_reported_in_one_line(string message, params string[] arguments) =>
        (await RunSequencerToExitAsync(arguments)).AssertFailedWithOneErrorLine(2, message);

    public void Dispose() => _tempFolder.Dispose();

    [GeneratedRegex(@"\d{4,5}", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex PortNumberRegex();

    private static async Task AssertServerDeliversIdsUpToAsync(TestChildProcess legacyServer, int lastId)
    {
        await legacyServer.WaitForOutputLineAsync(line => line == $"delivered {lastId}");
        Assert.Equal(
            Enumerable.Range(1, lastId).Select(id => $"delivered {id}"),
            legacyServer.OutputLines.Where(line => line.StartsWith("delivered", StringComparison.Ordinal))
        );
    }

    private static async Task<Socket> ConnectAndSendAsync(int port, string message)
    {
        var connection = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await connection.ConnectAsync(IPAddress.Loopback, port, TestCancellationToken);
        await connection.SendAsync(Encoding.ASCII.GetBytes(message), TestCancellationToken);
        return connection;
    }

    private static async Task<string> ReadToEndAsync(Socket connection)
    {
        using var reader = new StreamReader(new NetworkStream(connection));
        return await reader
            .ReadToEndAsync(TestCancellationToken)
            .WaitAsync(Eventually.DefaultTimeout, TestCancellationToken);
    }

    /// <summary>
    /// Runs the test scenario of the program that this sequencer reimplements. With 48 servers, three clients must
    /// together receive the IDs 1 to 20.
    /// </summary>
    private async Task Run48ServerScenarioAsync(params string[] options)
    {
        await using var sequencer = await StartSequencerAsync(ConfiguredServerCount, options);
        var clients = await Task.WhenAll(
            RequestIdsWithPythonClientsAsync(7),
            RequestIdsWithPythonClientsAsync(6),
            RequestIdsWithPythonClientsAsync(7)
        );
        Assert.Equal(Enumerable.Range(1, 20), clients.SelectMany(ids => ids).Order());
        Assert.All(clients, ids => Assert.Equal(ids.Order(), ids));
        for (var server = 0; server < ConfiguredServerCount; server++)
        {
            await WaitForServerToAcknowledgeIdAsync(sequencer, server, 20);
        }

        Assert.Equal(0, await sequencer.TerminateAndWaitAsync());
    }

    private int GetServerPort(int server) => _sequencerPort + 1 + server;

    private int FindServerProcessId(TestChildProcess sequencer, int server) =>
        UnixProcess
            .GetDescendantProcessIds(sequencer.ProcessId)
            .Single(child =>
                UnixProcess.GetCommandLine(child).Contains($":{GetServerPort(server)} ", StringComparison.Ordinal)
            );

    private Task<string> WaitForServerToAcknowledgeIdAsync(TestChildProcess sequencer, int server, int id)
    {
        var expected = $"{GetServerPort(server)} Server is sending the id b'{id}'";
        return sequencer.WaitForOutputLineAsync(line => line == expected, expected);
    }

    private IEnumerable<int> GetAcknowledgedIds(TestChildProcess sequencer, int server) =>
        sequencer
            .OutputLines.Where(line =>
                line.StartsWith($"{GetServerPort(server)} Server is sending", StringComparison.Ordinal)
            )
            .Select(line => int.Parse(line.Split('\'')[1], CultureInfo.InvariantCulture));

    private Task<ProcessResult> RunSequencerToExitAsync(params string[] options) =>
        TestChildProcess.RunOrdoAsync(_tempFolder.Path, ["classic", "sequencer", "--config", "config.py", .. options]);

    private async Task<TestChildProcess> StartSequencerAsync(int servers, params string[] options)
    {
        var sequencer = TestChildProcess.StartOrdo(
            _tempFolder.Path,
            ["classic", "sequencer", "--config", "config.py", "--servers", $"{servers}", .. options]
        );
        await sequencer.WaitForOutputLineAsync(line => line == SequencerReadyLine);
        return sequencer;
    }

    private async Task<TestChildProcess> StartDeliveryServerAsync(int server, params string[] options)
    {
        var process = TestChildProcess.StartOrdo(
            _tempFolder.Path,
            ["classic", "sequencer", "server", $"127.0.0.1:{GetServerPort(server)}", .. options]
        );
        await process.WaitForOutputLineAsync(line => line == $"Listenning on server: {GetServerPort(server)}");
        return process;
    }

    private async Task<TestChildProcess> StartLegacyServerAsync(int server, string mode)
    {
        var process = Python.StartScript("Sequencer/legacy_server.py", [], $"{GetServerPort(server)}", mode);
        await process.WaitForOutputLineAsync(line => line == "ready");
        return process;
    }

    private async Task<IReadOnlyList<int>> RequestIdsWithPythonClientsAsync(
        int count,
        int concurrency = 1,
        string request = "get"
    )
    {
        await using var clients = Python.StartScript(
            "Sequencer/sequencer_clients.py",
            [],
            [$"{_sequencerPort}", $"{count}", $"{concurrency}", request]
        );
        var ids = (await clients.WaitForResultAsync()).AssertSuccess();
        Assert.Empty(clients.ErrorLines);
        return [.. ids.Select(id => int.Parse(id, CultureInfo.InvariantCulture))];
    }
}
