using System.Collections.Concurrent;
using Ordo.CommandLine;
using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Scores;

/// <summary>
/// Stores the database server's scores in files. Each sport event and each team has its own JSON file and its own lock.
/// </summary>
/// <remarks>
/// Reads come from memory and never wait for a write. A write replaces the file durably before it updates the memory,
/// so a client never sees a value that could be lost in a crash. Writes to different files run in parallel. Writes that
/// wait for the same file are stored together (group commit). The number of waiting writes is bounded, because each of
/// them occupies one of the server's limited connections.
/// </remarks>
internal sealed class FileScoreStore : IScoreStore
{
    private readonly ScoreDirectory _directory;
    private readonly Dictionary<string, ScoreFileState> _fileStatesByRow;

    /// <summary>
    /// The scores for the web page. The scoreboard's lock is never held during I/O.
    /// </summary>
    private readonly Scoreboard _scoreboard = new();
    private readonly Lock _scoreboardLock = new();

    /// <summary>Loads the files of a directory.</summary>
    /// <exception cref="CommandException">A file is invalid or cannot be read.</exception>
    public FileScoreStore(ScoreDirectory directory)
    {
        _directory = directory;
        _fileStatesByRow = ScoreFile.All.ToDictionary(
            file => file.RowName,
            file => new ScoreFileState(file) { Row = directory.LoadRow(file) }
        );

        foreach (var fileState in _fileStatesByRow.Values)
        {
            if (fileState.Row is { } row)
            {
                _scoreboard.Rows[fileState.File.RowName] = row;
            }
        }
    }

    public ValueTask<IReadOnlyDictionary<string, ScoreCell>?> ReadRowAsync(string row) =>
        new(_fileStatesByRow[row].Row);

    public async Task WriteAsync(ScoreChange change)
    {
        var fileState = _fileStatesByRow[change.Row];
        var stored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        fileState.PendingWrites.Enqueue((change, stored));
        await fileState.WriteLock.WaitAsync();
        try
        {
            // An earlier holder of the lock may have stored this change together with its own.
            if (!stored.Task.IsCompleted)
            {
                // Flushing blocks, so it gets a thread outside the pool.
                await Task.Factory.StartNew(
                    () => FlushPendingWrites(fileState),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                );
            }
        }
        finally
        {
            fileState.WriteLock.Release();
        }

        await stored.Task;
    }

    public ValueTask<Scoreboard> ReadScoreboardAsync()
    {
        lock (_scoreboardLock)
        {
            return new(_scoreboard.Clone());
        }
    }

    /// <summary>Stores all pending changes in one write. The caller holds the file's write lock.</summary>
    private void FlushPendingWrites(ScoreFileState fileState)
    {
        var batch = new List<(ScoreChange Change, TaskCompletionSource Stored)>();
        var row = fileState.Row;
        while (fileState.PendingWrites.TryDequeue(out var write))
        {
            batch.Add(write);
            row = write.Change.ApplyTo(row);
        }

        try
        {
            _directory.ReplaceFile(fileState.File.FileName, fileState.File.Format(row!));
        }
        catch (IOException error)
        {
            var reason =
                $"Writing {fileState.File.FileName} failed, and it is unknown whether the update was saved: "
                + $"{error.Message}";
            batch.ForEach(write => write.Stored.SetException(new RequestFailedException(reason)));
            return;
        }

        fileState.Row = row;
        lock (_scoreboardLock)
        {
            batch.ForEach(write => _scoreboard.Apply(write.Change));
        }

        batch.ForEach(write => write.Stored.SetResult());
    }

    private sealed class ScoreFileState(ScoreFile file)
    {
        private volatile IReadOnlyDictionary<string, ScoreCell>? _row;

        public ScoreFile File => file;

        public SemaphoreSlim WriteLock { get; } = new(1);

        public ConcurrentQueue<(ScoreChange Change, TaskCompletionSource Stored)> PendingWrites { get; } = new();

        /// <summary>The stored values. The dictionary is never modified, so readers need no lock.</summary>
        public IReadOnlyDictionary<string, ScoreCell>? Row
        {
            get => _row;
            set => _row = value;
        }
    }
}
