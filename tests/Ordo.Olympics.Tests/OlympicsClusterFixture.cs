using System.Text.Json.Nodes;
using Ordo.Olympics.Api;

namespace Ordo.Olympics.Tests;

/// <summary>All servers of the games, each a process that can be killed; one set for all tests of a class.</summary>
public class OlympicsClusterFixture : IAsyncLifetime
{
    public const string ScoreUpdateSecret = "3f7ec58a7fb3617730d1d458de624044";

    public const int PortCount = 240; // For each server one, one 100 above for its member's peers, and one 200 above for clients of that.

    /// <summary>As with the default ports, the database has the highest address and so loses a tied election.</summary>
    private const int DatabasePortOffset = 30;

    private const int ConcurrentClients = 4;

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, TestProcess> _serverProcesses = [];
    private readonly PeerClient _peerClient = new(timeoutSeconds: 10);
    private readonly int _basePort = FreePorts.AllocateRange(PortCount);

    public string Folder => _folder.Path;

    public string DispatcherAddress => $"127.0.0.1:{_basePort}";

    public string DatabaseAddress => $"127.0.0.1:{_basePort + DatabasePortOffset}";

    public IReadOnlyList<string> FrontEndAddresses =>
        [.. Enumerable.Range(_basePort + 2, FrontEndCount).Select(port => $"127.0.0.1:{port}")];

    public IReadOnlyList<string> ServerNames =>
        ["dispatcher", .. Enumerable.Range(0, FrontEndCount).Select(number => $"frontend {number}"), "database"];

    protected virtual int FrontEndCount => 2;

    protected virtual IReadOnlyList<string> ServerArguments => [];

    public async ValueTask InitializeAsync()
    {
        ServerNames.ToList().ForEach(StartServer);
        await Task.WhenAll(_serverProcesses.Values.Select(WaitUntilStartedAsync));
        await WaitUntilAllRegisteredAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_serverProcesses.Values.Select(server => server.DisposeAsync().AsTask()));
        _peerClient.Dispose();
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    public Task KillServerAsync(string name) => _serverProcesses[name].KillAsync();

    public int GetProcessId(string name) => _serverProcesses[name].ProcessId;

    public IReadOnlyList<string> GetOutputLines(string name) => _serverProcesses[name].OutputLines;

    public async Task KillAndRestartServerAsync(string name)
    {
        await KillServerAsync(name);
        await RestartServerAsync(name);
        await WaitUntilAllRegisteredAsync();
    }

    /// <summary>Adds medals during a fault, and checks that every server then has all acknowledged ones.</summary>
    public async Task AssertNoMedalLostDuringAsync(Func<Task> fault)
    {
        var before = -1;
        await Eventually.TrueAsync("the database responds", async () =>
            (before = await GetGoldCountAsync(DatabaseAddress)) >= 0
        );
        var (acknowledged, unconfirmed) = (0, 0);
        var scenario = RunScenarioAsync();
        await Task.WhenAll(Enumerable.Range(0, ConcurrentClients).Select(_ => AddMedalsAsync()));
        await scenario;

        int[] tallies = [];
        await Eventually.TrueAsync("every server has the same tally", async () =>
        {
            tallies = await Task.WhenAll(FrontEndAddresses.Append(DatabaseAddress).Select(GetGoldCountAsync));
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
            await using var cacofonix = new OlympicsClient(DispatcherAddress, TextWriter.Null);
            string[] request = ["incrementMedalTally", "Gaul", "Gold", ScoreUpdateSecret];
            while (!scenario.IsCompleted)
            {
                var response = await cacofonix.CallFrontEndAsync(
                    isIdempotent: false,
                    TestContext.Current.CancellationToken,
                    request
                );
                Interlocked.Increment(ref PeerClient.IsSuccess(response) ? ref acknowledged : ref unconfirmed);
            }
        }
    }

    public async Task RestartServerAsync(string name)
    {
        await _serverProcesses[name].DisposeAsync();
        StartServer(name);
        await WaitUntilStartedAsync(_serverProcesses[name]);
    }

    /// <summary>Runs a server with other options than the rest, and waits until it exits.</summary>
    public async Task<ProcessResult> RunServerToExitAsync(string name, params IReadOnlyList<string> options)
    {
        await using var server = StartProcess(name, options);
        return await server.WaitForResultAsync();
    }

    /// <summary>Kills all servers and starts them again with the current options.</summary>
    public async Task RestartAllAsync()
    {
        await Task.WhenAll(_serverProcesses.Values.Select(server => server.DisposeAsync().AsTask()));
        await InitializeAsync();
    }

    public Task<JsonObject?> CallAsync(string server, string request) =>
        _peerClient.CallAsync(server, request, TestContext.Current.CancellationToken);

    public Task WaitUntilAllRegisteredAsync()
    {
        JsonObject? response = null;
        return Eventually.TrueAsync(
            () => $"all servers are listed. The dispatcher's last response was '{response}'.\n{DescribeServers()}",
            async () =>
            {
                response = await CallAsync(DispatcherAddress, "getAllServers");
                return response?["servers"]?.AsArray().Count == FrontEndCount + 1;
            }
        );
    }

    /// <summary>Returns the gold medals of Gaul at a server, or -1 if the request fails.</summary>
    private async Task<int> GetGoldCountAsync(string server)
    {
        var request = server == DatabaseAddress ? "query_medal_tally_by_team/Gaul" : "getMedalTally/Gaul";
        return (int?)(await CallAsync(server, request))?["medals"]?["Gold"] ?? -1;
    }

    private string DescribeServers() =>
        string.Join(
            '\n',
            _serverProcesses.Select(server =>
                $"{server.Key} {(server.Value.ExitCodeTask.IsCompleted ? "has exited" : "is running")}: "
                + string.Join(" | ", server.Value.ErrorLines.TakeLast(10))
            )
        );

    private static Task WaitUntilStartedAsync(TestProcess server) =>
        server.WaitForOutputLineAsync(line => line.StartsWith("Starting", StringComparison.Ordinal));

    private void StartServer(string name) => _serverProcesses[name] = StartProcess(name, ServerArguments);

    private TestProcess StartProcess(string name, IReadOnlyList<string> options) =>
        TestProcess.StartOrdo(
            _folder.Path,
            [
                "olympics",
                .. name.Split(' '),
                "--disp_port",
                $"{_basePort}",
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
