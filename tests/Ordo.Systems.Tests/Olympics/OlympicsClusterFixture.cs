using System.Text.Json.Nodes;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Clients;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>Runs each Olympics server in a separate process that a test can kill.</summary>
public class OlympicsClusterFixture : IAsyncLifetime
{
    public const string ScoreUpdateSecret = "3f7ec58a7fb3617730d1d458de624044";

    // A server serves HTTP on port P. With --replicated, its embedded member uses P + 100 and P + 200.
    public const int ReservedPortCount = 240;

    /// <summary>
    /// The database server listens on the base port plus this offset. As in the default setup, it has the highest port
    /// of all servers. It therefore loses tied elections, which go to the lowest address.
    /// </summary>
    private const int DatabasePortOffset = 30;

    private const int ConcurrentClientCount = 4;

    private readonly TemporaryFolder _tempFolder = new();
    private readonly Dictionary<string, TestChildProcess> _serverProcesses = [];
    private readonly HttpRpcClient _peerClient = new(timeoutSeconds: 10);
    private readonly int _basePort = TestPortAllocator.AllocateTcpRange(ReservedPortCount);

    public string WorkingFolderPath => _tempFolder.Path;

    public string DispatcherAddress => $"127.0.0.1:{_basePort}";

    public string DatabaseAddress => $"127.0.0.1:{_basePort + DatabasePortOffset}";

    public IReadOnlyList<string> FrontEndAddresses =>
        [.. Enumerable.Range(_basePort + 2, FrontEndCount).Select(port => $"127.0.0.1:{port}")];

    public IReadOnlyList<string> ServerNames =>
        ["dispatcher", .. Enumerable.Range(0, FrontEndCount).Select(number => $"frontend {number}"), "database"];

    public int FrontEndCount { get; init; } = 2;

    public IReadOnlyList<string> ExtraServerArguments { get; init; } = ["--raffle_period", "0.2"];

    public async ValueTask InitializeAsync()
    {
        ServerNames.ToList().ForEach(StartAndTrackServer);
        await Task.WhenAll(_serverProcesses.Values.Select(WaitForServerStartupLineAsync));
        await WaitUntilAllServersRegisteredAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_serverProcesses.Values.Select(server => server.DisposeAsync().AsTask()));
        _peerClient.Dispose();
        _tempFolder.Dispose();
        GC.SuppressFinalize(this);
    }

    public Task KillServerAsync(string name) => _serverProcesses[name].KillAndWaitAsync();

    public int GetServerProcessId(string name) => _serverProcesses[name].ProcessId;

    public IReadOnlyList<string> GetServerOutputLines(string name) => _serverProcesses[name].OutputLines;

    public bool HasPrinted(string text) => CountPrinted(text) > 0;

    public int CountPrinted(string text) =>
        _serverProcesses
            .Values.SelectMany(server => server.OutputLines)
            .Count(line => line.Contains(text, StringComparison.Ordinal));

    public Task SendReadsAsync(string frontEnd) =>
        Task.WhenAll(Enumerable.Range(0, 10).Select(_ => CallServerAsync(frontEnd, "getScore/Luge")));

    public Task ReadUntilRaffleIsWonAsync(string frontEnd) =>
        Eventually.TrueAsync("the dispatcher draws a winner", async () =>
        {
            await SendReadsAsync(frontEnd);
            return HasPrinted("Winner of Raffle is (");
        });

    public async Task KillAndRestartServerAsync(string name)
    {
        await KillServerAsync(name);
        await RestartServerAsync(name);
        await WaitUntilAllServersRegisteredAsync();
    }

    /// <summary>
    /// Adds medals while <paramref name="fault"/> runs. Then checks that no server has lost an acknowledged medal.
    /// </summary>
    public async Task AssertNoMedalLostDuringAsync(Func<Task> fault)
    {
        var before = -1;
        await Eventually.TrueAsync("the database responds", async () =>
            (before = await GetGaulGoldMedalCountAsync(DatabaseAddress)) >= 0
        );
        var (acknowledged, unconfirmed) = (0, 0);
        var scenario = RunScenarioAsync();
        await Task.WhenAll(Enumerable.Range(0, ConcurrentClientCount).Select(_ => AddMedalsAsync()));
        await scenario;

        int[] tallies = [];
        await Eventually.TrueAsync("every server has the same tally", async () =>
        {
            tallies = await Task.WhenAll(FrontEndAddresses.Append(DatabaseAddress).Select(GetGaulGoldMedalCountAsync));
            return tallies[0] >= 0 && tallies.Distinct().Count() == 1;
        });
        Assert.InRange(tallies[0] - before, acknowledged, acknowledged + unconfirmed);

        async Task RunScenarioAsync()
        {
            await Eventually.TrueAsync("a medal is added before the fault", () => Volatile.Read(ref acknowledged) > 0);
            await fault();
            var acknowledgedAfterFault = Volatile.Read(ref acknowledged);
            await Eventually.TrueAsync("a medal is added after the fault", () =>
                Volatile.Read(ref acknowledged) > acknowledgedAfterFault
            );
        }

        async Task AddMedalsAsync()
        {
            await using var cacofonix = new OlympicsClient(DispatcherAddress, _ => { });
            while (!scenario.IsCompleted)
            {
                var response = await cacofonix.AddMedalAsync(
                    "Gaul",
                    "Gold",
                    ScoreUpdateSecret,
                    TestContext.Current.CancellationToken
                );
                Interlocked.Increment(
                    ref HttpRpcClient.IsSuccessResponse(response) ? ref acknowledged : ref unconfirmed
                );
            }
        }
    }

    public async Task RestartServerAsync(string name)
    {
        await _serverProcesses[name].DisposeAsync();
        StartAndTrackServer(name);
        await WaitForServerStartupLineAsync(_serverProcesses[name]);
    }

    /// <summary>Runs one server with its own command-line options, and waits until it exits.</summary>
    public async Task<ProcessResult> RunServerToExitAsync(string name, params IReadOnlyList<string> options)
    {
        await using var server = StartServerProcess(name, options);
        return await server.WaitForResultAsync();
    }

    public Task<JsonObject?> CallServerAsync(string server, string request) =>
        _peerClient.CallAsync(server, request, TestContext.Current.CancellationToken);

    public Task WaitUntilAllServersRegisteredAsync()
    {
        JsonObject? response = null;
        return Eventually.TrueAsync(
            () =>
                $"all servers are listed. The dispatcher's last response was '{response}'.\n{FormatServerProcessStatuses()}",
            async () =>
            {
                response = await CallServerAsync(DispatcherAddress, "getAllServers");
                return response?["servers"]?.AsArray().Count == FrontEndCount + 1;
            }
        );
    }

    /// <summary>
    /// Returns the number of gold medals that a server reports for the team Gaul, or -1 if the request fails.
    /// </summary>
    private async Task<int> GetGaulGoldMedalCountAsync(string server)
    {
        var request = server == DatabaseAddress ? "query_medal_tally_by_team/Gaul" : "getMedalTally/Gaul";
        return (int?)(await CallServerAsync(server, request))?["medals"]?["Gold"] ?? -1;
    }

    private string FormatServerProcessStatuses() =>
        string.Join(
            '\n',
            _serverProcesses.Select(server =>
                $"{server.Key} {(server.Value.ExitCodeTask.IsCompleted ? "has exited" : "is running")}: "
                + string.Join(" | ", server.Value.ErrorLines.TakeLast(10))
            )
        );

    private static Task WaitForServerStartupLineAsync(TestChildProcess server) =>
        server.WaitForOutputLineAsync(line => line.StartsWith("Starting", StringComparison.Ordinal));

    private void StartAndTrackServer(string name) =>
        _serverProcesses[name] = StartServerProcess(name, ExtraServerArguments);

    /// <summary>Starts a command with the ports of this system. The caller disposes the process.</summary>
    public TestChildProcess StartServerProcess(
        string name,
        IReadOnlyList<string> options,
        int? dispatcherPort = null
    ) =>
        SystemsProcess.Start(
            _tempFolder.Path,
            [
                "olympics",
                .. name.Split(' '),
                "--disp_port",
                $"{dispatcherPort ?? _basePort}",
                "--db_port",
                $"{_basePort + DatabasePortOffset}",
                "--fes_port",
                $"{_basePort + 2}",
                "--n_servers",
                $"{FrontEndCount}",
                .. options,
            ]
        );
}
