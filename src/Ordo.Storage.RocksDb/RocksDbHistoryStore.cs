using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Storage.RocksDb;

/// <summary>Stores the history in RocksDB. See <c>docs/internals/history.md</c>.</summary>
/// <remarks>
/// Nothing depends on RocksDB's own recovery. After a failed save, the database only serves reads. The next save
/// replaces it with a new copy of the files that were saved last, as a restart would.
/// </remarks>
internal sealed class RocksDbHistoryStore : IHistoryStore
{
    private const int MinBatchItems = 4;
    private const int MaxBatchItems = 1024;

    /// <summary>The space that a new database needs for its own metadata.</summary>
    private const int MetadataBytes = 256 * 1024;

    // The pause between two rewrites of a table is counted in calls of ReclaimSpace, which come every two seconds.
    private const int MinPauseCalls = 15;
    private const int ItemsPerPauseCall = 5000;

    /// <summary>The share of deleted items from which a table is rewritten when disk space is scarce.</summary>
    private const double UrgentSurplusShare = 1.0 / 8;

    /// <summary>Smaller gains do not justify an urgent rewrite, which also costs a snapshot.</summary>
    private const int MinUrgentSurplusBytes = 1024 * 1024;

    private static readonly HistoryTable[] Tables = Enum.GetValues<HistoryTable>();

    // Replacing the database takes both locks. Reads never wait for a save.
    private readonly Lock _readLock = new();
    private readonly Lock _writeLock = new();
    private readonly RocksDbDisk _disk;
    private readonly Dictionary<HistoryTable, long> _pauseStartByTable = [];
    private RocksDbDatabase? _database; // Null until the first item is saved.
    private IReadOnlyList<SnapshotFile> _savedFiles;
    private IDisposable _savedFilesHold;
    private volatile HistoryRetention _retention = HistoryRetention.All;
    private HistoryCounts _retainedCounts;
    private List<HistoryTable> _savedTablesWithSurplus = [];
    private List<HistoryTable> _savedTablesWithDeletedItems = [];
    private bool _isPurgeRequested;

    /// <summary>The tables whose deleted items must go. A table stays here until its rewrite has been saved.</summary>
    private List<HistoryTable> _tablesToPurge = [];

    /// <summary>Those of <see cref="_tablesToPurge"/> whose rewrite has started in the current database.</summary>
    private List<HistoryTable> _tablesBeingPurged = [];
    private long _reclaimCallCount;
    private long _urgentPauseEnd;
    private bool _isWritable;
    private bool _hasFilesOfFailedSave;
    private bool _isDisposed;

    public RocksDbHistoryStore(PosixDisk disk, SnapshotStore snapshots, IReadOnlyList<SnapshotFile> files)
        : this(new RocksDbDisk(disk), snapshots, files) { }

    public RocksDbHistoryStore(RocksDbDisk disk, SnapshotStore snapshots, IReadOnlyList<SnapshotFile> files)
    {
        _ = RocksDbOptions.Load(); // Report a missing library now, and not at the first snapshot.
        _disk = disk;
        _savedFiles = files;
        RocksDbDirectory.DeleteLeftovers(disk);
        if (files.Count > 0)
        {
            RunMappingFailures(() => OpenSavedFiles(snapshots));
        }

        _savedFilesHold = snapshots.Hold(files);
    }

    internal bool IsRewriting => _database is { IsCompacting: true };

    public HistoryItem? Find(HistoryTable table, HistoryKey key) =>
        Read((Table: table, Key: key), static (database, wanted) => database?.Find(wanted.Table, wanted.Key));

    public ulong FindPresent(HistoryTable table, ReadOnlySpan<HistoryKey> keys) =>
        Read(keys, (database, wanted) => database?.FindPresent(table, wanted) ?? 0);

    public IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending) =>
        ReadRange(table, start, start with { Offset = isDescending ? 0 : ulong.MaxValue });

    public IEnumerable<HistoryItem> ReadAll(HistoryTable table) =>
        ReadRange(table, default, new HistoryKey(ulong.MaxValue, ulong.MaxValue, ulong.MaxValue));

    public IReadOnlyList<SnapshotFile> Save(HistoryUpdate update, SnapshotStore snapshots, CancellationToken stop)
    {
        lock (_writeLock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            var tails = update.Tails.Where(tail => !tail.IsStored).ToList();
            if (_database is not null || tails.Count > 0)
            {
                RunMappingFailures(() => SaveTails(tails, update, snapshots, stop));
            }

            return _savedFiles;
        }
    }

    public void SetRetention(HistoryRetention retention, HistoryCounts counts)
    {
        lock (_writeLock)
        {
            _retention = retention;
            _retainedCounts = counts;
            _savedTablesWithSurplus = [.. Tables.Where(HasSurplus)];
            _savedTablesWithDeletedItems = [.. Tables.Where(HasItemsToPurge)];

            // A busy topic often has a brief surplus, which ends without a rewrite when its oldest file is deleted.
            if (!_savedTablesWithSurplus.Contains(HistoryTable.Messages))
            {
                _pauseStartByTable[HistoryTable.Messages] = _reclaimCallCount;
            }
        }
    }

    public void RequestPurge() => Volatile.Write(ref _isPurgeRequested, true);

    public bool ReclaimSpace(bool isUrgent)
    {
        _reclaimCallCount++;
        if (!_writeLock.TryEnter())
        {
            return false;
        }

        try
        {
            if (_database is not { IsCompacting: false } database)
            {
                return false;
            }

            // The snapshot's links keep the files that a compaction has replaced, until the next save.
            if (
                _tablesBeingPurged.Count > 0
                || !_savedTablesWithSurplus.TrueForAll(HasSurplus)
                || (isUrgent && database.HasReplacedFiles)
            )
            {
                return true;
            }

            if (Interlocked.Exchange(ref _isPurgeRequested, false))
            {
                _tablesToPurge = [.. _savedTablesWithDeletedItems];
            }

            // Only a save can replace the database with one that is able to rewrite.
            if (!_isWritable || database.HasFailedCompaction)
            {
                return _savedTablesWithSurplus.Count > 0
                    || _tablesToPurge.Count > 0
                    || (isUrgent && Tables.Any(HasUrgentSurplus));
            }

            var tables = ChooseTablesToRewrite(isUrgent && _reclaimCallCount >= _urgentPauseEnd);
            if (tables.Count > 0)
            {
                tables.ForEach(table => _pauseStartByTable[table] = _reclaimCallCount);
                _tablesBeingPurged = [.. tables.Intersect(_tablesToPurge)];

                // A purge leaves the other message files alone, so that an incremental backup can reuse them.
                var isPurgingMessages = _tablesBeingPurged.Contains(HistoryTable.Messages);
                database.StartCompaction(tables, isPurgingMessages ? _retention.GetDeletedMessageRanges() : null);
            }

            return false;
        }
        finally
        {
            _writeLock.Exit();
        }
    }

    public void Dispose()
    {
        lock (_writeLock)
        {
            ReplaceDatabase(null);
            _savedFilesHold.Dispose();
        }
    }

    private static void RunMappingFailures(Action action)
    {
        try
        {
            action();
        }
        catch (CorruptSnapshotException damage)
        {
            throw new HistoryReadException(damage.MessageWithoutAdvice, damage);
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new HistoryReadException(missing.Message, missing);
        }
        catch (IOException failure) when (DiskFullException.IsDiskFull(failure))
        {
            throw new DiskFullException(PosixDisk.HistoryDirectoryName, failure);
        }
    }

    private void SaveTails(
        List<FrozenTail> tails,
        HistoryUpdate update,
        SnapshotStore snapshots,
        CancellationToken stop
    )
    {
        // Opening a large database is expensive, so a save that is likely to fail does not try it. The exception is
        // the first save after a failure, because replacing the database frees the files that were never saved.
        if (!_isWritable && (_hasFilesOfFailedSave || _disk.FreeBytes >= MetadataBytes + MeasureNewItems()))
        {
            OpenSavedFiles(snapshots);
            _hasFilesOfFailedSave = false;
        }

        if (!_isWritable || _database is not { } database)
        {
            throw new DiskFullException(PosixDisk.HistoryDirectoryName);
        }

        _isWritable = false;
        _hasFilesOfFailedSave = true;
        foreach (var tail in tails)
        {
            foreach (var table in Tables)
            {
                stop.ThrowIfCancellationRequested();
                database.Ingest(table, GetRetainedItems(tail, table));
            }
        }

        foreach (var (first, last) in update.Retention.GetDeletedMessageRanges())
        {
            database.DeleteFiles(HistoryTable.Messages, first, last);
        }

        // Count first. If a compaction ended between the checkpoint and the count, the saved surplus would be missed.
        var hasRewriteEnded = !database.IsCompacting;
        SetRetention(update.Retention, update.Counts);
        _savedFiles = database.Checkpoint(snapshots, stop);
        _savedFilesHold.Dispose();
        _savedFilesHold = snapshots.Hold(_savedFiles);
        tails.ForEach(tail => tail.MarkStored());
        _hasFilesOfFailedSave = false;

        // This save has shown that a failed compaction found no damage, so the next save may replace the database.
        // Another attempt could fill the disk again, so even an urgent one waits.
        _isWritable = !database.HasFailedCompaction;
        if (!_isWritable)
        {
            _urgentPauseEnd = _reclaimCallCount + MinPauseCalls;
        }

        if (hasRewriteEnded)
        {
            _tablesToPurge.RemoveAll(table => _isWritable && _tablesBeingPurged.Contains(table));
            _tablesBeingPurged = [];
        }

        IEnumerable<HistoryItem> GetRetainedItems(FrozenTail tail, HistoryTable table) =>
            tail.Items.ReadAll(table).Where(item => update.Retention.IsRetained(table, item.Key.Scope, item.Stamp));

        long MeasureNewItems() =>
            tails
                .SelectMany(tail => Tables.SelectMany(table => GetRetainedItems(tail, table)))
                .Sum(item => (long)RocksDbItems.KeyBytes + item.Value.Length);
    }

    /// <summary>Returns the due tables that fit on the disk together. Their old files stay until a save.</summary>
    private List<HistoryTable> ChooseTablesToRewrite(bool isUrgent)
    {
        List<HistoryTable> tables = [];
        var neededBytes = 0L;
        foreach (var table in Tables.Where(table => IsRewriteDue(table) || (isUrgent && HasUrgentSurplus(table))))
        {
            // A rewrite that fills the disk would fail, and would stop the log too.
            var bytes = EstimateSize(table).RetainedBytes;
            if (neededBytes + bytes < _disk.FreeBytes)
            {
                tables.Add(table);
                neededBytes += bytes;
            }
        }

        return tables;
    }

    private bool HasSurplus(HistoryTable table)
    {
        var (count, bytes) = _database?.Measure(table) ?? default;
        return table == HistoryTable.Messages
            ? IHistoryStore.HasSurplus(table, bytes, _retention.MessageBytes)
            : IHistoryStore.HasSurplus(table, count, _retainedCounts.Get(table));
    }

    /// <remarks>An expiring key is only a digest, and its table nearly always has some that have expired.</remarks>
    private bool HasItemsToPurge(HistoryTable table) =>
        table != HistoryTable.ExpiringKeys && _database?.Measure(table).Count > _retainedCounts.Get(table);

    /// <summary>Estimates the uncompressed size of a table, and of the items in it that are not deleted.</summary>
    private (long StoredBytes, long RetainedBytes) EstimateSize(HistoryTable table)
    {
        // The disk budget does not count stamps. If they seemed deleted, urgent rewrites could repeat forever.
        var (count, bytes) = _database!.Measure(table);
        var retainedBytes =
            table == HistoryTable.Messages
                ? _retention.MessageBytes + (_retainedCounts.Messages * RocksDbItems.MaxStampBytes)
                : (long)((double)bytes * _retainedCounts.Get(table) / Math.Max(1, count));
        return (bytes, retainedBytes);
    }

    private bool HasUrgentSurplus(HistoryTable table)
    {
        var (stored, retained) = EstimateSize(table);
        return stored - retained >= Math.Max(MinUrgentSurplusBytes, stored * UrgentSurplusShare);
    }

    /// <summary>Keeps a series of small deletions from rewriting the registers of all users again and again.</summary>
    private bool IsRewriteDue(HistoryTable table)
    {
        if (_tablesToPurge.Contains(table) && _reclaimCallCount >= _urgentPauseEnd)
        {
            return true;
        }

        var itemCount = table is HistoryTable.ExpiringKeys or HistoryTable.Messages ? 0 : _retainedCounts.Get(table);
        var pause = Math.Max(MinPauseCalls, itemCount / ItemsPerPauseCall);
        var hasPaused = !_pauseStartByTable.TryGetValue(table, out var last) || _reclaimCallCount - last >= pause;
        return hasPaused && _savedTablesWithSurplus.Contains(table);
    }

    private void OpenSavedFiles(SnapshotStore snapshots) =>
        ReplaceDatabase(new RocksDbDatabase(_disk, snapshots, _savedFiles, () => _retention));

    private void ReplaceDatabase(RocksDbDatabase? database)
    {
        var replaced = _database;
        lock (_readLock)
        {
            _database = database;
            _isDisposed = database is null;
        }

        _isWritable = database is { IsReadOnly: false };
        _tablesBeingPurged = [];
        replaced?.Dispose();
    }

    /// <summary>Reads in batches, so that no native iterator can outlive its database.</summary>
    private IEnumerable<HistoryItem> ReadRange(HistoryTable table, HistoryKey start, HistoryKey to)
    {
        // A register often needs only one record, but messages are read in pages.
        var count = table == HistoryTable.Messages ? MaxBatchItems : MinBatchItems;
        for (HistoryKey? next = start; next is { } key; count = Math.Min(4 * count, MaxBatchItems))
        {
            (var items, next) = Read(count, (database, maxCount) => database?.Read(table, key, to, maxCount))
                ?? ([], null);
            foreach (var item in items)
            {
                yield return item;
            }
        }
    }

    private TResult Read<TArgument, TResult>(TArgument argument, Func<RocksDbDatabase?, TArgument, TResult> read)
        where TArgument : allows ref struct
    {
        lock (_readLock)
        {
            return _isDisposed
                ? throw new HistoryReadException("The history store is closed.")
                : read(_database, argument);
        }
    }
}
