using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Scores;

/// <summary>
/// Validates and authenticates the score and medal requests of a front end or of the database server.
/// </summary>
/// <param name="secret">
/// The secret that Cacofonix, the client that reports results, must send with every update.
/// </param>
internal sealed class ScoreService(IScoreStore store, string secret, TimeProvider time)
{
    public const long MaxScore = 999_999_999_999;

    /// <summary>The exclusive upper limit for the timestamp of a score update, in Unix seconds.</summary>
    public const double MaxUnixSeconds = 1e11;

    /// <summary>Delays the response to a wrong secret, without delaying other clients.</summary>
    private static readonly TimeSpan WrongSecretDelay = TimeSpan.FromSeconds(0.5);

    private readonly byte[] _secretHash = SHA256.HashData(Encoding.UTF8.GetBytes(secret));

    public static IReadOnlyList<string> TeamNames { get; } = ["Gaul", "Rome"];
    public static IReadOnlyList<string> SportEventNames { get; } = ["Luge", "Stone Curling", "Stone Skating"];
    public static IReadOnlyList<string> MedalTypes { get; } = ["Bronze", "Silver", "Gold"];

    /// <exception cref="RequestFailedException">There is no such event.</exception>
    private static string EnsureValidSportEvent(string eventName) =>
        SportEventNames.Contains(eventName)
            ? eventName
            : throw new RequestFailedException($"Invalid game '{eventName}'");

    /// <summary>
    /// Formats the values of a row and the times of their last updates. The time is 0 for a value that was never
    /// updated.
    /// </summary>
    public static (JsonObject Values, JsonObject Times) FormatRow(
        IReadOnlyList<string> columns,
        IReadOnlyDictionary<string, ScoreCell>? row
    )
    {
        var (values, times) = (new JsonObject(), new JsonObject());
        foreach (var column in columns)
        {
            var cell = row?.GetValueOrDefault(column);
            values[column] = cell?.Value ?? 0;
            times[column] = cell?.Time is { } time ? time : 0;
        }

        return (values, times);
    }

    public async ValueTask<JsonObject> GetMedalTallyAsync(string team) =>
        ToResponse("medals", MedalTypes, await store.ReadRowAsync(EnsureValidTeam(team)));

    public async ValueTask<JsonObject> GetScoreAsync(string eventName) =>
        ToResponse("scores", TeamNames, await store.ReadRowAsync(EnsureValidSportEvent(eventName)));

    /// <summary>
    /// Returns the whole scoreboard, serialized into one string. It is not sent as a nested object, because event names
    /// contain spaces, which the protocol does not allow in object keys.
    /// </summary>
    public async ValueTask<JsonObject> GetScoreboardAsync() =>
        new() { ["board"] = JsonSerializer.Serialize(await store.ReadScoreboardAsync()) };

    public async ValueTask<JsonObject> AddMedalAsync(string team, string medal, string providedSecret, string timestamp)
    {
        await AuthenticateAsync(providedSecret);
        var column = MedalTypes.FirstOrDefault(known => known.Equals(medal, StringComparison.OrdinalIgnoreCase))
            ?? throw new RequestFailedException($"Invalid Medal: '{medal}'");
        var medals = new Dictionary<string, ScoreCell> { [column] = new(1, timestamp) };
        await store.WriteAsync(new ScoreChange(EnsureValidTeam(team), medals, ScoreChangeKind.Add));
        return [];
    }

    public async ValueTask<JsonObject> SetScoreAsync(
        string eventName,
        string rome,
        string gaul,
        string providedSecret,
        string timestamp
    )
    {
        await AuthenticateAsync(providedSecret);
        var scores = new Dictionary<string, ScoreCell>
        {
            ["Gaul"] = new(UrlPathArguments.ParseInteger(gaul, MaxScore), timestamp),
            ["Rome"] = new(UrlPathArguments.ParseInteger(rome, MaxScore), timestamp),
        };
        await store.WriteAsync(new ScoreChange(EnsureValidSportEvent(eventName), scores));
        return [];
    }

    /// <exception cref="RequestFailedException">The secret is wrong.</exception>
    public async ValueTask AuthenticateAsync(string providedSecret)
    {
        if (
            !CryptographicOperations.FixedTimeEquals(
                SHA256.HashData(Encoding.UTF8.GetBytes(providedSecret)),
                _secretHash
            )
        )
        {
            await Task.Delay(WrongSecretDelay, time);
            throw new RequestFailedException($"Authentication Failed '{providedSecret}'");
        }
    }

    private static string EnsureValidTeam(string team) =>
        TeamNames.Contains(team) ? team : throw new RequestFailedException($"Invalid team '{team}'");

    private static JsonObject ToResponse(
        string name,
        IReadOnlyList<string> columns,
        IReadOnlyDictionary<string, ScoreCell>? row
    )
    {
        var (values, times) = FormatRow(columns, row);
        return new JsonObject { [name] = values, ["time"] = times };
    }
}
