using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Where a member stands after a turn, in plain numbers. A value, so that each turn can leave one.</summary>
/// <param name="LeaderId">The member that leads; 0 while none is known.</param>
/// <param name="LeaderChangeCount">How many leaders this member has followed or been.</param>
/// <param name="IssuedIdCount">
/// Ids of the whole cluster, as this member has applied them since it started; messages alike.
/// </param>
/// <param name="HighestQuotaUsedFraction">The used fraction of the quota that is closest to its limit.</param>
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
    int SequenceCount,
    int IdempotencyKeyCount,
    int RegisteredNumberCount,
    int TopicCount,
    long TopicBytes,
    long IssuedIdCount,
    long PublishedMessageCount,
    bool HasFreeDiskSpace,
    double HighestQuotaUsedFraction = 0
);
