using Ordo.StateMachine;
using Ordo.Storage;
using Ordo.Storage.RocksDb;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Uses a RocksDB store as a member does. It freezes and saves tails, and replays after a restart.</summary>
internal sealed class RocksDbDriver : IDisposable
{
    public static readonly HistoryTable[] Tables = Enum.GetValues<HistoryTable>();

    private readonly TemporaryFolder _folder = new();
    private readonly MemoryHistory _allItems = new();

    /// <summary>One update for each frozen tail. The index of a snapshot is the number of updates in it.</summary>
    private readonly List<HistoryUpdate> _log = [];
    private List<FrozenTail> _frozenTails = [];
    private MemoryHistory _tail = new();
    private int _copyCount;

    public RocksDbDriver()
    {
        Disk = new SteppedDisk(PosixDisk.CreateDirectory(_folder["data"]));
        Open();
    }

    public SteppedDisk Disk { get; private set; }

    public SnapshotStore Snapshots { get; private set; } = null!;

    public RocksDbHistoryStore Store { get; private set; } = null!;

    /// <summary>The watermark of each scope that exists.</summary>
    public Dictionary<ulong, long> Watermarks { get; } = new() { [1] = 0 };

    public ulong LastScope { get; set; } = 1;

    public long ClusterTimeMs { get; set; }

    /// <summary>Reads the tails that are not stored yet, and then the store.</summary>
    public IHistoryReader Reader =>
        _frozenTails
            .Where(tail => !tail.IsStored)
            .Aggregate((IHistoryReader)Store, (older, tail) => new LayeredHistory(tail.Items, older));

    public int SnapshotIndex => (int)(Snapshots.Latest?.LastIncludedIndex ?? 0);

    public List<SnapshotFile> SavedTables =>
        [.. Snapshots.Latest!.HistoryFiles.Where(file => RocksDbDirectory.IsTable(file.Name))];

    /// <summary>The directory of the only live database.</summary>
    public string LivePath => Assert.Single(Directory.GetDirectories(Disk.HistoryPath));

    public void Add(HistoryTable table, HistoryItem item)
    {
        _allItems.Add(table, item);
        _tail.Add(table, item);
    }

    /// <summary>Adds items with one stamp to scope 1. Their offsets count up from the stamp.</summary>
    public void Add(HistoryTable table, long stamp, int count, int valueBytes = 20)
    {
        var value = new byte[valueBytes];
        for (var offset = stamp; offset < stamp + count; offset++)
        {
            Add(table, new HistoryItem(new HistoryKey(1, Partition: 0, (ulong)offset), stamp, value));
        }
    }

    public bool WasAdded(HistoryTable table, HistoryKey key) => _allItems.Find(table, key) is not null;

    public int CountStored(HistoryTable table) => Store.ReadAll(table).Count();

    /// <summary>Freezes the tail, and returns an update with only that tail.</summary>
    public HistoryUpdate Freeze()
    {
        var retention = CaptureRetention(messageBytes: 0);
        var retained = Array.ConvertAll(Tables, table =>
            _allItems.ReadAll(table).Where(item => retention.IsRetained(table, item.Key.Scope, item.Stamp)).ToList()
        );
        var messageBytes = retained[(int)HistoryTable.Messages].Sum(item => item.Value.Length + RocksDbItems.KeyBytes);
        var counts = new HistoryCounts(retained[0].Count, retained[1].Count, retained[2].Count, retained[3].Count);
        _log.Add(new HistoryUpdate(Store: null, [new FrozenTail(_tail)], CaptureRetention(messageBytes), counts));
        _frozenTails.Add(new FrozenTail(_tail));
        _tail = new MemoryHistory();
        return _log[^1];
    }

    public void FreezeAndSave()
    {
        Freeze();
        Save(CancellationToken.None);
    }

    /// <summary>Saves a snapshot with all frozen tails.</summary>
    public void Save(CancellationToken stop)
    {
        var update = _log[^1] with { Store = Store, Tails = _frozenTails };
        Snapshots.Save(_log.Count, term: 1, writer => writer.Write([1]), () => Store.Save(update, Snapshots, stop));
        Assert.All(_frozenTails, tail => Assert.True(tail.IsStored));
        _frozenTails = [];
    }

    /// <summary>Makes the save of a frozen tail fail, so that the next save replaces the database.</summary>
    public void FailSave() =>
        Assert.Throws<OperationCanceledException>(() => Save(new CancellationToken(canceled: true)));

    /// <summary>Calls <see cref="RocksDbHistoryStore.ReclaimSpace"/>, and waits for any rewrite.</summary>
    public async Task<bool> ReclaimAsync(bool isUrgent)
    {
        var isSaveDue = Store.ReclaimSpace(isUrgent);
        await Eventually.TrueAsync("no rewrite is running", () => !Store.IsRewriting);
        return isSaveDue;
    }

    /// <summary>Returns the files as a process would leave them if it were killed now.</summary>
    public SteppedDisk CopyDisk()
    {
        var copy = PosixDisk.CreateDirectory(_folder[$"copy-{++_copyCount}"]);
        foreach (var source in Directory.GetFiles(Disk.DataPath, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(copy.DirectoryPath, Path.GetRelativePath(Disk.DataPath, source));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            try
            {
                File.Copy(source, target);
            }
            catch (IOException) when (source.StartsWith(Disk.HistoryPath, StringComparison.Ordinal))
            {
                // RocksDB has locked the file, or has deleted it in the background.
            }
        }

        return new SteppedDisk(copy);
    }

    public void Restart(SteppedDisk? disk = null)
    {
        Store.Dispose();
        Disk = disk ?? Disk;
        Open();
    }

    public void Dispose()
    {
        Store.Dispose();
        _folder.Dispose();
    }

    private void Open()
    {
        Snapshots = SnapshotStore.Open(Disk, default);
        Store = new RocksDbHistoryStore(Disk, Snapshots, Snapshots.Latest?.HistoryFiles ?? []);
        if (SnapshotIndex > 0)
        {
            Store.SetRetention(_log[SnapshotIndex - 1].Retention, _log[SnapshotIndex - 1].Counts);
        }

        _frozenTails = [.. _log.Skip(SnapshotIndex).Select(update => new FrozenTail(update.Tails[0].Items))];
    }

    private HistoryRetention CaptureRetention(long messageBytes) =>
        new()
        {
            WatermarksByScope = Watermarks.ToDictionary(),
            LastScope = LastScope,
            ClusterTimeMs = ClusterTimeMs,
            MessageBytes = messageBytes,
        };
}
