using System.CommandLine;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Olympics.Api;
using Ordo.Olympics.Core;
using Ordo.Olympics.Web;
using Ordo.Systems.Hosting;

namespace Ordo.Olympics.Commands;

/// <summary>What one tier does.</summary>
/// <param name="Answer">Handles its HTTP requests.</param>
/// <param name="Loops">Its background loops. One that returns or loses the cluster is started again.</param>
internal sealed record Work(RequestDelegate Answer, IReadOnlyList<Func<CancellationToken, Task>> Loops);

/// <summary>
/// What every server of the games stands on: the cluster, the list of all servers, its clock and its port.
/// </summary>
internal sealed class GamesServer : IAsyncDisposable
{
    /// <summary>The calls that a user may type into the address bar of a browser.</summary>
    private static readonly string[] Queries =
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

    private readonly IOrdoClient _cluster;
    private readonly Tier _tier;
    private readonly List<IAsyncDisposable> _replicas = [];
    private readonly List<IDisposable> _resources = [];

    private GamesServer(IOrdoClient cluster, Tier tier, RingSettings ring, Action<string> print)
    {
        (_cluster, _tier) = (cluster, tier);
        Clock = new GamesClock(
            TimeProvider.System,
            tier switch
            {
                Tier.FrontEnd => Random.Shared.Next(1, RingSettings.MaxFrontEndOffset + 1),
                Tier.Database => Random.Shared.Next(1, ring.MaxDatabaseOffset + 1),
                _ => 0,
            }
        );
        Peers = new Peers(tier == Tier.Dispatcher ? 0.3 : 1); // Whoever asks the dispatcher waits no longer than a second.
        Print = print;
    }

    public Registry Registry { get; private set; } = null!;
    public GamesClock Clock { get; }
    public Peers Peers { get; }
    public Action<string> Print { get; }

    /// <summary>Runs a server until told to stop.</summary>
    public static async Task RunAsync(
        GamesOptions options,
        ParseResult parsed,
        Tier tier,
        IPEndPoint address,
        int number,
        string greeting,
        Func<GamesServer, CancellationToken, Task<Work>> create,
        CancellationToken stop
    )
    {
        await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output);
        await using var cluster = await options.OpenAsync(parsed, address, stop);
        await cluster.RunAsync(
            async end =>
            {
                await using var server = new GamesServer(cluster.Client, tier, options.Ring(parsed), printer.Print);
                server.Registry = new Registry(
                    await server.JoinAsync<SharedServers>("olympics-servers", end),
                    new ServerEntry($"{address}", tier, Random.Shared.NextInt64(), server.Clock.Offset, number)
                );
                List<Func<CancellationToken, Task>> loops = [];
                if (tier != Tier.Dispatcher) // The dispatcher never reads or writes scores.
                {
                    var guard = options.CreateStoreGuard(parsed, server.Registry);
                    await guard.JoinAsync(tier, end);
                    loops.Add(guard.WatchAsync);
                }

                var work = await create(server, end);
                await server.ServeAsync(address, greeting, work with { Loops = [.. work.Loops, .. loops] }, end);
            },
            stop
        );
    }

    /// <summary>Loads a state as soon as a majority is there.</summary>
    public async Task<IReplica<T>> JoinAsync<T>(string name, CancellationToken stop)
        where T : class, new()
    {
        while (true)
        {
            try
            {
                var replica = await _cluster.Topic(name).JoinAsync<T>(cancellationToken: stop);
                _replicas.Add(replica);
                return replica;
            }
            catch (OrdoNotDoneException failure) when (failure is not OrdoRefusedException)
            {
                ErrorLine.Tell($"Waiting for a quorum of the database and front ends 0 and 1: {failure.Message}");
            }
        }
    }

    /// <summary>Returns a resource, which is disposed together with this server.</summary>
    public T Own<T>(T resource)
        where T : IDisposable
    {
        _resources.Add(resource);
        return resource;
    }

    public async ValueTask DisposeAsync()
    {
        _resources.ForEach(resource => resource.Dispose());
        Peers.Dispose();
        foreach (var replica in _replicas)
        {
            await replica.DisposeAsync();
        }
    }

    /// <summary>Does it again, and after a while, when the cluster has not answered or a disk is full.</summary>
    private static async Task KeepAsync(Func<CancellationToken, Task> work, CancellationToken stop)
    {
        for (var told = ""; ; )
        {
            try
            {
                await work(stop);
            }
            catch (Exception failure) when (failure is OrdoException or IOException)
            {
                stop.ThrowIfCancellationRequested(); // A shutdown closes the replicas, which is not an error.
                if (failure.Message != told)
                {
                    ErrorLine.Tell(told = failure.Message);
                }
            }

            await Task.Delay(TimeSpan.FromSeconds(1), stop);
        }
    }

    /// <summary>The protocol uses GET for every call, including those that change scores.</summary>
    private static bool ChangesState(HttpRequest request)
    {
        var isQuery = Queries.Any(query => request.Path.StartsWithSegments(query, StringComparison.Ordinal));
        return !isQuery && !WebFace.IsPageFile(request);
    }

    /// <summary>A page switches to another front end when its own stops, so it makes cross-origin requests.</summary>
    private bool IsServer(Uri origin)
    {
        var address = origin.Host == "localhost" ? $"{IPAddress.Loopback}:{origin.Port}" : origin.Authority;
        return Registry.Read(servers => servers.All.ContainsKey(address));
    }

    private async Task ServeAsync(IPEndPoint address, string greeting, Work work, CancellationToken stop)
    {
        await using var ports = new ServerPorts { IsPeerOrigin = IsServer, GetChangesState = ChangesState };
        ports.ListenWeb(address);
        ports.Map(app => app.UseWebSockets().Run(work.Answer));
        var initialOffset = Clock.Offset; // The leader can set the clock as soon as the port is open.
        await ports.StartAsync(stop);
        Print($"{greeting} {address.Address} {address.Port}");
        Print(
            $"Running {_tier switch { Tier.FrontEnd => "Front End", Tier.Database => "Database Server", _ => "Dispatcher" }} HTTP Server"
        );
        if (_tier != Tier.Dispatcher)
        {
            Print($"Initial Offset of {address} is {initialOffset}");
        }

        try
        {
            Func<CancellationToken, Task> register = token => Registry.RunAsync(() => Clock.Offset, token);
            await await Task.WhenAny(work.Loops.Append(register).Select(each => KeepAsync(each, stop)));
        }
        finally
        {
            Print("Shutting down server");
        }
    }
}
