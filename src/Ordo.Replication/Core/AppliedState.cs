using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>This member's copy of the replicated state, and the last log entry that the copy includes.</summary>
internal sealed class AppliedState(RecoveredState recovered)
{
    public OrdoState State { get; private set; } = recovered.StateMachineState;

    public LogIndex Index { get; private set; } = recovered.RaftState.SnapshotIndex;

    public Term Term { get; private set; } = recovered.RaftState.SnapshotTerm;

    /// <summary>What is wrong with the history on this member's disk, or null if no damage is known.</summary>
    public string? HistoryDamage { get; set; }

    /// <summary>
    /// Whether the member waits for a peer's snapshot to replace its damaged history, or for its own files to become
    /// readable again. <see cref="State"/> may contain a half-applied command, and must not be used.
    /// </summary>
    public bool IsAwaitingRepair { get; set; }

    /// <summary>The logical size of the working state and the history, which is about the size of a snapshot.</summary>
    public long DataBytes => State.WorkingStateBytes + State.Quotas.Disk.UsedBytes;

    public void OnApplied(in RaftEntry entry) => (Index, Term) = (entry.Index, entry.Term);

    /// <summary>Replaces the state with a peer's snapshot, which also replaces any damaged history.</summary>
    public void Replace(SnapshotInstalledInput snapshot)
    {
        (State, Index, Term) = (snapshot.State, snapshot.Index, snapshot.Term);
        HistoryDamage = null;
        IsAwaitingRepair = false;
    }
}
