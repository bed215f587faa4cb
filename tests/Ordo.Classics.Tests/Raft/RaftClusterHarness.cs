using System.Globalization;
using System.Text.Json;

namespace Ordo.Classics.Tests.Raft;

/// <summary>
/// Runs Raft servers as processes, and calls them through an independent Python client (raft_peer.py).
/// </summary>
internal sealed class RaftClusterHarness : IAsyncDisposable
{
    private static readonly string[] RequiredPythonModules = ["grpc", "grpc_tools.protoc"];

    private readonly TemporaryFolder _tempFolder = new();
    private readonly Dictionary<int, TestChildProcess> _serverProcessesById = [];
    private readonly int _basePort;
    private TestChildProcess? _pythonClientProcess;

    /// <summary>
    /// Configures <paramref name="count"/> servers and starts the first <paramref name="startedCount"/> servers, or all
    /// servers by default.
    /// </summary>
    public RaftClusterHarness(int count, int? startedCount = null)
    {
        _basePort = TestPortAllocator.AllocateTcpRange(count);
        File.WriteAllText(
            _tempFolder["config.conf"],
            string.Join('\n', Enumerable.Range(0, count).Select(id => $"{id} 127.0.0.1 {_basePort + id}"))
        );
        for (var id = 0; id < (startedCount ?? count); id++)
        {
            StartServer(id);
        }
    }

    public string FolderPath => _tempFolder.Path;

    public IReadOnlyCollection<int> RunningServerIds => _serverProcessesById.Keys;

    public TestChildProcess this[int id] => _serverProcessesById[id];

    public string GetServerAddress(int id) => $"127.0.0.1:{_basePort + id}";

    /// <summary>Returns a server's output.</summary>
    public string GetServerOutput(int id) => string.Join('\n', _serverProcessesById[id].OutputLines);

    public void StartServer(int id) =>
        _serverProcessesById[id] = TestChildProcess.StartOrdo(_tempFolder.Path, "classic", "raft", $"{id}");

    public async Task KillServerAsync(int id)
    {
        await _serverProcessesById[id].KillAndWaitAsync();
        _serverProcessesById.Remove(id);
    }

    /// <summary>
    /// Starts a Python server that implements only Raft's leader election, in place of an Ordo server.
    /// </summary>
    public async Task<TestChildProcess> StartLegacyElectionServerAsync(int id)
    {
        var server = Python.StartScript("Raft/raft_peer.py", RequiredPythonModules, "server", GetServerAddress(id));
        await server.WaitForOutputLineAsync(line => line == "listening");
        return server;
    }

    /// <summary>
    /// Starts a Python server (lab7_server.py) that also implements log replication. The harness tracks it like a
    /// running Ordo server.
    /// </summary>
    public void StartLegacyReplicationServer(int id) =>
        _serverProcessesById[id] = Python.StartScript(
            "Raft/lab7_server.py",
            RequiredPythonModules,
            $"{id}",
            _tempFolder["config.conf"]
        );

    /// <summary>Returns the last role and term that a server printed.</summary>
    public (string State, int Term) GetLastPrintedRoleAndTerm(int id)
    {
        var tokens = _serverProcessesById[id]
            .OutputLines.LastOrDefault(line => line.StartsWith("I am a ", StringComparison.Ordinal))
            ?.Split(' ', '.');
        return tokens is null ? ("", -1) : (tokens[3], int.Parse(tokens[^1], CultureInfo.InvariantCulture));
    }

    /// <summary>Waits until one server leads all running servers, and returns its ID and term.</summary>
    public async Task<(int Id, int Term)> WaitForLeaderAsync()
    {
        var leaders = new List<(int Id, int Term)>();
        await Eventually.TrueAsync("one server leads the others", () =>
        {
            var states = _serverProcessesById
                .Keys.Select(id => (Id: id, Status: GetLastPrintedRoleAndTerm(id)))
                .ToList();
            leaders =
            [
                .. states
                    .Where(server => server.Status.State == "leader")
                    .Select(server => (server.Id, server.Status.Term)),
            ];
            return leaders.Count == 1 && states.All(server => server.Status.Term == leaders[0].Term);
        });
        return leaders[0];
    }

    /// <summary>Calls an RPC method of a server through the Python client.</summary>
    /// <returns>The response as JSON, or the status code and message if the call failed.</returns>
    public async Task<string> CallRpcViaPythonClientAsync(int id, string method, object? request = null)
    {
        _pythonClientProcess ??= Python.StartScript("Raft/raft_peer.py", RequiredPythonModules, "client");
        await _pythonClientProcess.WriteInputLineAsync(
            $"{GetServerAddress(id)} {method} {JsonSerializer.Serialize(request ?? new object())}"
        );
        return await _pythonClientProcess.WaitForNextOutputLineAsync(_ => true);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _serverProcessesById.Values)
        {
            await server.DisposeAsync();
        }

        if (_pythonClientProcess is not null)
        {
            await _pythonClientProcess.DisposeAsync();
        }

        _tempFolder.Dispose();
    }
}
