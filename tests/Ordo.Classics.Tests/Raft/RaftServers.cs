using System.Globalization;
using System.Text.Json;

namespace Ordo.Classics.Tests.Raft;

/// <summary>Servers of a configuration as processes, and a foreign client that calls them (raft_peer.py).</summary>
internal sealed class RaftServers : IAsyncDisposable
{
    private static readonly string[] Needs = ["grpc", "grpc_tools.protoc"];

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<int, RunningProgram> _running = [];
    private readonly int _port;
    private RunningProgram? _client;

    /// <summary>Configures some servers, and starts the first of them.</summary>
    public RaftServers(int count, int? started = null)
    {
        _port = FreePorts.Range(count);
        File.WriteAllText(
            _folder["config.conf"],
            string.Join('\n', Enumerable.Range(0, count).Select(id => $"{id} 127.0.0.1 {_port + id}"))
        );
        for (var id = 0; id < (started ?? count); id++)
        {
            Start(id);
        }
    }

    public string Folder => _folder.Path;

    public IReadOnlyCollection<int> Running => _running.Keys;

    public RunningProgram this[int id] => _running[id];

    public string AddressOf(int id) => $"127.0.0.1:{_port + id}";

    /// <summary>What a server has printed.</summary>
    public string LinesOf(int id) => string.Join('\n', _running[id].Output);

    public void Start(int id) => _running[id] = RunningProgram.Ordo(_folder.Path, "classic", "raft", $"{id}");

    public async Task KillAsync(int id)
    {
        await _running[id].KillAsync();
        _running.Remove(id);
    }

    /// <summary>A server of the election lab, written in Python, in the place of one of ours.</summary>
    public async Task<RunningProgram> StartForeignAsync(int id)
    {
        var server = Python.Start("Raft/raft_peer.py", Needs, "server", AddressOf(id));
        await server.LineAsync(line => line == "listens");
        return server;
    }

    /// <summary>
    /// Starts a Python server of the log replication lab (lab7_server.py). It counts among the running servers.
    /// </summary>
    public void StartLab7(int id) =>
        _running[id] = Python.Start("Raft/lab7_server.py", Needs, $"{id}", _folder["config.conf"]);

    /// <summary>What a server printed last about itself.</summary>
    public (string State, int Term) StateOf(int id)
    {
        var words = _running[id]
            .Output.LastOrDefault(line => line.StartsWith("I am a ", StringComparison.Ordinal))
            ?.Split(' ', '.');
        return words is null ? ("", -1) : (words[3], int.Parse(words[^1], CultureInfo.InvariantCulture));
    }

    /// <summary>The one that leads all that run, and its term; waits for it.</summary>
    public async Task<(int Id, int Term)> LeaderAsync()
    {
        var leaders = new List<(int Id, int Term)>();
        await Until.TrueAsync("one server leads the others", () =>
        {
            var states = _running.Keys.Select(id => (Id: id, Now: StateOf(id))).ToList();
            leaders =
            [
                .. states.Where(server => server.Now.State == "leader").Select(server => (server.Id, server.Now.Term)),
            ];
            return leaders.Count == 1 && states.All(server => server.Now.Term == leaders[0].Term);
        });
        return leaders[0];
    }

    /// <summary>Calls a server as a client of others does.</summary>
    /// <returns>The answer as JSON; for a call that failed its code and text.</returns>
    public async Task<string> CallAsync(int id, string method, object? request = null)
    {
        _client ??= Python.Start("Raft/raft_peer.py", Needs, "client");
        await _client.TypeAsync($"{AddressOf(id)} {method} {JsonSerializer.Serialize(request ?? new object())}");
        return await _client.NextAsync(_ => true);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _running.Values)
        {
            await server.DisposeAsync();
        }

        if (_client is not null)
        {
            await _client.DisposeAsync();
        }

        _folder.Dispose();
    }
}
