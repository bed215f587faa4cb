using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>A member's counters after a step. This is a struct, so that a step does not allocate for it.</summary>
/// <param name="LeaderId">The leader's member ID, or 0 if no leader is known.</param>
/// <param name="LeaderChangeCount">
/// The number of leader changes that this member has seen, including elections that it won. Reconnecting to the same
/// leader also counts.
/// </param>
/// <param name="IsBackendHealthy">Whether the member's log backend can commit commands.</param>
public readonly record struct MemberStats(
    ConsensusRole Role,
    int LeaderId,
    long LeaderChangeCount,
    long Term,
    long LastLogIndex,
    long FlushedIndex,
    long CommitIndex,
    long AppliedIndex,
    long StateMachinePosition,
    int PendingCommandCount,
    bool HasFreeDiskSpace,
    bool IsBackendHealthy = false
);
