using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Decides how much of the log before the latest snapshot is retained for peers that lag behind.</summary>
/// <remarks>
/// A peer that receives a snapshot needs all entries that are written in the meantime. If each new snapshot released
/// the log before it, a transfer that outlasts the interval between snapshots would never end.
/// </remarks>
internal sealed class LogRetention(LogIndex snapshotIndex)
{
    /// <summary>
    /// How long entries are still retained for a peer that has stopped sending its status. This is long enough for the
    /// peer to restart.
    /// </summary>
    public static readonly TimeSpan PeerTimeout = TimeSpan.FromMinutes(1);

    // The snapshots whose entries are not all released yet, oldest first. Each has the approximate size of the entries
    // between the previous snapshot and itself.
    private readonly Queue<(LogIndex Index, long Bytes)> _snapshots = new();
    private long _bytesSinceSnapshot;

    /// <summary>The last entry that has been released. A durable snapshot includes it.</summary>
    public LogIndex StartIndex { get; private set; } = snapshotIndex;

    /// <summary>The size of the entries that are retained although the latest snapshot includes them.</summary>
    public long RetainedBytes { get; private set; }

    public bool HasRetainedEntries => _snapshots.Count > 0;

    /// <summary>Returns how many bytes are worth retaining for a state, whose size includes its history.</summary>
    /// <remarks>
    /// The limit is twice the size of the state, which is enough for a peer to catch up from a snapshot. For example,
    /// take a state of 1 GB. When the transfer starts, the log after the snapshot can already hold 1 GB. While the peer
    /// receives these 2 GB, another 1 GB is written, if the link is twice as fast as the writes. The sender then holds
    /// 2 GB of log. A peer that is even further behind catches up faster with a new snapshot.
    /// </remarks>
    public static long GetLimit(long stateBytes, long snapshotIntervalBytes) =>
        2 * (stateBytes + snapshotIntervalBytes);

    public void OnApplied(int entryBytes) => _bytesSinceSnapshot += entryBytes;

    public void OnSnapshotSaved(LogIndex index)
    {
        _snapshots.Enqueue((index, _bytesSinceSnapshot));
        RetainedBytes += _bytesSinceSnapshot;
        _bytesSinceSnapshot = 0;
    }

    /// <summary>Releases the entries that no peer needs, and then the oldest ones above the limit.</summary>
    /// <param name="storedIndex">The lowest <see cref="MemberStatus.StoredIndex"/> of all members that count.</param>
    /// <param name="limitBytes">The limit, or 0 to retain nothing.</param>
    /// <returns>Whether anything was released.</returns>
    public bool Release(LogIndex storedIndex, long limitBytes)
    {
        var before = (StartIndex, _snapshots.Count);
        while (_snapshots.TryPeek(out var oldest) && (oldest.Index <= storedIndex || RetainedBytes >= limitBytes))
        {
            RetainedBytes -= _snapshots.Dequeue().Bytes;
            StartIndex = LogIndex.Max(StartIndex, oldest.Index);
        }

        if (HasRetainedEntries)
        {
            StartIndex = LogIndex.Max(StartIndex, storedIndex);
        }

        return (StartIndex, _snapshots.Count) != before;
    }
}
