using System.Collections.Concurrent;
using Ordo.CommandLine;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Scores;

/// <summary>The database of <c>--store files</c>: one JSON file and one lock for each event and each team.</summary>
/// <remarks>
/// Reads come from memory and never wait for a write. A write replaces the file durably before it changes the memory,
/// so a client never sees a value that a crash could take back. Writes to different files run in parallel. Writes that
/// wait for the same lock are stored together (group commit), and each holds one of the server's limited connections.
/// </remarks>
internal sealed class FileStore : IScoreStore
{
    private readonly ScoreDirectory _directory;
    private readonly Dictionary<string, Table> _tables;

    /// <summary>The stored changes, for the page and for push clients. Its lock is never held during I/O.</summary>
    private readonly Scoreboard _board;
    private readonly Lock _boardLock = new();

    /// <summary>Loads the files of a directory.</summary>
    /// <exception cref="CommandException">A file is invalid or cannot be read.</exception>
    public FileStore(ScoreDirectory directory, TimeProvider time)
    {
        _directory = directory;
        _tables = ScoreFile.All.ToDictionary(file => file.Row, file => new Table(file) { Row = directory.Load(file) });

        // Front ends remember the number of the last update that they pushed, so numbers must grow across restarts.
        _board = new Scoreboard { Sets = time.GetUtcNow().UtcTicks };
        foreach (var table in _tables.Values)
        {
            if (table.Row is { } row)
            {
                _board.Rows[table.File.Row] = row;
            }
        }
    }

    public ValueTask<IReadOnlyDictionary<string, Mark>?> ReadAsync(string row) => new(_tables[row].Row);

    public async Task WriteAsync(Change change)
    {
        var table = _tables[change.Row];
        var stored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        table.Waiting.Enqueue((change, stored));
        await table.WriteLock.WaitAsync();
        try
        {
            // An earlier holder of the lock may have stored this change together with its own.
            if (!stored.Task.IsCompleted)
            {
                // Flushing blocks, so it gets a thread outside the pool.
                await Task.Factory.StartNew(
                    () => StoreWaitingChanges(table),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                );
            }
        }
        finally
        {
            table.WriteLock.Release();
        }

        await stored.Task;
    }

    public ValueTask<Scoreboard> ReadBoardAsync()
    {
        lock (_boardLock)
        {
            return new(_board.Copy());
        }
    }

    /// <summary>The caller holds the table's write lock.</summary>
    private void StoreWaitingChanges(Table table)
    {
        var batch = new List<(Change Change, TaskCompletionSource Stored)>();
        var row = table.Row;
        while (table.Waiting.TryDequeue(out var waiting))
        {
            batch.Add(waiting);
            row = waiting.Change.ApplyTo(row);
        }

        try
        {
            _directory.Replace(table.File.Name, table.File.Format(row!));
        }
        catch (IOException error)
        {
            var reason = $"Cannot write {table.File.Name}, and the outcome is unknown: {error.Message}";
            batch.ForEach(write => write.Stored.SetException(new RequestException(reason)));
            return;
        }

        table.Row = row;
        lock (_boardLock)
        {
            batch.ForEach(write => _board.Apply(write.Change));
        }

        batch.ForEach(write => write.Stored.SetResult());
    }

    private sealed class Table(ScoreFile file)
    {
        private volatile IReadOnlyDictionary<string, Mark>? _row;

        public ScoreFile File => file;

        public SemaphoreSlim WriteLock { get; } = new(1);

        public ConcurrentQueue<(Change Change, TaskCompletionSource Stored)> Waiting { get; } = new();

        /// <summary>The stored values. The dictionary is never modified, so readers need no lock.</summary>
        public IReadOnlyDictionary<string, Mark>? Row
        {
            get => _row;
            set => _row = value;
        }
    }
}
