using System.Net;
using Microsoft.AspNetCore.Http;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Multicast;
using Ordo.Systems.Olympics.Scores;
using Ordo.Systems.Olympics.Web;

namespace Ordo.Systems.Olympics.Servers;

/// <summary>The document's combined server. It serves clients, is part of the ring, and orders the requests.</summary>
/// <param name="hasParent">Whether a parent process can execute the scoreboard's Kill and Start commands.</param>
internal sealed class FrontEndServer(ServerSettings settings, int number, IPEndPoint address, bool hasParent)
{
    public Task RunAsync(TextWriter output, CancellationToken stop) =>
        OlympicsServer.RunAsync(
            settings,
            new ServerRole(ServerTier.FrontEnd, address, number),
            output,
            ServeAsync,
            stop
        );

    private async Task ServeAsync(OlympicsServer server, CancellationToken stop)
    {
        using var database = new DatabaseClient($"{settings.DatabaseAddress}", settings.Secret);
        var store = server.Cluster is { } cluster ? await cluster.OpenScoresAsync(stop) : database;
        var scores = new ScoreService(store, settings.Secret, TimeProvider.System);
        var registry = server.Registry;
        var multicast = new MulticastLoop(number, registry.SelfAddress, registry);
        if (settings.OrdersRequests)
        {
            server.AddLoop(multicast.JoinGroupAndRunAsync);
        }

        var methods = TierEndpoints.ForFrontEnd(scores, server.Clock, registry, multicast);
        server.JoinRing(methods, () =>
            registry.Read(state => state.Servers.GetValueOrDefault(registry.SelfAddress)?.ClientCount ?? 0)
        );
        var router = new RpcRouter(methods);

        // The buttons work only on a loopback address, so that remote users cannot stop servers.
        var canControlServers = hasParent && IPAddress.IsLoopback(address.Address);
        var pages = new ScoreboardEndpoints(
            store,
            registry,
            multicast,
            TimeProvider.System,
            canControlServers ? ControlServer : null
        );
        await server.ServeAsync(HandleAsync, stop);

        void ControlServer(string action, string target) =>
            server.PrintLine(LocalServerController.FormatCommand(action, target));

        Task HandleAsync(HttpContext context)
        {
            if (context.WebSockets.IsWebSocketRequest)
            {
                return multicast.AcceptAndReadWebSocketAsync(context);
            }

            var handler = pages.FindHandler(context.Request) ?? router.HandleAsync;
            return handler(context);
        }
    }
}
