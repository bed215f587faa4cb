using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Olympics.Scores;

/// <summary>
/// Exports the replicated scores to JSON files, and imports changed files. This class runs in the database server,
/// which is the Olympics process that owns the score files.
/// </summary>
/// <remarks>
/// A file can differ from the replicated scores for two reasons. The cluster may have accepted updates while the
/// database server was down. Or the file may have changed, through a manual edit or a run that stored the scores only
/// in files. Timestamps do not show which side is newer, because the clocks start at random offsets. This class
/// therefore compares both sides with an <see cref="ExportCheckpoint"/>, which holds the last content on which they
/// agreed. If only one side has changed, that side wins. If both have changed, this class overwrites neither.
/// </remarks>
internal sealed class ScoreFileSynchronizer
{
    private static readonly TimeSpan ExportInterval = TimeSpan.FromMilliseconds(100);

    private readonly ScoreDirectory _directory;
    private readonly IReplica<Scoreboard> _scoreboardReplica;
    private readonly string _topicId;

    /// <summary>The content of each existing score file, keyed by sport event or team.</summary>
    private readonly Dictionary<string, string> _fileContentsByRow = [];

    private ScoreFileSynchronizer(ScoreDirectory directory, IReplica<Scoreboard> board, string topicId)
    {
        _directory = directory;
        _scoreboardReplica = board;
        _topicId = topicId;
    }

    /// <summary>
    /// Imports the files that have changed since their last export. Call this method before exporting, which would
    /// overwrite those changes.
    /// </summary>
    /// <exception cref="CommandException">A file is invalid, inaccessible, or conflicts with the cluster.</exception>
    public static async Task<ScoreFileSynchronizer> CreateAndImportChangesAsync(
        ScoreDirectory directory,
        IReplica<Scoreboard> board,
        CancellationToken stop
    )
    {
        var topic = await board.Topic.GetAsync(cancellationToken: stop);
        var exporter = new ScoreFileSynchronizer(directory, board, $"{topic?.Id}");
        foreach (var file in ScoreFile.All)
        {
            try
            {
                await exporter.ImportFileAsync(file, stop);
            }
            catch (IOException error)
            {
                throw new CommandException(
                    $"Cannot write {directory.GetFilePath(GetCheckpointFileName(file))}: {error.Message}"
                );
            }
        }

        return exporter;
    }

    /// <summary>Rewrites each file shortly after its row has changed.</summary>
    /// <remarks>Flushing blocks, so the loop has a thread outside the pool.</remarks>
    public Task RunExportLoopAsync(CancellationToken stop) =>
        Task.Factory.StartNew(
            () =>
            {
                while (!stop.WaitHandle.WaitOne(ExportInterval))
                {
                    ExportChangedRows();
                }

                stop.ThrowIfCancellationRequested();
            },
            stop,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>Rewrites the files whose rows have changed.</summary>
    public void ExportChangedRows()
    {
        foreach (var file in ScoreFile.All)
        {
            var previous = _fileContentsByRow.GetValueOrDefault(file.RowName, "");
            var content = ReadReplicatedRow(file) is { } row ? file.Format(row) : previous;
            if (content == previous)
            {
                continue;
            }

            // Record both the old and the new content in the checkpoint before replacing the file. A crash can leave
            // the file with either content, and the next start must not mistake that for a manual edit.
            WriteExportCheckpoint(file, new ExportCheckpoint(previous, PendingContent: content));
            _directory.ReplaceFile(file.FileName, content);
            _fileContentsByRow[file.RowName] = content;
            WriteExportCheckpoint(file, new ExportCheckpoint(content));
        }
    }

    private static string GetCheckpointFileName(ScoreFile file) => $".{file.FileName}.exported";

    private async Task ImportFileAsync(ScoreFile file, CancellationToken stop)
    {
        if (_directory.LoadRow(file) is not { } fileRow)
        {
            return;
        }

        var content = file.Format(fileRow);
        var clusterRow = ReadReplicatedRow(file);
        var clusterContent = clusterRow is null ? null : file.Format(clusterRow);
        var record = ReadExportCheckpoint(file);
        var hasFileChanged = content != record?.Content && content != record?.PendingContent;
        var hasClusterChanged = clusterContent != record?.Content;
        if (hasFileChanged && content != clusterContent)
        {
            // A front end may update the row at any moment. The cluster therefore applies the import only if the row
            // still equals clusterRow.
            var import = new ScoreChange(file.RowName, fileRow, ScoreChangeKind.Import, Expected: clusterRow);
            if (hasClusterChanged || !await _scoreboardReplica.SubmitAsync(import, stop))
            {
                throw new CommandException(
                    $"The file {_directory.GetFilePath(file.FileName)} and the replicated store both have changes to "
                        + $"'{file.RowName}', and the changes conflict. To keep the values in the replicated store, "
                        + "move the file out of its directory and restart the database server. To keep the file's "
                        + "values, restart all servers with --store files."
                );
            }
        }

        WriteExportCheckpoint(file, new ExportCheckpoint(content));
        _fileContentsByRow[file.RowName] = content;
    }

    private IReadOnlyDictionary<string, ScoreCell>? ReadReplicatedRow(ScoreFile file) =>
        _scoreboardReplica.Read(state => state.Rows.GetValueOrDefault(file.RowName));

    /// <summary>
    /// Reads the checkpoint of a file's last export, or returns null. A checkpoint that another cluster wrote is
    /// ignored, because the current cluster may never have held those scores.
    /// </summary>
    private ExportCheckpoint? ReadExportCheckpoint(ScoreFile file) =>
        _directory.ReadFile(GetCheckpointFileName(file))?.Split('\n') is [var topicId, var content, var pending]
        && topicId == _topicId
            ? new ExportCheckpoint(content, pending)
            : null;

    private void WriteExportCheckpoint(ScoreFile file, ExportCheckpoint record) =>
        _directory.ReplaceFile(GetCheckpointFileName(file), $"{_topicId}\n{record.Content}\n{record.PendingContent}");

    /// <summary>
    /// What a file held when it last agreed with the cluster. The synchronizer stores this record beside the file.
    /// </summary>
    /// <param name="Content">The content that was last exported or imported. It is empty if there was none.</param>
    /// <param name="PendingContent">The content that is about to replace it. It is empty between exports.</param>
    private sealed record ExportCheckpoint(string Content, string PendingContent = "");
}
