using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Peers;

namespace Ordo.Systems.Tests.Sequencer;

/// <summary>The sequencer and its servers as real processes, with clients in Python.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed partial class ProcessTests : IDisposable
{
    private const string DocPath = "systems/Sequencer/README.md";
    private const string ClientPromptText = "Type 'get' to trigger get_id() or 'quit' to exit: ";
    private const int ConfiguredServerCount = 48;

    private readonly TemporaryFolder _tempFolder = new();
    private readonly int _sequencerPort = TestPortAllocator.AllocateTcpRange(1 + ConfiguredServerCount);

    public ProcessTests() =>
        File.WriteAllText(
            _tempFolder["config.py"],
            $"HOST = \"127.0.0.1\"\nsequencer_port = {_sequencerPort}\nstart_port = {_sequencerPort + 1}\n"
                + $"process_count = {ConfiguredServerCount}\n"
        );

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Thousand_concurrent_clients_get_unique_IDs()
    {
        await using var sequencer = await StartSequencerAsync(servers: 3);
        Assert.Equal(
            Enumerable.Range(1, 1000),
            (await RequestIdsWithPythonClientsAsync(1000, concurrency: 1000)).Order()
        );
        for (var server = 0; server < 3; server++)
        {
            await WaitForServerToAcknowledgeIdAsync(sequencer, server, 1000);
        }
    }

    /// <summary>
    /// This test runs only in the full suite (./test --all), because 48 processes occupy all cores for several seconds.
    /// </summary>
    [Fact]
    [Part(TestPart.Variants)]
    [Kind(TestKind.Exclusive)]
    public async Task Forty_eight_server_processes_serve_three_clients()
    {
        await using var sequencer = await StartSequencerAsync(ConfiguredServerCount, "--processes");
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

    [Fact]
    public async Task Server_killed_under_load_catches_up()
    {
        await using var sequencer = await StartSequencerAsync(servers: 5, "--processes");
        var victim = FindServerProcessId(sequencer, server: 2);
        var load = RequestIdsWithPythonClientsAsync(300, concurrency: 50);
        await Eventually.TrueAsync("the server has delivered 50 IDs", () =>
            GetAcknowledgedIds(sequencer, server: 2).Any(id => id >= 50)
        );
        UnixProcess.Kill(victim);
        Assert.Equal(Enumerable.Range(1, 300), (await load).Order());
        Assert.Equal([301], await RequestIdsWithPythonClientsAsync(1));

        const string RestartHint = "To restart it, run: ";
        var message = await sequencer.WaitForErrorLineAsync(line =>
            line.Contains(RestartHint, StringComparison.Ordinal)
        );
        await using var restarted = SystemsProcess.StartShellCommand(
            _tempFolder.Path,
            "exec " + message.Split(RestartHint)[1]
        );
        await WaitForServerToAcknowledgeIdAsync(sequencer, server: 2, 301);
    }

    [Fact]
    public async Task Suspended_server_catches_up()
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
        await sequencer.WaitForOutputLineAsync(line => line == $"Server {GetServerPort(1)} is live again.");
    }

    [Fact]
    public async Task IDs_continue_after_everything_is_killed()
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
    public async Task Server_without_its_data_catches_up()
    {
        await using var server = await StartDeliveryServerAsync(server: 0, "--data", "before");
        await using var sequencer = StartSequencerAlone();
        await sequencer.WaitForOutputLineAsync(line => line == SequencerNode.ReadyLine);
        await RequestIdsWithPythonClientsAsync(25);
        await server.KillAndWaitAsync();
        Assert.Equal([26], await RequestIdsWithPythonClientsAsync(1));

        await using var restartedServer = await StartDeliveryServerAsync(server: 0, "--data", "after");
        await WaitForServerToAcknowledgeIdAsync(sequencer, server: 0, 26);
    }

    [Fact]
    public async Task Original_server_is_rejected()
    {
        using var server = new TcpListener(IPAddress.Loopback, GetServerPort(0));
        server.Start();
        await using var sequencer = StartSequencerAlone();

        // The original server reads once, fails to parse a number, and closes the connection.
        using (var connection = await server.AcceptSocketAsync(TestCancellationToken))
        {
            await connection.ReceiveAsync(new byte[1024], TestCancellationToken);
        }

        await sequencer.WaitForOutputLineAsync(line =>
            line.Contains("The original server is not supported", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Original_sequencer_is_rejected()
    {
        await using var server = await StartDeliveryServerAsync(server: 0);
        using var connection = await ConnectAndSendAsync(GetServerPort(0), "1");
        Assert.Equal("", await ReadToEndAsync(connection));
        await server.WaitForOutputLineAsync(line =>
            line.Contains("The original sequencer is not supported", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Garbage_and_floods_do_not_affect_clients()
    {
        await using var sequencer = await StartSequencerAsync(servers: 1);
        using var garbage = await ConnectAndSendAsync(GetServerPort(0), new string('x', 10_000));
        Assert.Equal("", await ReadToEndAsync(garbage));

        List<Socket> flood = [];
        try
        {
            for (var count = 0; count < 2 * PeerListener<SequencerMessage>.MaxConnections; count++)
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
    public async Task Client_handles_get_and_quit()
    {
        await using var sequencer = await StartSequencerAsync(servers: 1);
        var client = await TestChildProcess.RunAsync(
            _tempFolder.Path,
            Repository.SystemsExecutablePath,
            ["sequencer", "client", "--config", "config.py"],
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
        var commands = MarkdownGuide
            .ReadShellCommands(DocPath)
            .Where(command => !command.Line.EndsWith(" demo", StringComparison.Ordinal))
            .ToList();
        await using var sequencer = SystemsProcess.StartShellCommand(
            _tempFolder.Path,
            $"exec {commands[0].Line} --config config.py"
        );
        await sequencer.WaitForOutputLineAsync(line => line == SequencerNode.ReadyLine);
        await using var client = SystemsProcess.StartShellCommand(
            _tempFolder.Path,
            $"{commands[1].Line} --config config.py"
        );
        var clientOutput = (await client.WaitForResultAsync()).AssertSuccess();

        var documentation = await File.ReadAllTextAsync(Repository.GetFullPath(DocPath), TestCancellationToken);
        var documentedBlocks = documentation
            .Split("```text\n")[1..3]
            .Select(block => block.Split("\n```")[0].Split('\n'))
            .ToList();
        Assert.Equal(documentedBlocks[0], clientOutput.Select(line => line.TrimEnd()));

        // Port numbers and the order of the lines differ between runs.
        foreach (var expected in documentedBlocks[1].CountBy(MaskPorts))
        {
            await Eventually.TrueAsync($"{expected.Value} lines like '{expected.Key}'", () =>
                sequencer.OutputLines.Count(line => MaskPorts(line) == expected.Key) >= expected.Value
            );
        }

        static string MaskPorts(string line) => PortNumberRegex().Replace(line, "PORT");
    }

    [Fact]
    public async Task Lost_counter_is_recovered_from_the_servers()
    {
        await using (var sequencer = await StartSequencerAsync(servers: 1))
        {
            await RequestIdsWithPythonClientsAsync(1);
            await WaitForServerToAcknowledgeIdAsync(sequencer, server: 0, 1);
            (await RunSequencerToExitAsync()).AssertFailedWithOneErrorLine(1, "is in use by another process");
        }

        Directory.Delete(_tempFolder["ordo-data/sequencer/sequencer"], recursive: true);
        await using var restarted = await StartSequencerAsync(servers: 1);
        Assert.Equal([2], await RequestIdsWithPythonClientsAsync(1));
    }

    [Fact]
    public async Task Rolled_back_counter_is_raised()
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
        SystemsProcess.RunAsync(_tempFolder.Path, ["sequencer", "up", "--config", "config.py", .. options]);

    private async Task<TestChildProcess> StartSequencerAsync(int servers, params string[] options)
    {
        var sequencer = SystemsProcess.Start(
            _tempFolder.Path,
            ["sequencer", "up", "--config", "config.py", "--servers", $"{servers}", .. options]
        );
        await sequencer.WaitForOutputLineAsync(line => line == SequencerNode.ReadyLine);
        return sequencer;
    }

    private async Task<TestChildProcess> StartDeliveryServerAsync(int server, params string[] options)
    {
        var process = SystemsProcess.Start(
            _tempFolder.Path,
            ["sequencer", "server", $"127.0.0.1:{GetServerPort(server)}", .. options]
        );
        await process.WaitForOutputLineAsync(line => line == $"Listenning on server: {GetServerPort(server)}");
        return process;
    }

    private TestChildProcess StartSequencerAlone() =>
        SystemsProcess.Start(
            _tempFolder.Path,
            "sequencer",
            "up",
            "--external-servers",
            "--config",
            "config.py",
            "--servers",
            "1"
        );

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
