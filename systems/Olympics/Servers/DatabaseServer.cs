using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Scores;

namespace Ordo.Systems.Olympics.Servers;

/// <summary>The database tier, which stores the scores and medals.</summary>
internal static class DatabaseServer
{
    public static Task RunAsync(ServerSettings settings, TextWriter output, CancellationToken stop) =>
        OlympicsServer.RunAsync(
            settings,
            new ServerRole(ServerTier.Database, settings.DatabaseAddress),
            output,
            ServeAsync,
            stop
        );

    private static async Task ServeAsync(OlympicsServer server, CancellationToken stop)
    {
        if (server.Cluster is { } cluster)
        {
            await ServeStoreAsync(server, await cluster.OpenScoresAsync(stop), stop);
        }
        else
        {
            using var directory = ScoreDirectory.CreateAndLock(server.Settings.ScoreFilesPath);
            await ServeStoreAsync(server, new FileScoreStore(directory), stop);
        }
    }

    private static Task ServeStoreAsync(OlympicsServer server, IScoreStore store, CancellationToken stop)
    {
        // Only score requests count as load. The election and clock endpoints are added later, without the counter.
        var requests = new InFlightRequestCounter();
        var scores = new ScoreService(store, server.Settings.Secret, TimeProvider.System);
        var methods = TierEndpoints
            .ForDatabase(scores)
            .ToDictionary(entry => entry.Key, entry => requests.WrapHandler(entry.Value));
        server.JoinRing(methods, () => requests.Count);
        return server.ServeAsync(new RpcRouter(methods).HandleAsync, stop);
    }
}
