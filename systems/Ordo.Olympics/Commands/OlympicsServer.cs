using System.CommandLine;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Olympics.Api;
using Ordo.Olympics.Core;
using Ordo.Olympics.Web;
using Ordo.Systems;
using Ordo.Systems.Hosting;

namespace Ordo.Olympics.Commands;

/// <summary>The parts that differ between a front end, the database server and the dispatcher.</summary>
/// <param name="HandleRequest">Handles the server's HTTP requests.</param>
/// <param name="BackgroundLoops">
/// The server's background loops. The server restarts any loop that returns, or that fails with a cluster or I/O error.
/// </param>
internal sealed record TierHandlerAndLoops(
    RequestDelegate HandleRequest,
    IReadOnlyList<Func<CancellationToken, Task>> BackgroundLoops
);

/// <summary>
/// Hosts a front end, database or dispatcher, with its cluster client, server registry, clock and HTTP listener.
/// </summary>
internal sealed class OlympicsServer : IAsyncDisposable
{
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

    private readonly IOrdoClient _clusterClient;
    private readonly ServerTier _tier;
    private readonly List<IAsyncDisposable> _replicas = [];
    private readonly List<IDisposable> _resourcesToDispose = [];

    private OlympicsServer(IOrdoClient cluster, ServerTier tier, ElectionAndClockSettings ring, Action<string> print)
    {
        (_clusterClient, _tier) = (cluster, tier);
        Clock = new OffsetClock(
            TimeProvider.System,
            tier switch
            {
                ServerTier.FrontEnd => Random.Shared.Next(
                    1,
                    ElectionAndClockSettings.MaxFrontEndClockOffsetSeconds + 1
                ),
                ServerTier.Database => Random.Shared.Next(1, ring.MaxDatabaseClockOffsetSeconds + 1),
                _ => 0,
            }
        );
        // Clients wait only one second for the dispatcher, so its own calls need a shorter timeout.
        RpcClient = new HttpRpcClient(tier == ServerTier.Dispatcher ? 0.3 : 1);
        PrintLine = print;
    }

    public ServerRegistry Registry { get; private set; } = null!;
    public OffsetClock Clock { get; }
    public HttpRpcClient RpcClient { get; }
    public Action<string> PrintLine { get; }

    /// <summary>Runs a server until canceled.</summary>
    public static async Task RunAsync(
        OlympicsCliOptions options,
        ParseResult parseResult,
        ServerTier tier,
        IPEndPoint address,
        int number,
        string startupMessage,
        Func<OlympicsServer, CancellationToken, Task<TierHandlerAndLoops>> createHandlers,
        CancellationToken stop
    )
    {
        await using var printer = new LinePrinter(parseResult.InvocationConfiguration.Output);
        await using var cluster = await options.OpenClusterAsync(parseResult, address, stop);
        await cluster.RunServiceWhileMemberRunsAsync(
            async serverStop =>
            {
                await using var server = new OlympicsServer(
                    cluster.Client,
                    tier,
                    options.GetElectionAndClockSettings(parseResult),
                    printer.EnqueueLine
                );
                server.Registry = new ServerRegistry(
                    await server.OpenReplicaAsync<ReplicatedServerRegistry>("olympics-servers", serverStop),
                    new ServerEntry($"{address}", tier, Random.Shared.NextInt64(), server.Clock.OffsetSeconds, number)
                );
                List<Func<CancellationToken, Task>> loops = [];
                if (tier != ServerTier.Dispatcher) // The dispatcher never reads or writes scores.
                {
                    var guard = options.CreateStoreSelectionGuard(parseResult, server.Registry);
                    await guard.RegisterOrSwitchStoreAsync(tier, serverStop);
                    loops.Add(guard.ThrowWhenStoreSwitchesAsync);
                }

                var handlers = await createHandlers(server, serverStop);
                await server.ServeHttpAndRunLoopsAsync(
                    address,
                    startupMessage,
                    handlers with
                    {
                        BackgroundLoops = [.. handlers.BackgroundLoops, .. loops],
                    },
                    serverStop
                );
            },
            stop
        );
    }

    /// <summary>Opens a replica of a topic's state, and retries until the cluster has a quorum.</summary>
    public async Task<IReplica<T>> OpenReplicaAsync<T>(string name, CancellationToken stop)
        where T : class, new()
    {
        while (true)
        {
            try
            {
                var replica = await _clusterClient.GetTopic(name).JoinAsync<T>(cancellationToken: stop);
                _replicas.Add(replica);
                return replica;
            }
            catch (OrdoUnavailableException failure)
            {
                StandardError.WriteLine(
                    "Waiting until at least two of the three cluster members (the database server, front "
                        + $"end 0 and front end 1) are available. The last attempt failed: {failure.Message}"
                );
            }
        }
    }

    /// <summary>Registers a resource to be disposed together with this server, and returns the resource.</summary>
    public T RegisterForDispose<T>(T resource)
        where T : IDisposable
    {
        _resourcesToDispose.Add(resource);
        return resource;
    }

    public async ValueTask DisposeAsync()
    {
        _resourcesToDispose.ForEach(resource => resource.Dispose());
        RpcClient.Dispose();
        foreach (var replica in _replicas)
        {
            await replica.DisposeAsync();
        }
    }

    /// <summary>
    /// Runs a loop, and restarts it one second after it returns or fails with a cluster or I/O error.
    /// </summary>
    private static async Task RunLoopWithRetryAsync(Func<CancellationToken, Task> loop, CancellationToken stop)
    {
        for (var lastError = ""; ; )
        {
            try
            {
                await loop(stop);
            }
            catch (Exception failure) when (failure is OrdoException or IOException)
            {
                stop.ThrowIfCancellationRequested(); // A shutdown closes the replicas, which is not an error.
                if (failure.Message != lastError)
                {
                    StandardError.WriteLine(lastError = failure.Message);
                }
            }

            await Task.Delay(TimeSpan.FromSeconds(1), stop);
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

    private async Task ServeHttpAndRunLoopsAsync(
        IPEndPoint address,
        string startupMessage,
        TierHandlerAndLoops handlers,
        CancellationToken stop
    )
    {
        await using var host = new KestrelHost
        {
            IsPeerOrigin = IsKnownServerOrigin,
            IsStateChangingGet = IsStateChangingRequest,
        };
        host.ListenHttp(address);
        host.MapRoutes(app => app.UseWebSockets().Run(handlers.HandleRequest));
        // Read the initial offset before opening the port, because the leader can adjust the clock as soon as the port
        // is open.
        var initialOffset = Clock.OffsetSeconds;
        await host.StartAsync(stop);
        PrintLine($"{startupMessage} {address.Address} {address.Port}");
        var tierName = _tier switch
        {
            ServerTier.FrontEnd => "Front End",
            ServerTier.Database => "Database Server",
            _ => "Dispatcher",
        };
        PrintLine($"Running {tierName} HTTP Server");
        if (_tier != ServerTier.Dispatcher)
        {
            PrintLine($"Initial Offset of {address} is {initialOffset}");
        }

        try
        {
            Func<CancellationToken, Task> heartbeatLoop = token =>
                Registry.HeartbeatAndDetectFailuresAsync(() => Clock.OffsetSeconds, token);
            await await Task.WhenAny(
                handlers.BackgroundLoops.Append(heartbeatLoop).Select(loop => RunLoopWithRetryAsync(loop, stop))
            );
        }
        finally
        {
            PrintLine("Shutting down server");
        }
    }
}
