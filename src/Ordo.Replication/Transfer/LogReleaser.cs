using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>Releases the log entries that a snapshot includes, once no peer is likely to need them.</summary>
/// <remarks>
/// This class decides which peers count, and how much space the log may take for them. <see cref="LogRetention"/>
/// tracks the sizes of the retained entries.
/// </remarks>
internal sealed class LogReleaser(
    StepContext step,
    AppliedState applied,
    ILogBackend backend,
    ClusterTracker cluster,
    DiskPressure disk,
    SnapshotSaver snapshots,
    LogSpace logSpace
)
{
    private readonly LogRetention _retention = new(applied.Index);

    public void OnEntryApplied(int entryBytes) => _retention.OnApplied(entryBytes);

    /// <param name="canRetain">See <see cref="Release"/>.</param>
    public void OnSaveEnded(SnapshotSavedInput saved, bool canRetain)
    {
        if (saved.Succeeded)
        {
            _retention.OnSnapshotSaved(saved.Index);
        }
        else
        {
            DeleteSurplusFiles();
        }

        Release(canRetain);
    }

    /// <summary>
    /// Releases all entries before a snapshot that came from a peer. There can be a gap between those entries and the
    /// snapshot, so no other peer could catch up with them.
    /// </summary>
    public void OnPeerSnapshotInstalled()
    {
        _retention.OnSnapshotSaved(applied.Index);
        Release(canRetain: false);
    }

    public void OnDiskSpaceLevelChanged()
    {
        Release(canRetain: true);
        DeleteSurplusFiles();
    }

    /// <param name="canRetain">False to release everything that a snapshot includes, even if a peer needs it.</param>
    public void Release(bool canRetain)
    {
        if (!_retention.HasRetainedEntries)
        {
            return;
        }

        var storedIndex = cluster
            .Peers.GetRunning(disk.IsLow ? PeerStatusTable.SilenceTimeout : LogRetention.PeerTimeout)
            .Where(ShouldRetainFor)
            .Select(peer => cluster.Peers[peer].StoredIndex)
            .Append(snapshots.SavedIndex)
            .Min();
        var options = step.Options;
        var limitBytes = Math.Min(
            LogRetention.GetLimit(applied.DataBytes, options.SnapshotIntervalBytes),
            Math.Min(options.MaxRetainedLogBytes, logSpace.MaxRetainedBytes)
        );

        // Retain entries for peers only while the next snapshot still fits on the disk. Newer entries can be deleted
        // only after a snapshot, so a disk without space for one would stay full.
        var hasSpace = disk.HasFreeSpace && disk.Space.Fits(applied.State.WorkingStateBytes + options.DiskMarginBytes);
        if (_retention.Release(storedIndex, canRetain && hasSpace ? limitBytes : 0))
        {
            backend.ReleaseEntries(_retention.StartIndex);
            step.Effects.LogToRelease = _retention.StartIndex;
        }
    }

    /// <summary>
    /// Makes the log delete the spare segment files that now take too much of the free space. The log checks its spares
    /// whenever it releases entries, so this method repeats the last release, which removes no entry.
    /// </summary>
    private void DeleteSurplusFiles() => step.Effects.LogToRelease = _retention.StartIndex;

    private bool ShouldRetainFor(MemberId peer)
    {
        if (!cluster.CurrentAndFutureVoters.Contains(peer))
        {
            // The peer is a learner, which no commit depends on. Retain entries for it only while space is ample, so
            // that a slow learner never causes writes to be rejected.
            return !logSpace.IsHalfFull && disk.Space.Level == DiskSpaceLevel.Ample;
        }

        // A voter is stuck if it has a problem that time does not solve, and is not receiving a snapshot either.
        var status = cluster.Peers[peer];
        var isStuck =
            status.Problem is not (null or HealthMonitor.BehindMessage)
            && status.SnapshotTransfer is not { TotalBytes: > 0 };
        if (isStuck && status.IsDiskSpaceLow && _retention.RetainedBytes > applied.DataBytes)
        {
            return false; // After a large deletion, a snapshot may fit on its disk although the log does not.
        }

        // If this member's disk space is low, stop retaining entries for a stuck voter. Keep them for any other voter.
        // The cluster rejects bulk data while space is low, so the log grows slowly and that voter will soon catch up.
        return !disk.IsLow || !isStuck;
    }
}
