using System.Text.Json.Nodes;
using Ordo.Olympics.Faces;

namespace Ordo.Olympics.Tests;

/// <summary>All servers of the games, each a process that can be killed; one set for all tests of a class.</summary>
public class RunningGames : IAsyncLifetime
{
    public const string Secret = "3f7ec58a7fb3617730d1d458de624044";

    public const int Ports = 240; // For each server one, one 100 above for its member's peers, and one 200 above for clients of that.

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, RunningProgram> _servers = [];
    private readonly Peers _peers = new(seconds: 10);
    private readonly int _first = FreePorts.Range(Ports);

    public string Dispatcher => $"127.0.0.1:{_first}";

    public string Database => $"127.0.0.1:{_first + 1}";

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

    public async Task StartAgainAsync(string name)
    {
        await _servers[name].DisposeAsync();
        Start(name);
        await ThereAsync(_servers[name]);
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

    private void Start(string name) =>
        _servers[name] = RunningProgram.Ordo(
            _folder.Path,
            [
                "olympics",
                .. name.Split(' '),
                "--disp_port",
                $"{_first}",
                "--db_port",
                $"{_first + 1}",
                "--fes_port",
                $"{_first + 2}",
                "--n_servers",
                $"{Count}",
                .. Options,
            ]
        );
}
