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

    /// <summary>Releases all older entries, because they do not lead up to the installed snapshot.</summary>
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

        // The log must never take the space of the next snapshot, without which nothing could be freed.
        var hasSpace = disk.HasFreeSpace && disk.Space.Fits(applied.State.WorkingStateBytes + options.DiskMarginBytes);
        if (_retention.Release(storedIndex, canRetain && hasSpace ? limitBytes : 0))
        {
            backend.ReleaseEntries(_retention.StartIndex);
            step.Effects.LogToRelease = _retention.StartIndex;
        }
    }

    /// <summary>
    /// Releases no further entry, but makes the log delete the spare files that it can no longer afford.
    /// </summary>
    private void DeleteSurplusFiles() => step.Effects.LogToRelease = _retention.StartIndex;

    private bool ShouldRetainFor(MemberId peer)
    {
        if (!cluster.CurrentAndFutureVoters.Contains(peer))
        {
            // A learner must not bring the disk or a log of limited size close to the point at which writes are
            // rejected.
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

        // Bulk data is rejected while disk space is low, so a voter that is not stuck will catch up soon.
        return !disk.IsLow || !isStuck;
    }
}
