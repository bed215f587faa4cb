using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Olympics.Scores;

/// <summary>
/// Scores and medals as the files of the original database (specs/s10 §5), one for each event and each team.
/// </summary>
internal sealed class ScoreFiles(string directory, IReplica<Scoreboard> board)
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(100);

    private static IEnumerable<(string Row, IReadOnlyList<string> Columns, string File)> All =>
        [
            .. Games.Events.Select(game => (game, Games.Teams, $"{game}_score.json")),
            .. Games.Teams.Select(team => (team, Games.Medals, $"{team}_medal.json")),
        ];

    /// <summary>Takes in the files of events and teams of which nothing is known yet.</summary>
    /// <exception cref="CommandException">A file is not as the database writes it, or cannot be read.</exception>
    public async Task ReadAsync(CancellationToken stop)
    {
        Directory.CreateDirectory(directory);
        foreach (var (row, columns, file) in All.Where(each => File.Exists(Path.Combine(directory, each.File))))
        {
            await board.SubmitAsync(
                new Change(row, Parse(Path.Combine(directory, file), columns), ChangeKind.SetIfNew),
                stop
            );
        }
    }

    /// <summary>Writes each file anew when its row has changed, until told to stop.</summary>
    public async Task WriteAsync(CancellationToken stop)
    {
        var written = new Dictionary<string, object?>();
        using var pace = new PeriodicTimer(Pace);
        while (await pace.WaitForNextTickAsync(stop))
        {
            foreach (var (row, columns, file) in All)
            {
                if (
                    board.Read(state => state.Rows.GetValueOrDefault(row)) is { } marks
                    && written.GetValueOrDefault(row) != marks
                )
                {
                    var path = Path.Combine(directory, file);
                    await File.WriteAllTextAsync($"{path}.new", Text(columns, marks), stop);
                    File.Move($"{path}.new", path, overwrite: true);
                    written[row] = marks;
                }
            }
        }
    }

    private static string Text(IReadOnlyList<string> columns, IReadOnlyDictionary<string, Mark> marks)
    {
        var (values, times) = Games.Show(columns, marks);
        return new JsonArray(values, times).ToJsonString();
    }

    private static Dictionary<string, Mark> Parse(string path, IReadOnlyList<string> columns)
    {
        try
        {
            var parts = JsonNode.Parse(File.ReadAllText(path))!.AsArray();
            return columns.ToDictionary(
                column => column,
                column => new Mark(
                    (long)parts[0]![column]!,
                    $"{parts[1]![column]}" is var time and not "0" ? time : null
                )
            );
        }
        catch (Exception failure)
            when (failure
                    is JsonException
                        or InvalidOperationException
                        or ArgumentException
                        or NullReferenceException
                        or FormatException
                        or IOException
                        or UnauthorizedAccessException
            )
        {
            throw new CommandException(
                $"{path} is no file of scores as the database writes it: mend it, or take it away."
            );
        }
    }
}
