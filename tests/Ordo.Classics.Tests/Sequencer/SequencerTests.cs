using System.Globalization;
using System.Net.Sockets;

namespace Ordo.Classics.Tests.Sequencer;

/// <summary>The checks of specs/s01 §9, by clients that share nothing with Ordo.</summary>
[Tier(TestTier.Integration)]
public sealed class SequencerTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.Range(10);

    [Fact]
    public async Task A_thousand_concurrent_clients_get_each_id_once_and_every_server_delivers_all_in_order()
    {
        await using var sequencer = await StartAsync(servers: 3);
        Assert.Equal(Enumerable.Range(1, 1000), (await AskAsync(1000, atOnce: 200)).Order());

        foreach (var server in Enumerable.Range(_port + 1, 3))
        {
            var start = $"{server} Server is sending the id b'";
            await sequencer.LineAsync(line => line == $"{start}1000'");
            Assert.Equal(
                Enumerable.Range(1, 1000).Select(id => $"{start}{id}'"),
                sequencer.Output.Where(line => line.StartsWith(start, StringComparison.Ordinal))
            );
        }
    }

    [Fact]
    public async Task One_of_five_servers_can_be_killed_while_clients_ask_and_comes_back()
    {
        await using var sequencer = await StartAsync(servers: 5, "--processes");
        var killed = $"127.0.0.1:{_port + 3}";
        var asking = AskAsync(600, atOnce: 50);
        await sequencer.LineAsync(line => line.EndsWith("Server is sending the id b'100'", StringComparison.Ordinal));
        Signals.KillProcess(
            Signals
                .DescendantsOf(sequencer.Id)
                .Single(child => Signals.CommandOf(child).Contains($" server {killed} ", StringComparison.Ordinal))
        );
        Assert.Equal(Enumerable.Range(1, 600), (await asking).Order());

        var again = await sequencer.ErrorAsync(line =>
            line.Contains("this starts it again: ", StringComparison.Ordinal)
        );
        await using var returned = RunningProgram.Shell(
            _folder.Path,
            "exec " + again[(again.IndexOf("again: ", StringComparison.Ordinal) + "again: ".Length)..]
        );
        await Until.TrueAsync("it delivers again", async () =>
        {
            await AskAsync(1, atOnce: 1);
            return returned.Output.Any(line =>
                line.StartsWith("Sequencer is sending request", StringComparison.Ordinal)
            );
        });
    }

    [Fact]
    public async Task Ids_go_on_above_the_last_one_after_the_sequencer_was_killed()
    {
        await using (await StartAsync(servers: 2))
        {
            Assert.Equal([1, 2, 3], await AskAsync(3, atOnce: 1));
        }

        await using var again = await StartAsync(servers: 2);
        Assert.Equal([4, 5], await AskAsync(2, atOnce: 1));
    }

    [Fact]
    public async Task A_client_that_says_nothing_gets_an_id_too()
    {
        await using var sequencer = await StartAsync(servers: 1);
        Assert.Equal([1, 2], await AskAsync(2, atOnce: 1, says: "nothing"));
    }

    [Fact]
    public async Task Garbage_and_silence_hold_nobody_up()
    {
        await using var sequencer = await StartAsync(servers: 1);
        using var silent = new TcpClient("127.0.0.1", _port);
        using var loud = new TcpClient("127.0.0.1", _port);
        await loud.GetStream().WriteAsync(new byte[100_000], TestContext.Current.CancellationToken);
        using var stranger = new TcpClient("127.0.0.1", _port + 1); // It speaks to a server, as only the sequencer does.
        await stranger.GetStream().WriteAsync(new byte[100_000], TestContext.Current.CancellationToken);
        Assert.Equal(3, (await AskAsync(3, atOnce: 1)).Distinct().Count());
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task The_interactive_client_asks_with_get_and_ignores_everything_else()
    {
        await using var sequencer = await StartAsync(servers: 1);
        var client = await RunningProgram.RunAsync(
            _folder.Path,
            Repository.Ordo,
            ["classic", "sequencer", "client", "--sequencer", $"127.0.0.1:{_port}"],
            input: "get\nput\n\nget\nquit\nget\n"
        );
        const string Prompt = "Type 'get' to trigger get_id() or 'quit' to exit: ";
        Assert.Equal(
            [$"{Prompt}Received id: 1", $"{Prompt}{Prompt}{Prompt}Received id: 2", Prompt],
            client.Succeeded()
        );
    }

    [Fact]
    public async Task A_second_start_over_the_same_data_and_a_cluster_that_is_not_there_are_one_line_each()
    {
        await using var sequencer = await StartAsync(servers: 1);
        (
            await RunningProgram.RunOrdoAsync(
                _folder.Path,
                "classic",
                "sequencer",
                "--config",
                "config.py",
                "--servers",
                "1"
            )
        ).SaysOnly(1, "is in use by another member or process");
        (
            await RunningProgram.RunOrdoAsync(
                _folder.Path,
                "classic",
                "sequencer",
                "--config",
                "config.py",
                "--server",
                "127.0.0.1:1"
            )
        ).SaysOnly(1, "no member of a cluster answers at 127.0.0.1:1");
    }

    [Theory]
    [InlineData("--servers must be 1 to 1000, not '0'", "--servers", "0")]
    [InlineData("--server must be HOST:PORT, the port from 1 to 65535, not 'here'", "--server", "here")]
    [InlineData("'start'", "start")]
    public async Task A_wrong_call_is_one_line_that_says_what_is_wrong(string words, params string[] arguments)
    {
        (await RunningProgram.RunOrdoAsync(_folder.Path, ["classic", "sequencer", .. arguments])).SaysOnly(
            2,
            words,
            "ordo classic sequencer --help"
        );
    }

    public void Dispose() => _folder.Dispose();

    private async Task<RunningProgram> StartAsync(int servers, params string[] options)
    {
        File.WriteAllText(
            _folder["config.py"],
            $"HOST = \"127.0.0.1\"\nsequencer_port = {_port}\nstart_port = {_port + 1}\nprocess_count = 48\n"
        );
        var sequencer = RunningProgram.Ordo(
            _folder.Path,
            ["classic", "sequencer", "--config", "config.py", "--servers", $"{servers}", .. options]
        );
        await sequencer.LineAsync(line => line == "Sequencer is now accepting connections...");
        return sequencer;
    }

    private async Task<IReadOnlyList<int>> AskAsync(int connections, int atOnce, string says = "get")
    {
        await using var clients = Python.Start(
            "Sequencer/sequencer_clients.py",
            [],
            $"{_port}",
            $"{connections}",
            $"{atOnce}",
            says
        );
        Assert.Equal(0, await clients.ExitAsync());
        return [.. clients.Output.Select(id => int.Parse(id, CultureInfo.InvariantCulture))];
    }
}
