using System.Globalization;
using System.Text;
using System.Xml.Linq;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Primary;

/// <summary>Three server processes of <c>ordo classic primary</c>, and a client that checks their IDs.</summary>
internal sealed class PrimaryBackupCluster(string directory, string protocol) : IAsyncDisposable
{
    public const int ServerCount = 3;

    private const int ClientPortOffset = 1000;
    private const string GetIdRequestXml = "<methodCall><methodName>get_id</methodName></methodCall>";

    private static readonly TimeSpan ServerReadyTimeout = TimeSpan.FromMinutes(1);

    private readonly int _firstPort = FindFreeBasePort();
    private readonly Dictionary<int, ChildProcess> _processesByServerId = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly HashSet<long> _seenIds = [];

    /// <summary>The server that most recently reported that it is the primary.</summary>
    public int PrimaryServerId { get; private set; }

    public int CheckedIdCount => _seenIds.Count;

    private string ConfigPath => Path.Combine(directory, "config.json");

    public async Task StartAsync(CancellationToken stop)
    {
        Directory.CreateDirectory(directory);
        await File.WriteAllTextAsync(ConfigPath, $$"""{"PORT_START_RANGE": {{_firstPort}}}""", stop);
        await Task.WhenAll(Enumerable.Range(1, ServerCount).Select(server => StartServerAsync(server, stop)));
    }

    public async Task StartServerAsync(int server, CancellationToken stop)
    {
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        string[] options = ["--config", ConfigPath, "--data", directory, "--protocol", protocol];
        _processesByServerId[server] = ChildProcess.Start(
            ["classic", "primary", "server", $"{server}", .. options],
            OnLine,
            configureEnvironment: environment => ChildRuntimeSettings.ApplyToEnvironment(environment, ServerCount)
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

    /// <exception cref="CommandException">The server returned a fault, or an ID that was issued before.</exception>
    public async Task RequestIdAndCheckUniqueAsync(int server, CancellationToken stop)
    {
        var address = new Uri($"http://127.0.0.1:{_firstPort + ClientPortOffset + server - 1}/RPC2");
        using var call = new StringContent(GetIdRequestXml, Encoding.UTF8, "text/xml");
        using var response = await _http.PostAsync(address, call, stop);
        var body = XElement.Parse(await response.Content.ReadAsStringAsync(stop));
        var result = body.Element("params") ?? throw new CommandException($"Server {server} failed: {body.Value}");
        var id = long.Parse(result.Value, CultureInfo.InvariantCulture);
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
        _http.Dispose();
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
