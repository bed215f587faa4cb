using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Decides what a member does while the history on its disk is damaged or unreadable.</summary>
/// <remarks>
/// A failed read must never count as "absent", because a forgotten idempotency key would get a second number. The
/// member therefore stops using its state. It recovers by copying a peer's snapshot, or by reloading its own files once
/// they are readable again. Its log and its vote remain valid, so it keeps helping the others to commit.
/// </remarks>
internal sealed class HistoryRepair(
    StepContext step,
    AppliedState applied,
    ILogBackend backend,
    ClusterTracker cluster,
    SnapshotSaver snapshots,
    RequestAdmission requests
)
{
    private readonly FileCheckSchedule _fileChecks = new(step.Options.ReloadCount);

    /// <summary>Handles damage that the scrub or a snapshot has found in the background.</summary>
    public void OnDamageFoundInBackground(string damage)
    {
        // A sole voter has no peer to copy from, so it keeps using its state. Save a snapshot at once, because that may
        // repair the damage. For example, if a file is missing from the old snapshot, the store may still be able to
        // read the data and save it again.
        if (!cluster.HasOtherVoters && !snapshots.IsSaving && damage != applied.HistoryDamage)
        {
            snapshots.RequestImmediately();
        }

        OnDamageFound(damage);
    }

    /// <summary>
    /// Handles damage that was found outside a command, so that the state in memory is still consistent. A member with
    /// other voters stops using its state and copies a peer's. A sole voter cannot do that, so it keeps serving the
    /// requests that do not touch the damaged part.
    /// </summary>
    public void OnDamageFound(string damage)
    {
        if (applied.IsAwaitingRepair)
        {
            return;
        }

        applied.HistoryDamage = damage;
        if (cluster.HasOtherVoters)
        {
            AbandonState(damage);
        }
    }

    /// <summary>Stops using the state until it is replaced or reloaded.</summary>
    public void AbandonState(string damage)
    {
        applied.HistoryDamage = damage;
        applied.IsAwaitingRepair = true;
        UpdateApplyMode();
        step.SendStatusSoon();
        step.Effects.RetractResults(Member.HistoryDamagedFailure);
        requests.FailPendingRequests(Member.HistoryDamagedMessage);
    }

    public void OnSaveEnded(SnapshotSavedInput saved)
    {
        UpdateApplyMode();
        if (saved.IsHistoryDamaged && snapshots.IsHistoryFull && applied.HistoryDamage is { } damage)
        {
            // Applying has paused until a snapshot moves history from memory to disk, but the damage makes the snapshot
            // fail. A sole voter would stay paused forever while its requests time out. Stop using the state, so that
            // they fail with the real cause.
            AbandonState(damage);
        }
    }

    public void StartFileCheckIfDue() =>
        step.Effects.ShouldCheckFiles = applied.HistoryDamage is not null && _fileChecks.TryStart(step.Now);

    public void OnFilesChecked(bool areIntact)
    {
        _fileChecks.OnCheckEnded();
        step.Effects.ShouldReload = areIntact && applied.HistoryDamage is not null;
    }

    public void OnPeerSnapshotInstalled()
    {
        step.Effects.ShouldReload = false;
        _fileChecks.OnRepairedByPeer();
        UpdateApplyMode();
    }

    /// <summary>Reports to the backend whether the member applies entries, is paused, or awaits repair.</summary>
    public void UpdateApplyMode()
    {
        var modeIfIntact = snapshots.IsHistoryFull ? ApplyMode.Paused : ApplyMode.Running;
        backend.SetApplyMode(applied.IsAwaitingRepair ? ApplyMode.AwaitingRepair : modeIfIntact);
    }
}
