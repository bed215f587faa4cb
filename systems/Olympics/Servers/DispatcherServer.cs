using System.Globalization;
using Microsoft.AspNetCore.Http;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Registry;

namespace Ordo.Systems.Olympics.Servers;

/// <summary>Assigns clients to front ends, holds the election lock and draws the raffle.</summary>
internal static class DispatcherServer
{
    private static readonly TimeSpan MaxPingWait = TimeSpan.FromMilliseconds(300);

    public static Task RunAsync(ServerSettings settings, TextWriter output, CancellationToken stop) =>
        OlympicsServer.RunAsync(
            settings,
            new ServerRole(ServerTier.Dispatcher, settings.DispatcherAddress),
            output,
            ServeAsync,
            stop
        );

    private static async Task ServeAsync(OlympicsServer server, CancellationToken stop)
    {
        if (server.Settings.HoldsRaffle)
        {
            server.AddLoop(token => RunPeriodicRaffleDrawsAsync(server, token));
        }

        var router = new RpcRouter(
            TierEndpoints.ForDispatcher(server.Registry, address => IsListeningAsync(server, address))
        );
        await server.ServeAsync(HandleAsync, stop);

        Task HandleAsync(HttpContext context) =>
            context.Request.Path.Value switch
            {
                "/" when server.Registry.LiveFrontEnds is [var first, ..] => Results
                    .Redirect($"http://{first.Address}/")
                    .ExecuteAsync(context),
                MemoryRegistryStore.RequestPath when server.RegistryStore is MemoryRegistryStore store =>
                    store.HandleAsync(context),
                _ => router.HandleAsync(context),
            };
    }

    /// <summary>
    /// Detects a crashed front end before its heartbeats are missed. A front end that is only slow still gets clients.
    /// </summary>
    private static async Task<bool> IsListeningAsync(OlympicsServer server, string address)
    {
        using var timeout = new CancellationTokenSource(MaxPingWait);
        try
        {
            return await server.RpcClient.CallAsync(address, "ping", timeout.Token) is not null;
        }
        catch (OperationCanceledException)
        {
            return true;
        }
    }

    /// <summary>
    /// Draws a winner periodically while this is the active dispatcher. It asks a random front end, because all
    /// front ends have the same raffle entries.
    /// </summary>
    private static async Task RunPeriodicRaffleDrawsAsync(OlympicsServer server, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(server.Settings.RafflePeriod);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var frontEnds = server.Registry.LiveFrontEnds;
            if (
                frontEnds.Count == 0
                || server.Registry.Read(state => state.ActiveDispatcher) != server.Registry.SelfAddress
            )
            {
                continue;
            }

            var frontEnd = frontEnds[Random.Shared.Next(frontEnds.Count)].Address;
            var fraction = Random.Shared.NextDouble().ToString(CultureInfo.InvariantCulture);
            var response = await server.RpcClient.CallAsync(frontEnd, $"chooseRaffleWinner/{fraction}", stop);
            if (response?["winner"] is { } winner)
            {
                server.PrintLine($"Winner of Raffle is {winner}");

                // The front end that drew the winner records the draw first, so that the others find it.
                await server.RpcClient.CallAsync(frontEnd, "clearReqQueue", stop);
                await Task.WhenAll(
                    frontEnds
                        .Where(target => target.Address != frontEnd)
                        .Select(target => server.RpcClient.CallAsync(target.Address, "clearReqQueue", stop))
                );
            }
        }
    }
}
