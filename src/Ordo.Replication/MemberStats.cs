using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Where a member stands after a turn, in plain numbers. A value, so that each turn can leave one.</summary>
/// <param name="LeaderId">The member that leads; 0 while none is known.</param>
/// <param name="LeaderChangeCount">How many leaders this member has followed or been.</param>
/// <param name="IsBackendHealthy">Whether the member can have commands committed.</param>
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
