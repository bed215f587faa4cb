using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Starts this member's snapshots, one at a time, and tracks which of them are durable.</summary>
/// <remarks>
/// Most snapshots follow the <see cref="SnapshotSchedule"/>. Others are requested, for a backup, for a peer, for a
/// shutdown, or to replace a corrupt file.
/// </remarks>
internal sealed class SnapshotSaver(
    StepContext step,
    AppliedState applied,
    ILogBackend backend,
    DiskPressure disk,
    LogSpace logSpace
)
{
    private readonly SnapshotSchedule _schedule = new(step.Self, step.Options.SnapshotIntervalBytes);

    /// <summary>
    /// The end of the log when a snapshot of all entries was last requested, or null if no request is open. The
    /// snapshot starts once the member has applied the log up to there.
    /// </summary>
    private LogIndex? _requestedIndex;

    /// <summary>
    /// Whether to save a snapshot now, without waiting for <see cref="_requestedIndex"/>. Waiting could block forever.
    /// That entry may be committed only once a peer has caught up, and the peer may need the new snapshot to do so.
    /// </summary>
    private bool _isImmediateSnapshotDue;

    /// <summary>Whether a log or snapshot file is corrupt, and no snapshot has made it obsolete yet.</summary>
    private bool _hasCorruptFile;

    /// <summary>The entry that the snapshot at shutdown must include, or null before the shutdown.</summary>
    private LogIndex? _finalIndex;
    private bool _hasFinalSnapshotFailed;

    // The feature level and the working state's size in the latest snapshot, even if that is still being saved.
    private int _latestFeatureLevel = applied.State.ClusterFeatureLevel;
    private long _latestStateBytes = applied.State.WorkingStateBytes;

    /// <summary>The applied volume that the schedule knows.</summary>
    private ulong _lastVolume = applied.State.AppliedVolume;

    public bool IsSaving { get; private set; }

    /// <summary>The last entry that a durable snapshot includes.</summary>
    public LogIndex SavedIndex { get; private set; } = applied.Index;

    public bool HasOpenRequest => _requestedIndex is not null;

    /// <summary>Whether applying must pause until a snapshot has moved history from memory to disk.</summary>
    public bool IsHistoryFull => _schedule.IsHistoryFull(applied.State.History, ScheduledStateBytes);

    /// <summary>
    /// Whether applying will soon have to pause, so that new messages should be delayed. This is true only while a
    /// snapshot is being saved, because the purpose of the delay is to let that snapshot finish.
    /// </summary>
    public bool IsHistoryNearlyFull =>
        IsSaving && _schedule.IsHistoryNearlyFull(applied.State.History, ScheduledStateBytes);

    /// <summary>Whether applying has paused, and the snapshot that would end the pause has failed.</summary>
    public bool IsPausedByFailedSave => _schedule.RetryAt is not null && !applied.IsAwaitingRepair && IsHistoryFull;

    /// <summary>Whether the snapshot at shutdown is durable, has failed, or cannot be taken.</summary>
    public bool HasFinalSnapshotEnded =>
        _finalIndex is { } index && (SavedIndex >= index || _hasFinalSnapshotFailed || applied.IsAwaitingRepair);

    /// <summary>
    /// The size of the state that the schedule uses to lengthen the interval between snapshots. It is 0 if the interval
    /// is fixed.
    /// </summary>
    private long ScheduledStateBytes =>
        step.Options.ScaleSnapshotIntervalWithStateSize ? applied.State.WorkingStateBytes : 0;

    /// <summary>Requests a snapshot of the entries that are applied at the end of this step.</summary>
    public void RequestImmediately() => _isImmediateSnapshotDue = true;

    /// <summary>Requests a snapshot that includes every entry that is in the log now.</summary>
    public void RequestForWholeLog() => _requestedIndex = backend.Status.LastIndex;

    public void RequestFinal()
    {
        _finalIndex = applied.Index;
        RequestForWholeLog();
    }

    /// <summary>
    /// Requests the snapshots that make a corrupt file obsolete. The first one starts at once, and replaces a corrupt
    /// snapshot. A corrupt log segment may hold entries that are not applied yet, so it can be deleted only after a
    /// snapshot of the whole log.
    /// </summary>
    public void OnCorruptFileFound()
    {
        _hasCorruptFile = true;
        RequestImmediately();
        RequestForWholeLog();
    }

    /// <remarks>
    /// A peer with damaged history needs a snapshot that is at least as new as its own state. If the latest snapshot is
    /// too old for that, this member saves a new one. The peer repeats its request until that snapshot exists.
    /// </remarks>
    public void ServePeerRequest(SnapshotRequestInput input)
    {
        step.Effects.SnapshotRequestsToServe.Add(input);
        if (input.Request is ManifestRequest { Range.MinIndex: var index } && _schedule.RetryAt is null)
        {
            _isImmediateSnapshotDue |= !IsSaving && SavedIndex < index && index <= applied.Index;
        }
    }

    public void OnEntryApplied(int entryBytes) => _schedule.OnApplied(entryBytes, step.Now);

    /// <param name="work">How much <c>OrdoState.WorkDone</c> has increased in this step.</param>
    public void OnApplyingEnded(long work)
    {
        _schedule.CountWork(work);
        if (applied.State.History.HasDeletions)
        {
            _schedule.OnHistoryDeleted(step.Now);
        }
    }

    /// <remarks>
    /// Apart from its schedule, a snapshot is saved as soon as the feature level rises. An older version of Ordo cannot
    /// load that snapshot, so an unsafe downgrade stops at startup, before it writes anything.
    /// </remarks>
    public void SaveIfDue(IReadOnlyList<MemberEntry> members)
    {
        var volume = applied.State.AppliedVolume;
        if (volume != _lastVolume)
        {
            var tailBytes = applied.State.History.TailBytes;
            _schedule.OnVolumeIncreased((_lastVolume, volume), members, tailBytes, ScheduledStateBytes);
            _lastVolume = volume;
        }

        var isRequested =
            applied.Index > default(LogIndex) && (_isImmediateSnapshotDue || FulfillsRequest(applied.Index));
        var isDue = isRequested || applied.State.ClusterFeatureLevel > _latestFeatureLevel || IsScheduledSnapshotDue();
        if (IsSaving || applied.IsAwaitingRepair || !isDue)
        {
            return;
        }

        IsSaving = true;
        _isImmediateSnapshotDue = false;
        RestartSchedule();
        step.Effects.SnapshotToSave = SnapshotToSave.Capture(applied.Index, applied.Term, applied.State, isRequested);
    }

    /// <returns>
    /// Whether the member may keep older entries for peers that lag behind. It may not if the snapshot has failed for
    /// lack of space, or if those entries may be corrupt.
    /// </returns>
    public bool OnSaveEnded(SnapshotSavedInput saved)
    {
        IsSaving = false;
        _schedule.OnSnapshotEnded(saved.Succeeded, step.Now);
        applied.State.History.ReleaseStoredTails();
        var canRetainLog = (saved.Succeeded || saved.IsHistoryDamaged) && !_hasCorruptFile;
        if (FulfillsRequest(saved.Index))
        {
            // Close the request even if the snapshot has failed. The corrupt file then still exists, so the scrub will
            // find it again and cause a new request.
            _requestedIndex = null;
            _hasCorruptFile = false;
        }

        if (saved.Succeeded)
        {
            SavedIndex = LogIndex.Max(SavedIndex, saved.Index);
            backend.OnSnapshotSaved(saved.Index);

            // If disk space is scarce, run the scrub now, which frees space in two ways. It starts the store's cleanup,
            // and the store has just learned from the snapshot which items were deleted. The scrub may also still have
            // a file of the old snapshot open, whose space is freed only when the scrub moves on.
            step.Effects.ShouldScrub |= disk.IsReclaimUrgent;
        }
        else
        {
            // A shutdown does not retry a failed snapshot. The next start catches up from the previous snapshot, as it
            // would after a crash.
            _hasFinalSnapshotFailed |= saved.Index >= _finalIndex;
        }

        return canRetainLog;
    }

    /// <summary>Counts a peer's snapshot, which has just replaced the state, as the latest one.</summary>
    public void OnPeerSnapshotInstalled()
    {
        SavedIndex = applied.Index;
        RestartSchedule();
        _schedule.OnSnapshotEnded(succeeded: true, step.Now);
    }

    private void RestartSchedule()
    {
        (_latestFeatureLevel, _latestStateBytes) = (applied.State.ClusterFeatureLevel, applied.State.WorkingStateBytes);
        _lastVolume = applied.State.AppliedVolume;
        _schedule.Reset();
    }

    /// <remarks>
    /// A new leader can remove uncommitted entries, so the log may now end before the requested index. A snapshot of
    /// the shorter log is enough in that case.
    /// </remarks>
    private bool FulfillsRequest(LogIndex snapshotIndex) =>
        _requestedIndex is { } requested && snapshotIndex >= LogIndex.Min(requested, backend.Status.LastIndex);

    private bool IsScheduledSnapshotDue()
    {
        if (_schedule.RetryAt is { } retryAt)
        {
            return step.Now >= retryAt;
        }

        return _schedule.IsDue(ScheduledStateBytes)
            || _schedule.IsDueForHistory(applied.State.History, ScheduledStateBytes, step.Now)
            || (backend.NeedsFrequentSnapshots && _schedule.IsOverdue(applied.State.WorkingStateBytes, step.Now))
            || logSpace.ShouldSaveSnapshot(_schedule.AppliedBytes)
            || IsDueForDiskSpace();
    }

    /// <remarks>
    /// An early snapshot is started only if it fits on the disk. Otherwise, it would fail after using up the free space
    /// that the log still needs.
    /// </remarks>
    private bool IsDueForDiskSpace() =>
        disk.IsLow
        && disk.Space.Fits(applied.State.WorkingStateBytes)
        && _schedule.WouldFreeSpace(_latestStateBytes - applied.State.WorkingStateBytes, step.Now);
}
