using System.Globalization;
using System.Text.Json.Nodes;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Multicast;
using Ordo.Systems.Olympics.Registry;
using Ordo.Systems.Olympics.Ring;
using Ordo.Systems.Olympics.Scores;

namespace Ordo.Systems.Olympics.Servers;

/// <summary>
/// Creates the HTTP handlers of the front ends, the database server and the dispatcher.
/// </summary>
internal static class TierEndpoints
{
    public static Dictionary<(string, int), RpcHandler> ForFrontEnd(
        ScoreService scoreService,
        OffsetClock clock,
        ServerRegistry registry,
        MulticastLoop multicast
    ) =>
        new()
        {
            [("getMedalTally", 1)] = arguments =>
            {
                multicast.CountClientRequestForOrdering();
                return scoreService.GetMedalTallyAsync(arguments[0]);
            },
            [("getScore", 1)] = arguments =>
            {
                multicast.CountClientRequestForOrdering();
                return scoreService.GetScoreAsync(arguments[0]);
            },
            [("incrementMedalTally", 3)] = arguments =>
                scoreService.AddMedalAsync(arguments[0], arguments[1], arguments[2], clock.NowAsUnixSecondsText),
            [("setScore", 4)] = arguments =>
                scoreService.SetScoreAsync(
                    arguments[0],
                    arguments[1],
                    arguments[2],
                    arguments[3],
                    clock.NowAsUnixSecondsText
                ),
            [("signIn", 1)] = arguments => ToEmptyResponseAsync(scoreService.AuthenticateAsync(arguments[0]).AsTask()),
            [("registerClient", 0)] = _ =>
                ToEmptyResponseAsync(
                    registry.SubmitChangeAsync(new RegistryChange.AdjustClientCount(registry.SelfAddress, 1))
                ),
            [("unregisterClient", 0)] = _ =>
                ToEmptyResponseAsync(
                    registry.SubmitChangeAsync(new RegistryChange.AdjustClientCount(registry.SelfAddress, -1))
                ),
            [("multicastMsg", RpcRouter.AnyArgumentCount)] = RpcRouter.RefuseForeignServerAsync,
            [("multicastAck", RpcRouter.AnyArgumentCount)] = RpcRouter.RefuseForeignServerAsync,
            [("ping", 0)] = _ => new([]),
            [("chooseRaffleWinner", 1)] = arguments =>
                new(
                    new JsonObject
                    {
                        ["winner"] = multicast.ChooseRaffleWinner(UrlPathArguments.ParseDouble(arguments[0], 0, 1))
                            ?? "No Winner Yet",
                    }
                ),
            [("clearReqQueue", 0)] = _ => ToEmptyResponseAsync(multicast.CommitRaffleDrawAsync()),
        };

    public static Dictionary<(string, int), RpcHandler> ForDatabase(ScoreService scoreService) =>
        new()
        {
            [("query_medal_tally_by_team", 1)] = arguments => scoreService.GetMedalTallyAsync(arguments[0]),
            [("query_score_by_game", 1)] = arguments => scoreService.GetScoreAsync(arguments[0]),
            [("query_board", 0)] = _ => scoreService.GetScoreboardAsync(),
            [("increment_medal_tally", 4)] = arguments =>
                scoreService.AddMedalAsync(arguments[0], arguments[1], arguments[2], ParseUnixTimestamp(arguments[3])),
            [("update_score_by_game", 5)] = arguments =>
                scoreService.SetScoreAsync(
                    arguments[0],
                    arguments[1],
                    arguments[2],
                    arguments[3],
                    ParseUnixTimestamp(arguments[4])
                ),
        };

    /// <summary>Creates the handlers of the dispatcher.</summary>
    /// <param name="isReachable">Checks whether the server at an address responds.</param>
    public static Dictionary<(string, int), RpcHandler> ForDispatcher(
        ServerRegistry registry,
        Func<string, Task<bool>> isReachable
    ) =>
        new()
        {
            [("getServer", 0)] = async _ => new JsonObject
            {
                ["server"] = await AssignFrontEndAsync(registry, isReachable),
            },
            [("releaseServer", 1)] = async arguments =>
                await registry.SubmitChangeAsync(new RegistryChange.AdjustClientCount(arguments[0], -1)) is not null
                    ? []
                    : throw new RequestFailedException(
                        registry.Read(state => state.Servers.ContainsKey(arguments[0]))
                            ? $"No load on {arguments[0]}"
                            : $"No server with address {arguments[0]} found"
                    ),
            [("getAllServers", 0)] = _ => new(ToServerListResponse(registry.ElectionRingServers)),
            [("getAllFrontEndServers", 0)] = _ => new(ToServerListResponse(registry.LiveFrontEnds)),
            [("getLeaderElectionLock", 0)] = async _ => new JsonObject
            {
                ["can_lock"] = await registry.SubmitChangeAsync(new RegistryChange.AcquireElectionLock()) is not null,
            },
            [("releaseLeaderElectionLock", 0)] = _ =>
                ToEmptyResponseAsync(
                    registry.SubmitChangeAsync(
                        new RegistryChange.ReleaseElectionLock(registry.Read(state => state.ElectionCount))
                    )
                ),
        };

    private static async ValueTask<JsonObject> ToEmptyResponseAsync(Task operation)
    {
        await operation;
        return [];
    }

    /// <summary>Assigns a client to the reachable front end that has the fewest clients.</summary>
    private static async Task<string> AssignFrontEndAsync(ServerRegistry registry, Func<string, Task<bool>> isReachable)
    {
        var unreachable = new List<string>();
        while (true)
        {
            // A replicated registry needs a quorum to record the assignment. Front ends can serve reads without one,
            // so the client still gets a front end.
            var isCurrent = registry.IsCurrent;
            var server = isCurrent
                ? await registry.SubmitChangeAsync(new RegistryChange.AssignClientToFrontEnd(unreachable))
                : registry.LiveFrontEnds.FirstOrDefault(server => !unreachable.Contains(server.Address))?.Address;
            if (server is null || await isReachable(server))
            {
                return server ?? throw new RequestFailedException("No front end is available");
            }

            if (isCurrent)
            {
                await registry.SubmitChangeAsync(new RegistryChange.AdjustClientCount(server, -1));
            }

            unreachable.Add(server);
        }
    }

    private static JsonObject ToServerListResponse(IEnumerable<ServerEntry> servers) =>
        new() { ["servers"] = new JsonArray([.. servers.Select(server => JsonValue.Create(server.Address))]) };

    private static string ParseUnixTimestamp(string text) =>
        UrlPathArguments
            .ParseDouble(text, 0, ScoreService.MaxUnixSeconds - 1)
            .ToString("F6", CultureInfo.InvariantCulture);
}
