using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Olympics.Api;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Scores;

/// <summary>Validates and authenticates the score and medal requests of a front end or of the database.</summary>
/// <param name="secret">The secret that Cacofonix sends with every update.</param>
internal sealed class Games(IScoreStore store, string secret, TimeProvider time)
{
    public const long MaxScore = 999_999_999_999;

    /// <summary>The time of an update, in Unix seconds, is less than this.</summary>
    public const double TimeLimit = 1e11;

    /// <summary>Delays the response to a wrong secret, without delaying other clients.</summary>
    private static readonly TimeSpan WrongSecretDelay = TimeSpan.FromSeconds(0.5);

    private readonly byte[] _secret = SHA256.HashData(Encoding.UTF8.GetBytes(secret));

    public static IReadOnlyList<string> Teams { get; } = ["Gaul", "Rome"];
    public static IReadOnlyList<string> Events { get; } = ["Luge", "Stone Curling", "Stone Skating"];
    public static IReadOnlyList<string> Medals { get; } = ["Bronze", "Silver", "Gold"];

    /// <exception cref="RequestException">There is no such event.</exception>
    public static string Event(string game) =>
        Events.Contains(game) ? game : throw new RequestException($"Invalid game '{game}'");

    /// <summary>Formats the values of a row and the times of their last updates, with 0 for never.</summary>
    public static (JsonObject Values, JsonObject Times) Show(
        IReadOnlyList<string> columns,
        IReadOnlyDictionary<string, Mark>? row
    )
    {
        var (values, times) = (new JsonObject(), new JsonObject());
        foreach (var column in columns)
        {
            var mark = row?.GetValueOrDefault(column);
            values[column] = mark?.Value ?? 0;
            times[column] = mark?.Time is { } time ? time : 0;
        }

        return (values, times);
    }

    public async ValueTask<JsonObject> GetTallyAsync(string team) =>
        ToResponse("medals", Medals, await store.ReadAsync(Team(team)));

    public async ValueTask<JsonObject> GetScoreAsync(string game) =>
        ToResponse("scores", Teams, await store.ReadAsync(Event(game)));

    /// <summary>The board is a JSON string, because the protocol's object keys cannot contain spaces.</summary>
    public async ValueTask<JsonObject> GetBoardAsync() =>
        new() { ["board"] = JsonSerializer.Serialize(await store.ReadBoardAsync()) };

    public async ValueTask<JsonObject> AddMedalAsync(string team, string medal, string id, string at)
    {
        await AuthenticateAsync(id);
        var column = Medals.FirstOrDefault(known => known.Equals(medal, StringComparison.OrdinalIgnoreCase))
            ?? throw new RequestException($"Invalid Medal: '{medal}'");
        var medals = new Dictionary<string, Mark> { [column] = new(1, at) };
        await store.WriteAsync(new Change(Team(team), medals, ChangeKind.Add));
        return [];
    }

    public async ValueTask<JsonObject> SetScoreAsync(string game, string rome, string gaul, string id, string at)
    {
        await AuthenticateAsync(id);
        var scores = new Dictionary<string, Mark>
        {
            ["Gaul"] = new(Arguments.Integer(gaul, MaxScore), at),
            ["Rome"] = new(Arguments.Integer(rome, MaxScore), at),
        };
        await store.WriteAsync(new Change(Event(game), scores));
        return [];
    }

    /// <exception cref="RequestException">The secret is wrong.</exception>
    public async ValueTask AuthenticateAsync(string id)
    {
        if (!CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(id)), _secret))
        {
            await Task.Delay(WrongSecretDelay, time);
            throw new RequestException($"Authentication Failed '{id}'");
        }
    }

    private static string Team(string team) =>
        Teams.Contains(team) ? team : throw new RequestException($"Invalid team '{team}'");

    private static JsonObject ToResponse(
        string name,
        IReadOnlyList<string> columns,
        IReadOnlyDictionary<string, Mark>? row
    )
    {
        var (values, times) = Show(columns, row);
        return new JsonObject { [name] = values, ["time"] = times };
    }
}
