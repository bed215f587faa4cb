using Ordo.Primitives;

namespace Ordo.Systems.FileSystem.Core;

/// <summary>The stages through which a follower passes, listed from first to last.</summary>
internal enum FollowerStage
{
    Connected,
    AwaitingLeadershipConfirmation,
    EpochProposed,
    EpochAccepted,
    Replaying,
    NewLeaderProposed,
    Synchronized,
}

/// <summary>What the leader knows about one connected follower.</summary>
internal sealed class FollowerSession(int server, FollowerInfo info, long openedAtHeartbeat)
{
    public int ServerNumber => server;
    public FollowerInfo FollowerInfo => info;
    public long OpenedAtHeartbeatNumber => openedAtHeartbeat;

    /// <summary>Whether the follower has never accepted an epoch, as far as its disk shows.</summary>
    public bool HasNeverAcceptedEpoch => info.AcceptedEpoch == 0;

    public FollowerStage Stage { get; set; }
    public Instant LastSeenAt { get; set; }

    /// <summary>
    /// The index of the next transaction to send while the leader copies its history to the follower.
    /// </summary>
    public int ReplayedTransactionCount { get; set; }

    /// <summary>How many transactions the follower is known to have on disk.</summary>
    public int DurableTransactionCount { get; set; }

    /// <summary>
    /// The leader sends this follower no more history until the heartbeat with this sequence number is
    /// acknowledged.
    /// </summary>
    public long AwaitedHeartbeatNumber { get; set; }
    public long AcknowledgedHeartbeatNumber { get; set; }
}
