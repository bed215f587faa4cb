using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// Advances the <see cref="AppliedState"/>, either entry by entry or with a peer's snapshot. It answers the callers
/// whose commands have taken effect, and notifies the parts of the member that follow the state.
/// </summary>
internal sealed class LogApplier(
    StepContext step,
    AppliedState applied,
    ILogBackend backend,
    ProposalQueue proposals,
    ClusterTracker cluster,
    DiskPressure disk,
    SnapshotSaver snapshots,
    LogReleaser logReleaser,
    HistoryRepair repair
)
{
    /// <summary>
    /// Applies entries until the step has done <see cref="MemberOptions.MaxWorkPerStep"/>, and returns their number.
    /// </summary>
    public int ApplyCommittedEntries()
    {
        var entries = backend.CommittedEntries;
        var state = applied.State;
        var workBefore = state.WorkDone;
        var workLimit = workBefore + step.Options.MaxWorkPerStep;
        var count = 0;
        while (
            count < entries.Count && state.WorkDone < workLimit && !applied.IsAwaitingRepair && !snapshots.IsHistoryFull
        )
        {
            try
            {
                Apply(entries[count], state);
                count++;
            }
            catch (HistoryReadException damage)
            {
                // The command may be half applied, so the state is unusable. After other failed reads, a sole voter
                // keeps serving requests, but here it must stop using the state too.
                repair.AbandonState(damage.Message);
            }
        }

        snapshots.OnApplyingEnded(state.WorkDone - workBefore);
        return count;
    }

    /// <summary>
    /// Replaces the state with a peer's snapshot. The snapshot is discarded if it is too old, for example because the
    /// member has applied later entries during the transfer.
    /// </summary>
    public void InstallSnapshot(SnapshotInstalledInput snapshot)
    {
        var configuration = ClusterTracker.ReadConfiguration(snapshot.State, step.Options);
        if (!backend.TryInstallSnapshot(snapshot.Index, snapshot.Term, configuration))
        {
            step.Effects.HistoryStoresToClose.Add(snapshot.State.History.Store);
            return;
        }

        step.Effects.HistoryStoresToClose.Add(applied.State.History.Store);
        applied.Replace(snapshot);
        proposals.CompleteFromSnapshot(snapshot.State, step.Effects);
        step.Effects.Events.Add(new SnapshotInstalled(snapshot.State.Position));
        snapshots.OnPeerSnapshotInstalled();
        repair.OnPeerSnapshotInstalled();
        logReleaser.OnPeerSnapshotInstalled();
        cluster.AdoptAppliedConfiguration();
    }

    private void Apply(RaftEntry entry, OrdoState state)
    {
        switch (entry.Kind)
        {
            case EntryKind.NoOp:
                RecordApplied(entry);
                backend.OnNoOpApplied(entry.Term, state);
                break;
            case EntryKind.ConfigurationChange:
                ClusterConfigurationCodec.ApplyLogEntry(state, entry.Command.Span, step.Effects.Events);
                cluster.AdoptAppliedConfiguration();
                RecordApplied(entry);
                break;
            default:
                ApplyCommand(entry, state);
                break;
        }
    }

    private void ApplyCommand(RaftEntry entry, OrdoState state)
    {
        var users = state.AccessControl.Users;
        var configuration = state.EncodedClusterConfiguration;
        var result = state.Apply(entry.Command.Span, step.Effects.Events);
        if (!configuration.Equals(state.EncodedClusterConfiguration))
        {
            cluster.AdoptAppliedConfiguration();
        }

        if (!ReferenceEquals(users, state.AccessControl.Users))
        {
            // The users have changed. Save the commit index, so that a restarted member can apply the change without a
            // quorum. Otherwise, it would accept a revoked token until it has reached the others.
            backend.PersistCommitIndex();
        }

        RecordApplied(entry);
        proposals.LogSpace.OnApplied(entry.Command.Span, state);
        CompleteOwnCommand(result);
    }

    private void RecordApplied(in RaftEntry entry)
    {
        applied.OnApplied(entry);
        snapshots.OnEntryApplied(entry.EstimatedBytes);
        logReleaser.OnEntryApplied(entry.EstimatedBytes);
        disk.Space.OnApplied(entry.EstimatedBytes);
        cluster.OnEntryApplied();
    }

    /// <summary>
    /// Answers the caller of an applied command, if the command was submitted to this member since its last start.
    /// </summary>
    private void CompleteOwnCommand(in ApplyResult result)
    {
        var origin = result.Origin;
        if (origin.Member != step.Self.WithoutGeneration || origin.Incarnation != proposals.Incarnation)
        {
            return;
        }

        switch (result.Outcome)
        {
            case ApplyOutcome.Applied:
                proposals.CompleteCommand(result, step.Now, step.Effects);
                break;
            case ApplyOutcome.OriginOutOfOrder:
                // The state machine applies a member's commands only in the order of their numbers. It has skipped this
                // one, because an earlier one was lost on its way to the log. Send all pending commands again.
                proposals.MarkAllForResend();
                break;
        }
    }
}
