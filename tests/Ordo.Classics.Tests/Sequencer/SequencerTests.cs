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
public sealed partial class SequencerTests : IDisposable
{
    private const string Page = "systems/Ordo.Classics/docs/SEQUENCER.md";
    private const string ReadyLine = "Sequencer is now accepting connections...";
    private const string Prompt = "Type 'get' to trigger get_id() or 'quit' to exit: ";
    private const int ConfiguredServers = 48;

    private static readonly string[] FirstExternalStart = ["--external-servers", "--continue-after", "0"];

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.Range(1 + ConfiguredServers);

    public SequencerTests() =>
        File.WriteAllText(
            _folder["config.py"],
            $"HOST = \"127.0.0.1\"\nsequencer_port = {_port}\nstart_port = {_port + 1}\n"
                + $"process_count = {ConfiguredServers}\n"
        );

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_thousand_concurrent_clients_get_each_ID_once_and_every_server_delivers_all()
    {
        await using var sequencer = await StartAsync(servers: 3);
        Assert.Equal(Enumerable.Range(1, 1000), (await GetIdsAsync(1000, atOnce: 1000)).Order());
        for (var server = 0; server < 3; server++)
        {
            await AcknowledgedAsync(sequencer, server, 1000);
            Assert.Equal(Enumerable.Range(1, 1000), Acknowledgments(sequencer, server).Distinct());
        }
    }

    [Fact]
    public Task Forty_eight_servers_serve_three_clients() => RunPublishedTestAsync();

    /// <summary>This test is in the highest tier, because 48 processes occupy all cores for several seconds.</summary>
    [Fact]
    [Tier(TestTier.All)]
    public Task Forty_eight_server_processes_serve_three_clients() => RunPublishedTestAsync("--processes");

    [Fact]
    public async Task One_of_five_servers_is_killed_under_load_and_catches_up_after_its_restart()
    {
        await using var sequencer = await StartAsync(servers: 5, "--processes");
        var victim = ProcessOf(sequencer, server: 2);
        var load = GetIdsAsync(300, atOnce: 50);
        await AcknowledgedAsync(sequencer, server: 2, 50);
        Signals.KillProcess(victim);
        Assert.Equal(Enumerable.Range(1, 300), (await load).Order());
        Assert.Equal([301], await GetIdsAsync(1));

        const string Hint = "this starts it again: ";
        var message = await sequencer.ErrorAsync(line => line.Contains(Hint, StringComparison.Ordinal));
        await using var restarted = RunningProgram.Shell(_folder.Path, "exec " + message.Split(Hint)[1]);
        await AcknowledgedAsync(sequencer, server: 2, 301);
        Assert.Equal(Enumerable.Range(1, 301), Acknowledgments(sequencer, server: 2).Distinct());
    }

    [Fact]
    public async Task A_server_that_hangs_is_skipped_and_catches_up_when_it_continues()
    {
        await using var sequencer = await StartAsync(servers: 2, "--processes");
        var victim = ProcessOf(sequencer, server: 1);
        Signals.StopProcess(victim);
        try
        {
            Assert.Equal(Enumerable.Range(1, 30), await GetIdsAsync(30));
        }
        finally
        {
            Signals.ContinueProcess(victim);
        }

        await AcknowledgedAsync(sequencer, server: 1, 30);
        await sequencer.LineAsync(line => line == $"Server {PortOf(1)} has caught up. Clients wait for it again.");
    }

    [Fact]
    public async Task IDs_continue_after_the_sequencer_and_its_servers_are_killed()
    {
        await using (await StartAsync(servers: 2))
        {
            Assert.Equal([1, 2, 3], await GetIdsAsync(3));
        }

        await using var restarted = await StartAsync(servers: 3);
        Assert.Equal([4, 5], await GetIdsAsync(2, request: "nothing"));
        await AcknowledgedAsync(restarted, server: 2, 5);
    }

    [Fact]
    public async Task A_restarted_sequencer_sends_the_IDs_that_a_server_missed()
    {
        await using (await StartAsync(servers: 1, FirstExternalStart))
        {
            Assert.Equal([1, 2, 3], await GetIdsAsync(3));
        }

        await using var server = await StartForeignServerAsync(server: 0, "original");
        await using var restarted = await StartAsync(servers: 1, "--external-servers");
        await AssertDeliversAsync(server, 3);
    }

    [Fact]
    public async Task Original_servers_receive_each_ID_once_in_order_and_without_a_terminator()
    {
        await using var first = await StartForeignServerAsync(server: 0, "original");
        await using var second = await StartForeignServerAsync(server: 1, "original");
        await using var sequencer = await StartAsync(servers: 2, FirstExternalStart);
        Assert.Equal(Enumerable.Range(1, 300), (await GetIdsAsync(300, atOnce: 50)).Order());

        var expected = Enumerable.Range(1, 300).SelectMany(id => (string[])[$"received b'{id}'", $"delivered {id}"]);
        foreach (var server in (RunningProgram[])[first, second])
        {
            await server.LineAsync(line => line == "delivered 300");
            Assert.Equal(expected.Prepend("ready"), server.Output);
        }
    }

    [Theory]
    [InlineData("original")]
    [InlineData("correct")]
    public async Task A_foreign_server_that_returns_empty_gets_all_IDs_again(string mode)
    {
        await using var before = await StartForeignServerAsync(server: 0, mode);
        await using var sequencer = await StartAsync(servers: 1, FirstExternalStart);
        await GetIdsAsync(25);
        await AcknowledgedAsync(sequencer, server: 0, 25);
        await before.KillAsync();
        await GetIdsAsync(5);

        await using var after = await StartForeignServerAsync(server: 0, mode);
        await AssertDeliversAsync(after, 30);
        await GetIdsAsync(5);
        await AssertDeliversAsync(after, 35);
    }

    [Fact]
    public async Task An_invalid_response_is_printed_once_although_the_ID_is_sent_again()
    {
        await using var server = await StartForeignServerAsync(server: 0, "ack");
        await using var sequencer = await StartAsync(servers: 1, FirstExternalStart);
        Assert.Equal([1], await GetIdsAsync(1));

        var expected = $"Server {PortOf(0)} responded with b'ACK' instead of b'1'.";
        await sequencer.LineAsync(line => line.StartsWith(expected, StringComparison.Ordinal));
        await Until.TrueAsync("the ID has been sent three times", () =>
            sequencer.Output.Count(line => line == $"Broadcasting to server {PortOf(0)}") >= 3
        );
        Assert.Single(sequencer.Output, line => line.StartsWith(expected, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_server_whose_data_was_deleted_gets_all_IDs_again()
    {
        await using var before = await StartServerAsync(server: 0, "--data", "before");
        await using var sequencer = await StartAsync(servers: 1, FirstExternalStart);
        await GetIdsAsync(25);
        await before.KillAsync();
        await GetIdsAsync(1);

        await using var after = await StartServerAsync(server: 0, "--data", "after");
        await AcknowledgedAsync(sequencer, server: 0, 26);
    }

    [Fact]
    public async Task Servers_deliver_in_order_behind_a_sequencer_that_reorders_and_keep_their_position()
    {
        const int Count = 200;
        await using var first = await StartServerAsync(server: 0);
        await using var second = await StartServerAsync(server: 1);
        await using var sequencer = Python.Start(
            "Sequencer/reordering_sequencer.py",
            [],
            [$"{TestSeed.Get()}", $"{Count}", $"{PortOf(0)}", $"{PortOf(1)}"]
        );
        foreach (var server in (RunningProgram[])[first, second])
        {
            await sequencer.NextAsync(line => line.StartsWith("sent early IDs", StringComparison.Ordinal));
            await Until.TrueAsync("the server has received the early IDs", () => server.Output.Count == Count);
            await sequencer.TypeAsync("");
        }

        (await sequencer.FinishedAsync()).Succeeded();

        await first.KillAsync();
        await using var restarted = await StartServerAsync(server: 0);
        using var next = await SendAsync(PortOf(0), $"{Count + 1}");
        Assert.Equal($"{Count + 1}", await ReadToEndAsync(next));
    }

    [Fact]
    public async Task Garbage_silence_and_floods_affect_only_their_own_connections()
    {
        await using var sequencer = await StartAsync(servers: 1);
        foreach (var garbage in (string[])["get", "0", "-1", new('9', 30), "GET / HTTP/1.1\r\n\r\n"])
        {
            using var connection = await SendAsync(PortOf(0), garbage);
            Assert.Equal("", await ReadToEndAsync(connection));
        }

        List<Socket> flood = [];
        try
        {
            // These exceed both the hold-back queue and the connection table, so the server must close some of them.
            for (var offset = 0; offset <= ServerNode.MaxHeldBack; offset++)
            {
                flood.Add(await SendAsync(PortOf(0), $"{long.MaxValue - offset}"));
            }

            Assert.Equal("", await ReadToEndAsync(flood[0]));
            for (var count = 0; count < ServerHost.MaxConnections; count++)
            {
                flood.Add(await SendAsync(PortOf(0), ""));
            }

            flood.Add(await SendAsync(_port, ""));
            Assert.Equal("1", await ReadToEndAsync(flood[^1]));
            flood.Add(await SendAsync(_port, new string('x', 10_000)));
            await AcknowledgedAsync(sequencer, server: 0, 2);
            Assert.Equal([3, 4, 5], await GetIdsAsync(3));
            await AcknowledgedAsync(sequencer, server: 0, 5);
        }
        finally
        {
            flood.ForEach(connection => connection.Dispose());
        }
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task The_interactive_client_requests_an_ID_for_get_and_ignores_other_input()
    {
        await using var sequencer = await StartAsync(servers: 1);
        var client = await RunningProgram.RunAsync(
            _folder.Path,
            Repository.Ordo,
            ["classic", "sequencer", "client", "--sequencer", $"127.0.0.1:{_port}"],
            input: "get\nput\n\nget\nquit\nget\n"
        );
        Assert.Equal(
            [$"{Prompt}Received id: 1", $"{Prompt}{Prompt}{Prompt}Received id: 2", Prompt],
            client.Succeeded()
        );
    }

    [Fact]
    public async Task The_sample_session_prints_what_the_page_shows()
    {
        var commands = Guide.Commands(Page);
        await using var sequencer = RunningProgram.Shell(_folder.Path, $"exec {commands[0].Line} --config config.py");
        await sequencer.LineAsync(line => line == ReadyLine);
        await using var client = RunningProgram.Shell(
            _folder.Path,
            $"{commands[1].Line} --sequencer 127.0.0.1:{_port}"
        );
        var clientOutput = (await client.FinishedAsync()).Succeeded();

        var page = await File.ReadAllTextAsync(Repository.PathOf(Page), Cancellation);
        var shown = page.Split("```text\n")[1..3].Select(block => block.Split("\n```")[0].Split('\n')).ToList();
        Assert.Equal(shown[0], clientOutput.Select(line => line.TrimEnd()));

        // Ports differ between runs, and a slow machine may add lines about skipped servers.
        foreach (var expected in shown[1].CountBy(WithoutPorts))
        {
            await Until.TrueAsync($"{expected.Value} lines like '{expected.Key}'", () =>
                sequencer.Output.Count(line => WithoutPorts(line) == expected.Key) == expected.Value
            );
        }

        static string WithoutPorts(string line) => PortNumber().Replace(line, "PORT");
    }

    [Fact]
    public async Task A_data_directory_that_is_in_use_or_has_lost_the_counter_is_rejected()
    {
        await using (var sequencer = await StartAsync(servers: 1))
        {
            await GetIdsAsync(1);
            await AcknowledgedAsync(sequencer, server: 0, 1);
            (await RunAsync()).SaysOnly(1, "is in use by another process");
        }

        Directory.Delete(_folder["ordo-data/sequencer/sequencer"], recursive: true);
        (await RunAsync()).SaysOnly(1, $"Server {PortOf(0)} has delivered ID 1", "would issue it again");

        // The same applies to a server that is no longer configured.
        Directory.Move(_folder[$"ordo-data/sequencer/server-{PortOf(0)}"], _folder["ordo-data/sequencer/server-1"]);
        (await RunAsync()).SaysOnly(1, "Server 1 has delivered ID 1");
    }

    [Fact]
    public async Task With_external_servers_a_lost_counter_stops_the_start_until_the_last_ID_is_given()
    {
        await using var server = await StartForeignServerAsync(server: 0, "original");
        await using (var sequencer = await StartAsync(servers: 1, FirstExternalStart))
        {
            Assert.Equal([1, 2, 3], await GetIdsAsync(3));
            await AssertDeliversAsync(server, 3);
        }

        Directory.Delete(_folder["ordo-data"], recursive: true);
        (await RunAsync("--external-servers")).SaysOnly(1, "has no counter", "--continue-after");

        // A duplicate would block the original server.
        await using var restarted = await StartAsync(servers: 1, "--external-servers", "--continue-after", "3");
        Assert.Equal([4], await GetIdsAsync(1));
        await AssertDeliversAsync(server, 4);
    }

    [Fact]
    public async Task An_older_copy_of_the_counter_continues_above_the_servers()
    {
        var (counter, copy) = (_folder["ordo-data/sequencer/sequencer"], _folder["copy"]);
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
            await using var sequencer = await StartAsync(servers: 1);
            Assert.Equal([expected], await GetIdsAsync(1));
            await AcknowledgedAsync(sequencer, server: 0, expected);
        }
    }

    [Fact]
    public async Task The_data_directory_of_a_cluster_member_is_rejected()
    {
        // The earlier sequencer stored its IDs in a topic of an embedded member, which locked the directory itself.
        Directory.CreateDirectory(_folder["ordo-data/sequencer"]);
        await File.WriteAllTextAsync(_folder[$"ordo-data/sequencer/{Storage.StorageLock.FileName}"], "", Cancellation);
        (await RunAsync()).SaysOnly(1, "an earlier version of the sequencer", "--data");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(1, "--processes")]
    public async Task A_port_that_is_taken_stops_the_start(int offset, params string[] options)
    {
        using var other = new TcpListener(IPAddress.Loopback, _port + offset);
        other.Start();
        (await RunAsync(options)).SaysOnly(1, $"127.0.0.1:{_port + offset} is taken");
    }

    [Theory]
    [InlineData("--servers must be 1 to 1000, not '0'", "--servers", "0")]
    [InlineData("Use either --processes or --external-servers", "--processes", "--external-servers")]
    [InlineData("'start'", "start")]
    public async Task Invalid_arguments_are_reported_in_one_line(string message, params string[] arguments) =>
        (await RunAsync(arguments)).SaysOnly(2, message);

    public void Dispose() => _folder.Dispose();

    [GeneratedRegex(@"\d{4,5}", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex PortNumber();

    private static async Task AssertDeliversAsync(RunningProgram foreignServer, int last)
    {
        await foreignServer.LineAsync(line => line == $"delivered {last}");
        Assert.Equal(
            Enumerable.Range(1, last).Select(id => $"delivered {id}"),
            foreignServer.Output.Where(line => line.StartsWith("delivered", StringComparison.Ordinal))
        );
    }

    private static async Task<Socket> SendAsync(int port, string message)
    {
        var connection = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await connection.ConnectAsync(IPAddress.Loopback, port, Cancellation);
        await connection.SendAsync(Encoding.ASCII.GetBytes(message), Cancellation);
        return connection;
    }

    private static async Task<string> ReadToEndAsync(Socket connection)
    {
        using var reader = new StreamReader(new NetworkStream(connection));
        return await reader.ReadToEndAsync(Cancellation).WaitAsync(Until.Limit, Cancellation);
    }

    /// <summary>The test of the source: 48 servers, and three clients that share the IDs 1 to 20.</summary>
    private async Task RunPublishedTestAsync(params string[] options)
    {
        await using var sequencer = await StartAsync(ConfiguredServers, options);
        var clients = await Task.WhenAll(GetIdsAsync(7), GetIdsAsync(6), GetIdsAsync(7));
        Assert.Equal(Enumerable.Range(1, 20), clients.SelectMany(ids => ids).Order());
        Assert.All(clients, ids => Assert.Equal(ids.Order(), ids));
        for (var server = 0; server < ConfiguredServers; server++)
        {
            await AcknowledgedAsync(sequencer, server, 20);
        }

        Assert.Equal(0, await sequencer.StopAsync());
    }

    private int PortOf(int server) => _port + 1 + server;

    private int ProcessOf(RunningProgram sequencer, int server) =>
        Signals
            .DescendantsOf(sequencer.Id)
            .Single(child => Signals.CommandOf(child).Contains($":{PortOf(server)} ", StringComparison.Ordinal));

    private Task<string> AcknowledgedAsync(RunningProgram sequencer, int server, int id)
    {
        var expected = $"{PortOf(server)} Server is sending the id b'{id}'";
        return sequencer.LineAsync(line => line == expected, expected);
    }

    private IEnumerable<int> Acknowledgments(RunningProgram sequencer, int server) =>
        sequencer
            .Output.Where(line => line.StartsWith($"{PortOf(server)} Server is sending", StringComparison.Ordinal))
            .Select(line => int.Parse(line.Split('\'')[1], CultureInfo.InvariantCulture));

    private Task<Finished> RunAsync(params string[] options) =>
        RunningProgram.RunOrdoAsync(_folder.Path, ["classic", "sequencer", "--config", "config.py", .. options]);

    private async Task<RunningProgram> StartAsync(int servers, params string[] options)
    {
        var sequencer = RunningProgram.Ordo(
            _folder.Path,
            ["classic", "sequencer", "--config", "config.py", "--servers", $"{servers}", .. options]
        );
        await sequencer.LineAsync(line => line == ReadyLine);
        return sequencer;
    }

    private async Task<RunningProgram> StartServerAsync(int server, params string[] options)
    {
        var process = RunningProgram.Ordo(
            _folder.Path,
            ["classic", "sequencer", "server", $"127.0.0.1:{PortOf(server)}", .. options]
        );
        await process.LineAsync(line => line == $"Listenning on server: {PortOf(server)}");
        return process;
    }

    private async Task<RunningProgram> StartForeignServerAsync(int server, string mode)
    {
        var process = Python.Start("Sequencer/foreign_server.py", [], $"{PortOf(server)}", mode);
        await process.LineAsync(line => line == "ready");
        return process;
    }

    private async Task<IReadOnlyList<int>> GetIdsAsync(int count, int atOnce = 1, string request = "get")
    {
        await using var clients = Python.Start(
            "Sequencer/sequencer_clients.py",
            [],
            [$"{_port}", $"{count}", $"{atOnce}", request]
        );
        var ids = (await clients.FinishedAsync()).Succeeded();
        Assert.Empty(clients.Errors);
        return [.. ids.Select(id => int.Parse(id, CultureInfo.InvariantCulture))];
    }
}
