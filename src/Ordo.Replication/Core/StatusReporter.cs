namespace Ordo.Replication;

/// <summary>Describes this member to its peers, and to the operators who ask for the cluster's status.</summary>
internal sealed class StatusReporter(
    StepContext step,
    AppliedState applied,
    ILogBackend backend,
    HealthMonitor health,
    ClusterTracker cluster,
    DiskPressure disk,
    SnapshotSaver snapshots,
    SnapshotFetcher fetcher
)
{
    private TimeSpan _flushTime;
    private bool _hasPublishedProblem;

    /// <summary>This process start, and the last log record that it has flushed.</summary>
    public IncarnationRecord LastFlushedRecord { get; set; }

    public HostStatus HostStatus { get; set; }

    /// <summary>
    /// Whether the peers should get a status at once, because the backend has asked for one, or because a problem has
    /// begun or ended since the last one.
    /// </summary>
    public bool IsPublishedStatusOutdated =>
        backend.ShouldPublishStatus || _hasPublishedProblem != (health.Problem is not null);

    public void OnFlushed(LogRecordPersistedInput persisted)
    {
        LastFlushedRecord = LastFlushedRecord with { RecordNumber = persisted.RecordNumber };

        // An exponential moving average, in which each flush has a weight of one eighth.
        var latest = persisted.FlushTime;
        _flushTime = _flushTime == TimeSpan.Zero ? latest : _flushTime + ((latest - _flushTime) / 8);
    }

    public void Publish()
    {
        var hasState = !applied.IsAwaitingRepair;
        var status = new MemberStatus(
            backend.Status.Role,
            applied.Index,
            ClusterTimeReport: default,
            LastFlushedRecord,
            hasState ? applied.State.Hash : default,
            step.Options.MaxBudgetBytes,
            _flushTime
        )
        {
            MinCapacityBytes = MemberCapacity.GetMinimum(applied.State.Quotas),
            MaxDiskBudgetBytes = step.Options.MaxDiskBudgetBytes,
            IsAwaitingRepair = applied.IsAwaitingRepair,
            Term = backend.Status.Term,
            StoredIndex = hasState ? backend.GetStoredIndex(applied.Index, snapshots.SavedIndex) : default,
            Host = HostStatus,
            IsDiskSpaceLow = disk.IsLow,
            IsHistoryNearlyFull = disk.IsHistoryNearlyFull,
            SnapshotTransfer = fetcher.Progress,
            Problem = health.Problem,
        };
        _hasPublishedProblem = status.Problem is not null;
        backend.PublishStatus(status, step.Effects);
    }

    public LocalMemberInfo GetInfo() =>
        cluster.AddTo(
            new LocalMemberInfo
            {
                SelfId = step.Self,
                Term = backend.Status.Term,
                Role = backend.Status.Role,
                LeaderId = backend.Status.Leader,
                BackendHealth = health.Current,
                Problem = health.Problem,
                AppliedIndex = applied.Index,
                FlushTime = _flushTime,
                Host = HostStatus,
                IsDiskSpaceLow = disk.IsLow,
                SnapshotTransfer = fetcher.Progress,
                Configuration = cluster.Configuration,
            }
        );

    public MemberStats GetStatistics(int pendingCommandCount)
    {
        var log = backend.Status;
        return new MemberStats(
            log.Role,
            log.Leader.Value,
            log.LeaderChangeCount,
            log.Term.Value,
            log.LastIndex.Value,
            log.FlushedIndex.Value,
            log.CommitIndex.Value,
            applied.Index.Value,
            (long)applied.State.Position,
            pendingCommandCount,
            disk.HasFreeSpace && !snapshots.IsPausedByFailedSave,
            IsBackendHealthy: health.Current.Problem is null
        );
    }
}
