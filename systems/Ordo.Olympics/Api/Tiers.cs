using System.Globalization;
using System.Text.Json.Nodes;
using Ordo.Olympics.Core;
using Ordo.Olympics.Scores;

namespace Ordo.Olympics.Api;

/// <summary>What each tier answers.</summary>
internal static class Tiers
{
    /// <summary>A front-end.</summary>
    public static Dictionary<(string, int), Method> FrontEnd(
        Games games,
        GamesClock clock,
        Registry registry,
        Pushes pushes,
        OrderLoop order
    ) =>
        new()
        {
            [("getMedalTally", 1)] = words =>
            {
                order.AddRequest();
                return games.GetTallyAsync(words[0]);
            },
            [("getScore", 1)] = words =>
            {
                order.AddRequest();
                return games.GetScoreAsync(words[0]);
            },
            [("incrementMedalTally", 3)] = words => games.AddMedalAsync(words[0], words[1], words[2], clock.Now),
            [("setScore", 4)] = words => games.SetScoreAsync(words[0], words[1], words[2], words[3], clock.Now),
            [("signIn", 1)] = words => DoneAsync(games.AuthenticateAsync(words[0]).AsTask()),
            [("registerClient", 0)] = _ => DoneAsync(registry.SubmitAsync(new ServerChange.Count(registry.Self, 1))),
            [("unregisterClient", 0)] = _ => DoneAsync(registry.SubmitAsync(new ServerChange.Count(registry.Self, -1))),
            [("registerClient", 2)] = words =>
                DoneAsync(pushes.AddAsync(Arguments.Address(words[0]), Games.Event(words[1]))),
            [("unregisterClient", 2)] = words =>
                DoneAsync(
                    registry.SubmitAsync(
                        new ServerChange.Listen(Arguments.Address(words[0]), Games.Event(words[1]), By: null)
                    )
                ),
            [("ping", 0)] = _ => new([]),
            [("chooseRaffleWinner", 1)] = words =>
                new(new JsonObject { ["winner"] = order.Choose(Arguments.Number(words[0], 0, 1)) ?? "No Winner Yet" }),
            [("clearReqQueue", 0)] = _ => DoneAsync(order.ClearAsync()),
        };

    /// <summary>The database.</summary>
    public static Dictionary<(string, int), Method> Database(Games games) =>
        new()
        {
            [("query_medal_tally_by_team", 1)] = words => games.GetTallyAsync(words[0]),
            [("query_score_by_game", 1)] = words => games.GetScoreAsync(words[0]),
            [("query_board", 0)] = _ => games.GetBoardAsync(),
            [("increment_medal_tally", 4)] = words => games.AddMedalAsync(words[0], words[1], words[2], Time(words[3])),
            [("update_score_by_game", 5)] = words =>
                games.SetScoreAsync(words[0], words[1], words[2], words[3], Time(words[4])),
        };

    /// <summary>The dispatcher.</summary>
    /// <param name="isThere">Whether a server answers at this moment.</param>
    public static Dictionary<(string, int), Method> Dispatcher(Registry registry, Func<string, Task<bool>> isThere) =>
        new()
        {
            [("getServer", 0)] = async _ => new JsonObject { ["server"] = await TakeAsync(registry, isThere) },
            [("releaseServer", 1)] = async words =>
                await registry.SubmitAsync(new ServerChange.Count(words[0], -1)) is not null
                    ? []
                    : throw new RequestException(
                        registry.Read(all => all.All.ContainsKey(words[0]))
                            ? $"No load on {words[0]}"
                            : $"No server with address {words[0]} found"
                    ),
            [("getAllServers", 0)] = _ => new(Names(registry.Ring)),
            [("getAllFrontEndServers", 0)] = _ => new(Names(registry.FrontEnds)),
            [("getLeaderElectionLock", 0)] = async _ => new JsonObject
            {
                ["can_lock"] = await registry.SubmitAsync(new ServerChange.Lock()) is not null,
            },
            [("releaseLeaderElectionLock", 0)] = _ =>
                DoneAsync(registry.SubmitAsync(new ServerChange.Unlock(registry.Read(all => all.Elections)))),
        };

    private static async ValueTask<JsonObject> DoneAsync(Task doing)
    {
        await doing;
        return [];
    }

    /// <summary>Counts a client for a front-end that is there.</summary>
    private static async Task<string> TakeAsync(Registry registry, Func<string, Task<bool>> isThere)
    {
        var silent = new List<string>();
        while (true)
        {
            // Without a majority nobody can count clients; but scores can still be seen.
            var isCurrent = registry.IsCurrent;
            var server = isCurrent
                ? await registry.SubmitAsync(new ServerChange.Take(silent))
                : registry.FrontEnds.FirstOrDefault(server => !silent.Contains(server.Address))?.Address;
            if (server is null || await isThere(server))
            {
                return server ?? throw new RequestException("No server is there");
            }

            await (isCurrent ? registry.SubmitAsync(new ServerChange.Count(server, -1)) : Task.CompletedTask);
            silent.Add(server);
        }
    }

    private static JsonObject Names(IEnumerable<ServerEntry> servers) =>
        new() { ["servers"] = new JsonArray([.. servers.Select(server => JsonValue.Create(server.Address))]) };

    private static string Time(string text) =>
        Arguments.Number(text, 0, Games.TimeLimit - 1).ToString("F6", CultureInfo.InvariantCulture);
}
