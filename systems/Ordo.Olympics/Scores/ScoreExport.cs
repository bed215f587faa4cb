using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Olympics.Scores;

/// <summary>Keeps a copy of the replicated scores in the source's JSON files, and imports existing files.</summary>
internal sealed class ScoreExport(string directory, IReplica<Scoreboard> board)
{
    private static readonly TimeSpan ExportInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Imports the files of those events and teams that the cluster has no values for yet.</summary>
    /// <exception cref="CommandException">A file is invalid or cannot be read.</exception>
    public async Task ImportAsync(CancellationToken stop)
    {
        try
        {
            Directory.CreateDirectory(directory);
            foreach (var file in ScoreFile.All.Where(file => File.Exists(PathOf(file))))
            {
                var marks = file.Parse(await File.ReadAllBytesAsync(PathOf(file), stop), directory);
                await board.SubmitAsync(new Change(file.Row, marks, ChangeKind.SetIfNew), stop);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"Cannot read the score files in {directory}: {error.Message}");
        }
    }

    /// <summary>Rewrites each file shortly after its row has changed.</summary>
    public async Task ExportAsync(CancellationToken stop)
    {
        var written = new Dictionary<string, IReadOnlyDictionary<string, Mark>>();
        using var timer = new PeriodicTimer(ExportInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            foreach (var file in ScoreFile.All)
            {
                var marks = board.Read(state => state.Rows.GetValueOrDefault(file.Row));
                if (marks is not null && marks != written.GetValueOrDefault(file.Row))
                {
                    var path = PathOf(file);
                    await File.WriteAllTextAsync($"{path}.new", file.Format(marks), stop);
                    File.Move($"{path}.new", path, overwrite: true);
                    written[file.Row] = marks;
                }
            }
        }
    }

    private string PathOf(ScoreFile file) => Path.Combine(directory, file.Name);
}
