using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// The monotonic instant of a turn, and the wall clock, which tells how long a member did not run (INVARIANTS 4).
/// </summary>
public readonly record struct StepTime(Instant Now, long WallClockUnixMs)
{
    /// <summary>The instant by which the cluster gets older: the same, but where a test moves it by hand.</summary>
    public Instant ClusterClockInstant { get; init; } = Now;
}

/// <summary>What a member shows of itself: a copy, taken after a turn.</summary>
public sealed record LocalMemberInfo
{
    public required MemberId SelfId { get; init; }
    public required Term Term { get; init; }
    public required ConsensusRole Role { get; init; }
    public required MemberId LeaderId { get; init; }
    public LogBackendHealth BackendHealth { get; init; }

    public required LogIndex LastLogIndex { get; init; }
    public required LogIndex FlushedIndex { get; init; }
    public required LogIndex CommitIndex { get; init; }
    public required LogIndex AppliedIndex { get; init; }

    public required ulong StateMachinePosition { get; init; }
    public required StateHash StateHash { get; init; }

    public required int PendingCommandCount { get; init; }
    public required bool HasFreeDiskSpace { get; init; }

    /// <summary>Who belongs to the cluster, as far as applied here.</summary>
    public required ClusterConfiguration Configuration { get; init; }

    /// <summary>The others, as they last told, and when.</summary>
    public required IReadOnlyDictionary<MemberId, (MemberStatus Status, Instant ReceivedAt)> PeerStatuses { get; init; }
}
