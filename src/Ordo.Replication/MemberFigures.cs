using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Where a member stands after a turn, in plain numbers. A value, so that each turn can leave one.</summary>
/// <param name="Leader">The member that leads; 0 while none is known.</param>
/// <param name="Leaders">How many leaders this member has followed or been.</param>
/// <param name="IdsGiven">
/// Ids of the whole cluster, as this member has applied them since it started; messages alike.
/// </param>
/// <param name="QuotaUsed">The used fraction of the quota that is closest to its limit.</param>
public readonly record struct MemberFigures(
    OrderRole Role,
    int Leader,
    long Leaders,
    long Term,
    long LastIndex,
    long FlushedIndex,
    long CommitIndex,
    long AppliedIndex,
    long Position,
    int PendingCommands,
    int Sequences,
    int Keys,
    int Numbers,
    int Topics,
    long TopicBytes,
    long IdsGiven,
    long MessagesPublished,
    bool DiskHasRoom,
    double QuotaUsed = 0
);
