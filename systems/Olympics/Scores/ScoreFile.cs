using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.CommandLine;

namespace Ordo.Systems.Olympics.Scores;

/// <summary>
/// The JSON file that stores the values of one event or team, and the time of each value's last update.
/// </summary>
internal sealed record ScoreFile(string RowName, IReadOnlyList<string> Columns, string FileName)
{
    public static IReadOnlyList<ScoreFile> All { get; } =
    [
        .. ScoreService.SportEventNames.Select(eventName => new ScoreFile(
            eventName,
            ScoreService.TeamNames,
            $"{eventName}_score.json"
        )),
        .. ScoreService.TeamNames.Select(team => new ScoreFile(team, ScoreService.MedalTypes, $"{team}_medal.json")),
    ];

    public string Format(IReadOnlyDictionary<string, ScoreCell> cells)
    {
        var (values, times) = ScoreService.FormatRow(Columns, cells);
        return new JsonArray(values, times).ToJsonString();
    }

    /// <param name="path">The path of the file, for the error message.</param>
    /// <exception cref="CommandException">The content is invalid.</exception>
    public IReadOnlyDictionary<string, ScoreCell> Parse(string content, string path)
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

    /// <summary>
    /// Builds a row from two JSON objects, one with the values and one with their update times. Returns null if either
    /// is invalid.
    /// </summary>
    public IReadOnlyDictionary<string, ScoreCell>? ParseRow(JsonNode? values, JsonNode? times)
    {
        if (values is not JsonObject || times is not JsonObject)
        {
            return null;
        }

        var cells = new Dictionary<string, ScoreCell>();
        foreach (var column in Columns)
        {
            var time = $"{times[column]}";
            var isValid =
                long.TryParse($"{values[column]}", NumberStyles.None, CultureInfo.InvariantCulture, out var value)
                && value <= ScoreService.MaxScore
                && double.TryParse(time, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
                && seconds is >= 0 and < ScoreService.MaxUnixSeconds;
            if (!isValid)
            {
                return null;
            }

            cells[column] = new ScoreCell(value, time == "0" ? null : time);
        }

        return cells;
    }
}
