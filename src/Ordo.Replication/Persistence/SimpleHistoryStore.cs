using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>A deterministic store for small histories on any <see cref="IDisk"/>, for simulations and tests.</summary>
/// <remarks>Each save adds one file to the snapshot directory, or merges all files into one.</remarks>
public sealed class SimpleHistoryStore : IHistoryStore
{
    private const int MaxFiles = 4;

    private List<SimpleHistoryFile> _files = [];
    private List<SimpleHistoryFile> _mergedFiles = [];
    private volatile IHistoryReader _reader = new MemoryHistory();
    private IDisposable? _hold;

    private SimpleHistoryStore() { }

    /// <inheritdoc cref="HistoryStoreFactory"/>
    public static IHistoryStore Open(SnapshotStore snapshots, IReadOnlyList<SnapshotFile> files)
    {
        var store = new SimpleHistoryStore();
        store.SetFiles(snapshots, [.. files.Select(file => new SimpleHistoryFile(snapshots, file))]);
        return store;
    }

    public HistoryItem? Find(HistoryTable table, HistoryKey key) => _reader.Find(table, key);

    public IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending) =>
        _reader.Scan(table, start, isDescending);

    public IEnumerable<HistoryItem> ReadAll(HistoryTable table) => _reader.ReadAll(table);

    public IReadOnlyList<SnapshotFile> Save(HistoryUpdate update, SnapshotStore snapshots, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var tails = update.Tails.Where(tail => !tail.IsStored).ToList();
        var added = Combine(tails.Select(tail => tail.Items));
        var all = new LayeredHistory(added, _reader);
        var isFileMissing = _files.Select(file => file.File.Path).Except(snapshots.Disk.ListFiles()).Any();
        var shouldMerge = _files.Count >= MaxFiles || isFileMissing || Enum.GetValues<HistoryTable>().Any(HasSurplus);

        List<SimpleHistoryFile> files = shouldMerge ? [] : [.. _files];
        var bytes = SimpleHistoryFile.Encode(shouldMerge ? all : added, update.Retention);
        if (!bytes.IsEmpty)
        {
            var written = snapshots.AddFile($"{SimpleHistoryFile.NamePrefix}{files.Count}", writer =>
                writer.Write(bytes.Span)
            );
            files.Add(new SimpleHistoryFile(snapshots, written));
        }

        SetFiles(snapshots, files);
        tails.ForEach(tail => tail.MarkStored());
        return [.. files.Select(file => file.File)];

        bool HasSurplus(HistoryTable table)
        {
            var count = _files.Sum(file => file.Count(table)) + added.ReadAll(table).Count();
            return IHistoryStore.HasSurplus(table, count, update.Counts.Get(table));
        }
    }

    public void SetRetention(HistoryRetention retention, HistoryCounts counts) { }

    /// <remarks>This store removes deleted items while it saves.</remarks>
    public bool ReclaimSpace(bool isUrgent) => false;

    /// <remarks>Only real disks need a purge, because only their files reach a backup.</remarks>
    public void RequestPurge() { }

    public void Dispose()
    {
        _hold?.Dispose();
        _files.ForEach(file => file.Dispose());
        _mergedFiles.ForEach(file => file.Dispose());
    }

    private static IHistoryReader Combine(IEnumerable<IHistoryReader> oldestFirst) =>
        oldestFirst.DefaultIfEmpty(new MemoryHistory()).Aggregate((older, newer) => new LayeredHistory(newer, older));

    private void SetFiles(SnapshotStore snapshots, List<SimpleHistoryFile> files)
    {
        // The event loop may still be reading a merged file, so the file stays open until the next save.
        _mergedFiles.ForEach(file => file.Dispose());
        _mergedFiles = [.. _files.Except(files)];
        _files = files;
        _reader = Combine(files);
        _hold?.Dispose();
        _hold = snapshots.Hold([.. files.Select(file => file.File)]);
    }
}
