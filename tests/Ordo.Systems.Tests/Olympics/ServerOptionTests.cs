using System.Net;
using Ordo.CommandLine;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>Tests the document's ways to start the servers.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class ServerOptionTests
{
    private const string LeaderLine = "I am the leader";
    private const string DrawLine = "Winner of Raffle";

    [Fact]
    public async Task Without_leader_election_only_a_request_starts_an_election()
    {
        await using var olympics = CreateSystemWithout("--is_leader_election");
        await olympics.InitializeAsync();

        await olympics.ReadUntilRaffleIsWonAsync(olympics.FrontEndAddresses[0]);
        Assert.False(olympics.HasPrinted(LeaderLine));

        await olympics.CallServerAsync(olympics.DatabaseAddress, "newElection");
        await Eventually.TrueAsync("a leader is elected", () => olympics.HasPrinted(LeaderLine));
    }

    [Fact]
    public async Task Without_clock_sync_the_leader_leaves_the_clocks_alone()
    {
        await using var olympics = CreateSystemWithout("--is_clock_sync");
        await olympics.InitializeAsync();
        await Eventually.TrueAsync("a leader is elected", () => olympics.HasPrinted(LeaderLine));
        var frontEndClock = await GetClockAsync(olympics.FrontEndAddresses[0]);
        await olympics.CallServerAsync(olympics.DatabaseAddress, "setClock/0/500");

        var earlierDrawCount = olympics.CountPrinted(DrawLine);
        await Eventually.TrueAsync("ten periods have passed", () =>
            olympics.CountPrinted(DrawLine) >= earlierDrawCount + 10
        );

        // A synchronization would move only the clock of the server that does not lead, which can be either of them.
        Assert.Equal("500", await GetClockAsync(olympics.DatabaseAddress));
        Assert.Equal(frontEndClock, await GetClockAsync(olympics.FrontEndAddresses[0]));

        async Task<string> GetClockAsync(string server) =>
            Assert.IsType<string>((string?)(await olympics.CallServerAsync(server, "getClock/0"))?["clock"]);
    }

    [Fact]
    public async Task Without_the_raffle_the_dispatcher_draws_no_winner()
    {
        await using var olympics = CreateSystemWithout("--is_raffle");
        await olympics.InitializeAsync();

        await ReadUntilRaffleHasEntryAsync(olympics, olympics.FrontEndAddresses[0]);
        await Eventually.TrueAsync("a leader is elected", () => olympics.HasPrinted(LeaderLine));

        Assert.False(olympics.HasPrinted(DrawLine));
    }

    [Fact]
    public async Task Without_the_total_order_no_read_enters_the_raffle()
    {
        await using var olympics = new OlympicsClusterFixture { FrontEndCount = 1 };
        await using var up = olympics.StartServerProcess(
            "up",
            ["--is_total_order", "False", "--raffle_period", "0.05"]
        );
        await up.WaitForOutputLineAsync(line => line == "Press CTRL+C to exit");

        var earlierDrawCount = GetDraws().Count;
        await Eventually.TrueAsync("the dispatcher has drawn ten more times", async () =>
        {
            await olympics.SendReadsAsync(olympics.FrontEndAddresses[0]);
            return GetDraws().Count >= earlierDrawCount + 10;
        });

        Assert.All(GetDraws(), line => Assert.Equal("Winner of Raffle is No Winner Yet", line));

        List<string> GetDraws() =>
            [.. up.OutputLines.Where(line => line.StartsWith("Winner", StringComparison.Ordinal))];
    }

    [Fact]
    public async Task A_front_end_on_another_address_joins_a_running_server()
    {
        await using var olympics = new OlympicsClusterFixture { FrontEndCount = 1 };
        await using var server = olympics.StartServerProcess("server", ["--is_raffle", "False"]);
        await server.WaitForOutputLineAsync(line => line == "Press CTRL+C to exit");
        await using var database = olympics.StartServerProcess("database", []);
        await olympics.WaitUntilAllServersRegisteredAsync();

        await using var frontEnd = olympics.StartServerProcess("frontend 1", ["--fes_ip", "127.0.0.2"]);
        var address = $"127.0.0.2:{IPEndPoint.Parse(olympics.FrontEndAddresses[0]).Port + 1}";

        await Eventually.TrueAsync("the dispatcher assigns the new front end", async () =>
            (string?)(await olympics.CallServerAsync(olympics.DispatcherAddress, "getServer"))?["server"] == address
        );
        await olympics.CallServerAsync(address, $"setScore/Luge/3/7/{OlympicsClusterFixture.ScoreUpdateSecret}");
        var score = await olympics.CallServerAsync(olympics.DatabaseAddress, "query_score_by_game/Luge");
        Assert.Equal(7, (int?)score?["scores"]?["Gaul"]);
        Assert.EndsWith(", 1)", await ReadUntilRaffleHasEntryAsync(olympics, address), StringComparison.Ordinal);
        Assert.Equal(0, await server.InterruptAndWaitAsync());
    }

    [Fact]
    public async Task Startup_fails_if_a_server_dies_before_it_registers()
    {
        await using var olympics = new OlympicsClusterFixture { FrontEndCount = 1 };
        await using var up = await StartWithSuspendedDispatcherAsync(olympics);
        await up.WaitForOutputLineAsync(line => line == "Running Front End HTTP Server");

        UnixProcess.Kill(FindChild(up, "frontend"));
        UnixProcess.Resume(FindChild(up, "dispatcher"));

        await Eventually.TrueAsync("the startup ends", () => up.ExitCodeTask.IsCompleted || IsReady());
        Assert.False(IsReady(), "The system reported that it is ready, although its front end never registered.");
        Assert.Equal(CommandException.FailureExitCode, (await up.WaitForResultAsync()).ExitCode);
        Assert.Contains(up.ErrorLines, line => line.Contains("before it was ready", StringComparison.Ordinal));

        bool IsReady() => up.OutputLines.Any(line => line == "Press CTRL+C to exit");
    }

    [Theory]
    [InlineData("up", 1, "Set --n_servers")]
    [InlineData("frontend 0 --fes_ip 127.0.0.2", 2, "Omit --fes_ip")]
    [InlineData("frontend 1 --fes_ip 127.0.0.2", 2, "Omit --fes_ip")]
    public async Task Options_that_leave_out_a_cluster_member_are_rejected(string command, int frontEnds, string advice)
    {
        await using var olympics = new OlympicsClusterFixture { FrontEndCount = frontEnds };
        await using var server = olympics.StartServerProcess(command, ["--replicated"]);

        Assert.Equal(CommandException.UsageExitCode, (await server.WaitForResultAsync()).ExitCode);
        Assert.Contains(server.ErrorLines, line => line.Contains(advice, StringComparison.Ordinal));
    }

    /// <summary>All features have the same short period, so the enabled ones show that it has passed.</summary>
    private static OlympicsClusterFixture CreateSystemWithout(string flag) =>
        new()
        {
            FrontEndCount = 1,
            ExtraServerArguments =
            [
                flag,
                "False",
                "--election_period",
                "0.05",
                "--raffle_period",
                "0.05",
                "--rho",
                "100",
            ],
        };

    /// <summary>
    /// Runs <c>up</c>, and suspends the dispatcher before it opens its port, so that no server can have registered. If
    /// the dispatcher was faster than the test, the system is started again.
    /// </summary>
    private static async Task<TestChildProcess> StartWithSuspendedDispatcherAsync(OlympicsClusterFixture olympics)
    {
        TestChildProcess? up = null;
        await Eventually.TrueAsync("the dispatcher is suspended before it listens", async () =>
        {
            up = olympics.StartServerProcess("up", []);
            await Eventually.TrueAsync("the dispatcher's process exists", () => FindChild(up, "dispatcher") != 0);
            var dispatcher = FindChild(up, "dispatcher");
            UnixProcess.Suspend(dispatcher);
            if (TestPortAllocator.IsTcpPortFree(IPEndPoint.Parse(olympics.DispatcherAddress).Port))
            {
                return true;
            }

            UnixProcess.Resume(dispatcher);
            await up.TerminateAndWaitAsync();
            await up.DisposeAsync();
            return false;
        });
        return up!;
    }

    private static int FindChild(TestChildProcess parent, string role) =>
        UnixProcess
            .GetChildProcessIds(parent.ProcessId)
            .FirstOrDefault(id => UnixProcess.GetCommandLine(id).Contains($" {role} ", StringComparison.Ordinal));

    /// <summary>Reads from a front end until front end 0 has a raffle entry, and returns that entry.</summary>
    private static async Task<string> ReadUntilRaffleHasEntryAsync(OlympicsClusterFixture olympics, string frontEnd)
    {
        var entry = "";
        await Eventually.TrueAsync("the raffle has an entry", async () =>
        {
            await olympics.SendReadsAsync(frontEnd);
            var response = await olympics.CallServerAsync(olympics.FrontEndAddresses[0], "chooseRaffleWinner/0");
            entry = $"{response?["winner"]}";
            return entry.StartsWith('(');
        });
        return entry;
    }
}
