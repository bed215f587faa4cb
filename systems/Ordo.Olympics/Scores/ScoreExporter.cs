using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Olympics.Scores;

/// <summary>Keeps a copy of the replicated scores in the source's JSON files, and imports changed files.</summary>
/// <remarks>
/// A file can differ from the cluster for two reasons. The cluster moves on while the database is down, and the file
/// changes when someone edits it or runs <c>--store files</c>. Timestamps do not show which side is newer, because the
/// clocks start at random offsets. Each file therefore has an <see cref="ExportRecord"/>, which is the common ancestor
/// of a three-way comparison. The side that has changed since then wins. If both have, neither is overwritten.
/// </remarks>
internal sealed class ScoreExporter
{
    private static readonly TimeSpan ExportInterval = TimeSpan.FromMilliseconds(100);

    private readonly ScoreDirectory _directory;
    private readonly IReplica<Scoreboard> _board;
    private readonly string _topicId;

    /// <summary>The content of each file that exists, by its row.</summary>
    private readonly Dictionary<string, string> _contents = [];

    private ScoreExporter(ScoreDirectory directory, IReplica<Scoreboard> board, string topicId)
    {
        _directory = directory;
        _board = board;
        _topicId = topicId;
    }

    /// <summary>Imports the files that have changed since their last export. After that, exporting is safe.</summary>
    /// <exception cref="CommandException">A file is invalid, inaccessible, or conflicts with the cluster.</exception>
    public static async Task<ScoreExporter> ImportAsync(
        ScoreDirectory directory,
        IReplica<Scoreboard> board,
        CancellationToken stop
    )
    {
        var topic = await board.Topic.GetAsync(cancellationToken: stop);
        var exporter = new ScoreExporter(directory, board, $"{topic?.Id}");
        foreach (var file in ScoreFile.All)
        {
            try
            {
                await exporter.ImportFileAsync(file, stop);
            }
            catch (IOException error)
            {
                throw new CommandException(
                    $"Cannot write {directory.GetPath(GetRecordFileName(file))}: {error.Message}"
                );
            }
        }

        return exporter;
    }

    /// <summary>Rewrites each file shortly after its row has changed.</summary>
    /// <remarks>Flushing blocks, so the loop has a thread outside the pool.</remarks>
    public Task RunAsync(CancellationToken stop) =>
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
            var previous = _contents.GetValueOrDefault(file.Row, "");
            var content = ReadRow(file) is { } row ? file.Format(row) : previous;
            if (content == previous)
            {
                continue;
            }

            // A crash between these writes leaves either content in the file, and both must count as exported.
            WriteRecord(file, new ExportRecord(previous, Pending: content));
            _directory.Replace(file.Name, content);
            _contents[file.Row] = content;
            WriteRecord(file, new ExportRecord(content));
        }
    }

    private static string GetRecordFileName(ScoreFile file) => $".{file.Name}.exported";

    private async Task ImportFileAsync(ScoreFile file, CancellationToken stop)
    {
        if (_directory.Load(file) is not { } fileRow)
        {
            return;
        }

        var content = file.Format(fileRow);
        var clusterRow = ReadRow(file);
        var clusterContent = clusterRow is null ? null : file.Format(clusterRow);
        var record = ReadRecord(file);
        var hasFileChanged = content != record?.Content && content != record?.Pending;
        var hasClusterChanged = clusterContent != record?.Content;
        if (hasFileChanged && content != clusterContent)
        {
            // Front ends may already accept updates, so the import applies only if the row is still the same.
            var import = new ScoreChange(file.Row, fileRow, ScoreChangeKind.Import, Expected: clusterRow);
            if (hasClusterChanged || !await _board.SubmitAsync(import, stop))
            {
                throw new CommandException(
                    $"The file {_directory.GetPath(file.Name)} and the replicated store both have changes to "
                        + $"{file.Row}. Move the file away to keep the replicated values, or use --store files."
                );
            }
        }

        WriteRecord(file, new ExportRecord(content));
        _contents[file.Row] = content;
    }

    private IReadOnlyDictionary<string, ScoreCell>? ReadRow(ScoreFile file) =>
        _board.Read(state => state.Rows.GetValueOrDefault(file.Row));

    /// <summary>The record of another cluster is ignored, because this one may never have had those values.</summary>
    private ExportRecord? ReadRecord(ScoreFile file) =>
        _directory.Read(GetRecordFileName(file))?.Split('\n') is [var topicId, var content, var pending]
        && topicId == _topicId
            ? new ExportRecord(content, pending)
            : null;

    private void WriteRecord(ScoreFile file, ExportRecord record) =>
        _directory.Replace(GetRecordFileName(file), $"{_topicId}\n{record.Content}\n{record.Pending}");

    /// <summary>What a file held when it last agreed with the cluster. It is stored beside the file.</summary>
    /// <param name="Content">The content that was last exported or imported. It is empty if there was none.</param>
    /// <param name="Pending">The content that is about to replace it. It is empty between exports.</param>
    private sealed record ExportRecord(string Content, string Pending = "");
}
