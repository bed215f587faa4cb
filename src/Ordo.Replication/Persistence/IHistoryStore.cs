using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Opens a store with the history that some files of the snapshot directory hold.</summary>
/// <exception cref="HistoryReadException">A file is damaged or missing.</exception>
public delegate IHistoryStore HistoryStoreFactory(SnapshotStore snapshots, IReadOnlyList<SnapshotFile> files);

/// <summary>The part of the history that is on disk. Only what a snapshot lists survives a restart.</summary>
/// <remarks>The event loop reads, the snapshot thread saves, and the scrub reclaims space, all concurrently.</remarks>
public interface IHistoryStore : IHistoryReader, IDisposable
{
    /// <summary>Adds the tails, marks them as stored, and puts the store's files in the snapshot directory.</summary>
    /// <returns>The files that hold the whole history.</returns>
    /// <exception cref="DiskFullException">The store remains readable, and a later call can succeed.</exception>
    /// <exception cref="HistoryReadException">The store is damaged.</exception>
    IReadOnlyList<SnapshotFile> Save(HistoryUpdate update, SnapshotStore snapshots, CancellationToken stop);

    /// <summary>Sets which items the snapshot retains. Call it after opening the store.</summary>
    void SetRetention(HistoryRetention retention, HistoryCounts counts);

    /// <summary>Starts to remove deleted items in the background, if that is due. Call it periodically.</summary>
    /// <param name="isUrgent">
    /// Whether disk space is scarce. The store then does not pause between cleanups, and starts one even if it frees
    /// only a little.
    /// </param>
    /// <returns>
    /// Whether a new snapshot would free disk space. A cleanup writes new files, but the old ones remain on disk for as
    /// long as the latest snapshot lists them.
    /// </returns>
    bool ReclaimSpace(bool isUrgent);

    /// <summary>
    /// Makes <see cref="ReclaimSpace"/> remove all deleted messages, records and permanent keys that the latest
    /// snapshot still holds, however few they are.
    /// </summary>
    void RequestPurge();

    /// <summary>Returns whether a table holds enough deleted items that it should be rewritten without them.</summary>
    /// <remarks>
    /// Expiring keys and messages are deleted all the time, so their tables are rewritten only when they are more than
    /// 1.5 times as large as necessary. Other tables are rewritten after any deletion. Such deletions are rare, and the
    /// law may require that the data really disappears from the disk.
    /// </remarks>
    /// <param name="stored">The size of the table, in the same unit as <paramref name="retained"/>.</param>
    static bool HasSurplus(HistoryTable table, long stored, long retained) =>
        stored > (table is HistoryTable.ExpiringKeys or HistoryTable.Messages ? retained * 3 / 2 : retained);
}

/// <summary>
/// Replaces a store that could not be opened. Every read throws. An empty store would instead report each
/// idempotency key as unused, and a retry would get a second number.
/// </summary>
internal sealed class DamagedHistoryStore(string damage) : IHistoryStore
{
    public HistoryItem? Find(HistoryTable table, HistoryKey key) => throw new HistoryReadException(damage);

    public IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending) =>
        throw new HistoryReadException(damage);

    public IEnumerable<HistoryItem> ReadAll(HistoryTable table) => throw new HistoryReadException(damage);

    public IReadOnlyList<SnapshotFile> Save(HistoryUpdate update, SnapshotStore snapshots, CancellationToken stop) =>
        throw new HistoryReadException(damage);

    public void SetRetention(HistoryRetention retention, HistoryCounts counts) { }

    public bool ReclaimSpace(bool isUrgent) => false;

    public void RequestPurge() { }

    public void Dispose() { }
}
