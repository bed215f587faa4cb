using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.CommandLine;

namespace Ordo.Olympics.Scores;

/// <summary>The JSON file of one event or team: its values, and the times of their last updates.</summary>
internal sealed record ScoreFile(string Row, IReadOnlyList<string> Columns, string Name)
{
    public static IReadOnlyList<ScoreFile> All { get; } =
    [
        .. Games.Events.Select(game => new ScoreFile(game, Games.Teams, $"{game}_score.json")),
        .. Games.Teams.Select(team => new ScoreFile(team, Games.Medals, $"{team}_medal.json")),
    ];

    public string Format(IReadOnlyDictionary<string, Mark> marks)
    {
        var (values, times) = Games.Show(Columns, marks);
        return new JsonArray(values, times).ToJsonString();
    }

    /// <param name="path">The path of the file, for the error message.</param>
    /// <exception cref="CommandException">The content is invalid.</exception>
    public IReadOnlyDictionary<string, Mark> Parse(string content, string path)
    {
        JsonNode? root;
        try
        {
            root = JsonNode.Parse(content, documentOptions: new() { AllowDuplicateProperties = false });
        }
        catch (JsonException)
        {
            root = null;
        }

        return (root is JsonArray and [var values, var times] ? ParseRow(values, times) : null)
            ?? throw new CommandException(
                $"The score file {path} is invalid. Repair it, or delete it to discard its values."
            );
    }

    /// <summary>Parses the two objects of a file or of a database response. Returns null if they are invalid.</summary>
    public IReadOnlyDictionary<string, Mark>? ParseRow(JsonNode? values, JsonNode? times)
    {
        if (values is not JsonObject || times is not JsonObject)
        {
            return null;
        }

        var marks = new Dictionary<string, Mark>();
        foreach (var column in Columns)
        {
            var time = $"{times[column]}";
            var isValid =
                long.TryParse($"{values[column]}", NumberStyles.None, CultureInfo.InvariantCulture, out var value)
                && value <= Games.MaxScore
                && double.TryParse(time, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
                && seconds is >= 0 and < Games.TimeLimit;
            if (!isValid)
            {
                return null;
            }

            marks[column] = new Mark(value, time == "0" ? null : time);
        }

        return marks;
    }
}
