using System.Collections.Concurrent;
using System.Diagnostics;

namespace Ordo.Benchmarks.Tree;

/// <summary>The times at which a snapshot's temporary file was created and renamed, and the file's size.</summary>
/// <param name="Start">Zero if the file was created before the observation began.</param>
internal sealed record ObservedSnapshot(TimeSpan Start, TimeSpan End, long Bytes);

/// <summary>Watches the data directory of a member to find out when the member writes snapshots.</summary>
internal sealed class SnapshotObserver : IDisposable
{
    private readonly ConcurrentQueue<ObservedSnapshot> _snapshots = new();
    private readonly FileSystemWatcher _watcher;
    private TimeSpan _createdAt;

    public SnapshotObserver(string dataDirectory, Stopwatch clock)
    {
        _watcher = new FileSystemWatcher(dataDirectory, "state.new")
        {
            NotifyFilter = NotifyFilters.FileName,
            IncludeSubdirectories = true,
        };
        _watcher.Created += (_, _) => _createdAt = clock.Elapsed;
        _watcher.Renamed += (_, renamed) =>
        {
            var file = new FileInfo(renamed.FullPath);
            _snapshots.Enqueue(new ObservedSnapshot(_createdAt, clock.Elapsed, file.Exists ? file.Length : 0));
        };
        _watcher.EnableRaisingEvents = true;
    }

    public IReadOnlyCollection<ObservedSnapshot> Snapshots => _snapshots;

    public void Dispose() => _watcher.Dispose();
}
