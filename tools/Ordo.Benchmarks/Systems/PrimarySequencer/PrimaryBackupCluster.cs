using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Systems.PrimarySequencer;

/// <summary>Three server processes of <c>ordo systems primary</c>, and the IDs that they have issued.</summary>
internal sealed class PrimaryBackupCluster(string directory, string protocol) : IAsyncDisposable
{
    public const int ServerCount = 3;

    private const int ClientPortOffset = 1000;

    private static readonly TimeSpan ServerReadyTimeout = TimeSpan.FromMinutes(1);

    private readonly Dictionary<int, ChildProcess> _processesByServerId = [];
    private readonly HashSet<long> _seenIds = [];
    private int _firstPort;

    /// <summary>The server that most recently reported that it is the primary.</summary>
    public int PrimaryServerId { get; private set; }

    public int CheckedIdCount => _seenIds.Count;

    private string ConfigPath => Path.Combine(directory, "config.json");

    public async Task StartAsync(CancellationToken stop)
    {
        _firstPort = FindFreeBasePort();
        await File.WriteAllTextAsync(ConfigPath, $$"""{"PORT_START_RANGE": {{_firstPort}}}""", stop);
        await Task.WhenAll(Enumerable.Range(1, ServerCount).Select(server => StartServerAsync(server, stop)));
    }

    public async Task StartServerAsync(int server, CancellationToken stop)
    {
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        string[] options = ["--config", ConfigPath, "--data", directory, "--protocol", protocol];
        _processesByServerId[server] = ChildProcess.Start(
            ["systems", "primary", "server", $"{server}", .. options],
            OnLine,
            configureEnvironment: environment => ChildRuntimeSettings.ApplyToEnvironment(environment, ServerCount),
            executable: Repository.SystemsExecutablePath
        );
        if (
            await Task.WhenAny(ready.Task, _processesByServerId[server].ExitTask, Task.Delay(ServerReadyTimeout, stop))
            != ready.Task
        )
        {
            stop.ThrowIfCancellationRequested();
            throw new CommandException($"Server {server} did not become ready.");
        }

        void OnLine(string line)
        {
            if (line.EndsWith("is the primary server", StringComparison.Ordinal))
            {
                PrimaryServerId = server;
            }
            else if (line.EndsWith("is READY", StringComparison.Ordinal))
            {
                ready.TrySetResult();
            }
        }
    }

    /// <summary>Sends SIGKILL to a server and waits until it has ended.</summary>
    public async Task KillServerAsync(int server)
    {
        _processesByServerId.Remove(server, out var process);
        await process!.KillAsync();
        process.Dispose();
    }

    public GetIdConnection CreateConnection(int server) => new(_firstPort + ClientPortOffset + server - 1);

    /// <exception cref="CommandException">The ID was issued before.</exception>
    public void CheckUnique(long id)
    {
        lock (_seenIds)
        {
            if (!_seenIds.Add(id))
            {
                throw new CommandException($"ID {id} was issued twice.");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _processesByServerId.Keys.ToList())
        {
            await KillServerAsync(server);
        }
    }

    /// <summary>
    /// Returns the first port of a free range. The servers use the low ports of the range for peers, and the high ports
    /// for clients.
    /// </summary>
    private static int FindFreeBasePort() => LocalPorts.FindFreePortRangeStart(ClientPortOffset + ServerCount);
}
