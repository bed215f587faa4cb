using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Registry;
using Ordo.Systems.Olympics.Ring;
using Ordo.Systems.Olympics.Web;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Olympics.Servers;

/// <summary>Which server of the system a process is.</summary>
internal sealed record ServerRole(ServerTier Tier, IPEndPoint Address, int FrontEndId = 0);

/// <summary>What the dispatcher, the front ends and the database share: a registry, a clock and a listener.</summary>
internal sealed class OlympicsServer : IDisposable
{
    /// <summary>Earlier failures are not reported, because they are normal while other servers start.</summary>
    private const int FailuresBeforeWarning = 5;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(0.5);

    /// <summary>
    /// The paths of calls that change no state. A user may therefore open them directly in a browser.
    /// </summary>
    private static readonly string[] ReadOnlyRequestPaths =
    [
        "/getMedalTally",
        "/getScore",
        "/getAllServers",
        "/getAllFrontEndServers",
        "/query_medal_tally_by_team",
        "/query_score_by_game",
        "/query_board",
        "/ping",
        "/watch",
    ];

    private readonly ServerRole _role;
    private readonly List<Func<CancellationToken, Task>> _loops = [];

    private OlympicsServer(ServerSettings settings, ServerRole role, IRegistryStore store, Action<string> print)
    {
        _role = role;
        Settings = settings;
        RegistryStore = store;
        PrintLine = print;
        var offset = role.Tier switch
        {
            ServerTier.FrontEnd => Random.Shared.Next(1, ElectionAndClockSettings.MaxFrontEndClockOffsetSeconds + 1),
            ServerTier.Database => Random.Shared.Next(1, settings.Ring.MaxDatabaseClockOffsetSeconds + 1),
            _ => 0,
        };
        Clock = new OffsetClock(TimeProvider.System, offset);
        var self = new ServerEntry($"{role.Address}", role.Tier, Random.Shared.NextInt64(), offset, role.FrontEndId);
        Registry = new ServerRegistry(store, self);
        AddLoop(stop => Registry.HeartbeatAndDetectFailuresAsync(() => Clock.OffsetSeconds, stop));
    }

    public ServerSettings Settings { get; }
    public IRegistryStore RegistryStore { get; }
    public ServerRegistry Registry { get; }
    public OffsetClock Clock { get; }
    public HttpRpcClient RpcClient { get; } = new();
    public Action<string> PrintLine { get; }

    /// <summary>The Ordo cluster, or null without <c>--replicated</c>.</summary>
    public BackingCluster? Cluster { get; private init; }

    /// <summary>Opens the registry, and runs a server until canceled.</summary>
    /// <param name="serve">Sets up the role's endpoints and loops, and then calls <see cref="ServeAsync"/>.</param>
    public static async Task RunAsync(
        ServerSettings settings,
        ServerRole role,
        TextWriter output,
        Func<OlympicsServer, CancellationToken, Task> serve,
        CancellationToken stop
    )
    {
        await using var printer = new LinePrinter(output);
        if (settings.IsReplicated)
        {
            await using var cluster = await BackingCluster.OpenAsync(settings, role.Address, stop);
            await cluster.RunServiceWhileMemberRunsAsync(
                async token => await RunWithAsync(await cluster.OpenRegistryAsync(token), cluster, token),
                stop
            );
        }
        else if (role.Tier == ServerTier.Dispatcher)
        {
            await RunWithAsync(new MemoryRegistryStore(), cluster: null, stop);
        }
        else
        {
            using var store = new RemoteRegistryStore($"{settings.DispatcherAddress}");
            await RunWithAsync(store, cluster: null, stop);
        }

        async Task RunWithAsync(IRegistryStore store, BackingCluster? cluster, CancellationToken token)
        {
            using var server = new OlympicsServer(settings, role, store, printer.EnqueueLine) { Cluster = cluster };
            await serve(server, token);
        }
    }

    /// <summary>Adds a background loop. It is restarted if it returns, or if another server is unavailable.</summary>
    public void AddLoop(Func<CancellationToken, Task> loop) => _loops.Add(stop => RunLoopWithRetryAsync(loop, stop));

    /// <summary>Adds the endpoints and the enabled loops of the election and of clock synchronization.</summary>
    public void JoinRing(Dictionary<(string, int), RpcHandler> methods, Func<int> load)
    {
        var ring = new ElectionAndClockSyncHost(Registry, Settings.Ring, load, Clock, RpcClient, PrintLine);
        ring.MapEndpoints(methods);
        AddLoop(ring.RunElectionMessageLoopAsync);
        if (Settings.HoldsElections)
        {
            AddLoop(ring.RunPeriodicElectionsAsync);
        }

        if (Settings.SynchronizesClocks)
        {
            AddLoop(ring.RunPeriodicClockSyncAsync);
        }
    }

    /// <summary>Serves HTTP requests and runs the background loops until canceled.</summary>
    public async Task ServeAsync(RequestDelegate handleRequest, CancellationToken stop)
    {
        await using var host = new KestrelHost
        {
            IsPeerOrigin = IsKnownServerOrigin,
            IsStateChangingGet = IsStateChangingRequest,
        };
        host.ListenHttp(_role.Address);
        host.MapRoutes(app => app.UseWebSockets().Run(handleRequest));

        // The leader can adjust the clock as soon as the port is open.
        var initialOffset = Clock.OffsetSeconds;
        await host.StartAsync(stop);
        var (name, title) = _role.Tier switch
        {
            ServerTier.FrontEnd => ($"server {_role.FrontEndId}", "Front End"),
            ServerTier.Database => ("database", "Database Server"),
            _ => ("dispatcher", "Dispatcher"),
        };
        PrintLine($"Starting {name} at  {_role.Address.Address} {_role.Address.Port}");
        PrintLine($"Running {title} HTTP Server");
        if (_role.Tier != ServerTier.Dispatcher)
        {
            PrintLine($"Initial Offset of {_role.Address} is {initialOffset}");
        }

        try
        {
            await TaskGroup.RunUntilAnyEndsAsync(_loops, stop);
        }
        finally
        {
            PrintLine("Shutting down server");
        }
    }

    public void Dispose() => RpcClient.Dispose();

    private static async Task RunLoopWithRetryAsync(Func<CancellationToken, Task> loop, CancellationToken stop)
    {
        var lastError = "";
        var failureCount = 0;
        while (true)
        {
            try
            {
                await loop(stop);
            }
            catch (Exception failure) when (failure is OrdoException or RequestFailedException)
            {
                stop.ThrowIfCancellationRequested(); // A shutdown closes the registry, which is not an error.
                failureCount++;
                if (failureCount >= FailuresBeforeWarning && failure.Message != lastError)
                {
                    lastError = failure.Message;
                    StandardError.WriteLine(lastError);
                }
            }

            await Task.Delay(RetryDelay, stop);
        }
    }

    /// <summary>
    /// Returns whether a request may change state. The path decides, because the protocol uses GET for every call,
    /// including calls that change scores.
    /// </summary>
    private static bool IsStateChangingRequest(HttpRequest request)
    {
        var isQuery = ReadOnlyRequestPaths.Any(query =>
            request.Path.StartsWithSegments(query, StringComparison.Ordinal)
        );
        return !isQuery && !ScoreboardEndpoints.IsStaticFileRequest(request);
    }

    /// <summary>
    /// Returns whether the HTTP origin of a request is one of the registered servers. Such cross-origin requests are
    /// allowed, because a web page switches to another front end when the front end that served it stops.
    /// </summary>
    private bool IsKnownServerOrigin(Uri origin)
    {
        var address = origin.Host == "localhost" ? $"{IPAddress.Loopback}:{origin.Port}" : origin.Authority;
        return Registry.Read(servers => servers.Servers.ContainsKey(address));
    }
}
