using System.Text.Json.Nodes;
using Ordo.Olympics.Api;

namespace Ordo.Olympics.Tests;

/// <summary>All servers of the games, each a process that can be killed; one set for all tests of a class.</summary>
public class RunningGames : IAsyncLifetime
{
    public const string Secret = "3f7ec58a7fb3617730d1d458de624044";

    public const int Ports = 240; // For each server one, one 100 above for its member's peers, and one 200 above for clients of that.

    /// <summary>As with the default ports, the database has the highest address and so loses a tied election.</summary>
    private const int DatabasePort = 30;

    private const int Callers = 4;

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, RunningProgram> _servers = [];
    private readonly Peers _peers = new(seconds: 10);
    private readonly int _first = FreePorts.Range(Ports);

    public string Folder => _folder.Path;

    public string Dispatcher => $"127.0.0.1:{_first}";

    public string Database => $"127.0.0.1:{_first + DatabasePort}";

    public IReadOnlyList<string> FrontEnds =>
        [.. Enumerable.Range(_first + 2, Count).Select(port => $"127.0.0.1:{port}")];

    public IReadOnlyList<string> Names =>
        ["dispatcher", .. Enumerable.Range(0, Count).Select(number => $"frontend {number}"), "database"];

    protected virtual int Count => 2;

    protected virtual IReadOnlyList<string> Options => [];

    public async ValueTask InitializeAsync()
    {
        Names.ToList().ForEach(Start);
        await Task.WhenAll(_servers.Values.Select(ThereAsync));
        await AllListedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_servers.Values.Select(server => server.DisposeAsync().AsTask()));
        _peers.Dispose();
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    public Task KillAsync(string name) => _servers[name].KillAsync();

    public int ProcessOf(string name) => _servers[name].Id;

    public IReadOnlyList<string> OutputOf(string name) => _servers[name].Output;

    public async Task KillAndStartAsync(string name)
    {
        await KillAsync(name);
        await StartAgainAsync(name);
        await AllListedAsync();
    }

    /// <summary>Adds medals during a fault, and checks that every server then has all acknowledged ones.</summary>
    public async Task CountMedalsWhileAsync(Func<Task> fault)
    {
        var before = -1;
        await Until.TrueAsync("the database responds", async () => (before = await GoldAsync(Database)) >= 0);
        var (acknowledged, unknown) = (0, 0);
        var scenario = RunScenarioAsync();
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => AddMedalsAsync()));
        await scenario;

        int[] tallies = [];
        await Until.TrueAsync("every server has the same tally", async () =>
        {
            tallies = await Task.WhenAll(FrontEnds.Append(Database).Select(GoldAsync));
            return tallies[0] >= 0 && tallies.Distinct().Count() == 1;
        });
        Assert.InRange(tallies[0] - before, acknowledged, acknowledged + unknown);

        async Task RunScenarioAsync()
        {
            await Until.TrueAsync("a medal is added before the fault", () => Volatile.Read(ref acknowledged) > 0);
            await fault();
            var soFar = Volatile.Read(ref acknowledged);
            await Until.TrueAsync("a medal is added after the fault", () => Volatile.Read(ref acknowledged) > soFar);
        }

        async Task AddMedalsAsync()
        {
            await using var cacofonix = new GamesClient(Dispatcher, TextWriter.Null);
            string[] request = ["incrementMedalTally", "Gaul", "Gold", Secret];
            while (!scenario.IsCompleted)
            {
                var response = await cacofonix.AskAsync(
                    mayRepeat: false,
                    TestContext.Current.CancellationToken,
                    request
                );
                Interlocked.Increment(ref Peers.IsSuccess(response) ? ref acknowledged : ref unknown);
            }
        }
    }

    public async Task StartAgainAsync(string name)
    {
        await _servers[name].DisposeAsync();
        Start(name);
        await ThereAsync(_servers[name]);
    }

    /// <summary>Runs a server with other options than the rest, and waits until it exits.</summary>
    public async Task<Finished> RunToExitAsync(string name, params IReadOnlyList<string> options)
    {
        await using var server = Run(name, options);
        return await server.FinishedAsync();
    }

    /// <summary>Kills all servers and starts them again with the current options.</summary>
    public async Task RestartAllAsync()
    {
        await Task.WhenAll(_servers.Values.Select(server => server.DisposeAsync().AsTask()));
        await InitializeAsync();
    }

    public Task<JsonObject?> AskAsync(string server, string request) =>
        _peers.AskAsync(server, request, TestContext.Current.CancellationToken);

    public Task AllListedAsync()
    {
        JsonObject? response = null;
        return Until.TrueAsync(
            () => $"all servers are listed. The dispatcher's last response was '{response}'.\n{DescribeServers()}",
            async () =>
            {
                response = await AskAsync(Dispatcher, "getAllServers");
                return response?["servers"]?.AsArray().Count == Count + 1;
            }
        );
    }

    /// <summary>Returns the gold medals of Gaul at a server, or -1 if the request fails.</summary>
    private async Task<int> GoldAsync(string server)
    {
        var request = server == Database ? "query_medal_tally_by_team/Gaul" : "getMedalTally/Gaul";
        return (int?)(await AskAsync(server, request))?["medals"]?["Gold"] ?? -1;
    }

    private string DescribeServers() =>
        string.Join(
            '\n',
            _servers.Select(server =>
                $"{server.Key} {(server.Value.Exited.IsCompleted ? "has exited" : "is running")}: "
                + string.Join(" | ", server.Value.Errors.TakeLast(10))
            )
        );

    private static Task ThereAsync(RunningProgram server) =>
        server.LineAsync(line => line.StartsWith("Starting", StringComparison.Ordinal));

    private void Start(string name) => _servers[name] = Run(name, Options);

    private RunningProgram Run(string name, IReadOnlyList<string> options) =>
        RunningProgram.Ordo(
            _folder.Path,
            [
                "olympics",
                .. name.Split(' '),
                "--disp_port",
                $"{_first}",
                "--db_port",
                $"{_first + DatabasePort}",
                "--fes_port",
                $"{_first + 2}",
                "--n_servers",
                $"{Count}",
                .. options,
            ]
        );
}
