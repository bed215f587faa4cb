using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Ordo.Client;
using Ordo.Olympics.Machine;

namespace Ordo.Olympics.Scores;

/// <summary>What both tiers with scores let a client ask and change, with the reasons of specs/s10 §3.</summary>
/// <param name="secret">What Cacofonix alone knows.</param>
internal sealed class Games(IReplica<Scoreboard> board, Copy copy, string secret, TimeProvider time)
{
    private const int MostDigits = 12; // No score has more.

    /// <summary>How long somebody waits who shows a wrong secret; nobody else does.</summary>
    private static readonly TimeSpan WrongWait = TimeSpan.FromSeconds(0.5);

    private readonly byte[] _secret = SHA256.HashData(Encoding.UTF8.GetBytes(secret));

    public static IReadOnlyList<string> Teams { get; } = ["Gaul", "Rome"];
    public static IReadOnlyList<string> Events { get; } = ["Luge", "Stone Curling", "Stone Skating"];
    public static IReadOnlyList<string> Medals { get; } = ["Bronze", "Silver", "Gold"];

    public JsonObject Tally(string team) =>
        Answer("medals", Medals, copy.Row(Known(Teams, team, "Invalid team '{0}'")));

    public JsonObject Score(string game) => Answer("scores", Teams, copy.Row(Event(game)));

    /// <exception cref="RequestException">There is no such event.</exception>
    public static string Event(string game) => Known(Events, game, "Invalid game '{0}'");

    public async ValueTask<JsonObject> AddMedalAsync(string team, string medal, string id, string at)
    {
        await AuthenticateAsync(id);
        var column = Medals.FirstOrDefault(known => known.Equals(medal, StringComparison.OrdinalIgnoreCase))
            ?? throw new RequestException($"Invalid Medal: '{medal}'");
        await board.SubmitAsync(
            new Change(
                Known(Teams, team, "Invalid team '{0}'"),
                new Dictionary<string, Mark> { [column] = new(1, at) },
                ChangeKind.Add
            )
        );
        copy.Refresh();
        return [];
    }

    public async ValueTask<JsonObject> SetScoreAsync(string game, string rome, string gaul, string id, string at)
    {
        await AuthenticateAsync(id);
        var scores = new Dictionary<string, Mark>
        {
            ["Gaul"] = new(Number(gaul), at),
            ["Rome"] = new(Number(rome), at),
        };
        await board.SubmitAsync(new Change(Event(game), scores));
        copy.Refresh();
        return [];
    }

    /// <exception cref="RequestException">It is not the secret; the answer takes a while.</exception>
    public async ValueTask AuthenticateAsync(string id)
    {
        if (!CryptographicOperations.FixedTimeEquals(SHA256.HashData(Encoding.UTF8.GetBytes(id)), _secret))
        {
            await Task.Delay(WrongWait, time);
            throw new RequestException($"Authentication Failed '{id}'");
        }
    }

    /// <summary>Values and the times of their last changes, 0 for never.</summary>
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

    private static JsonObject Answer(string name, IReadOnlyList<string> columns, IReadOnlyDictionary<string, Mark>? row)
    {
        var (values, times) = Show(columns, row);
        return new JsonObject { [name] = values, ["time"] = times };
    }

    private static string Known(IReadOnlyList<string> names, string name, string reason) =>
        names.Contains(name)
            ? name
            : throw new RequestException(string.Format(CultureInfo.InvariantCulture, reason, name));

    private static long Number(string text) =>
        text.Length <= MostDigits
        && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new RequestException($"Invalid Request '{text}'");
}
