using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>
/// The monotonic time and the wall-clock time of a step. After a restart, the member uses the wall clock to measure its
/// downtime.
/// </summary>
public readonly record struct StepTime(Instant Now, long WallClockUnixMs)
{
    /// <summary>
    /// The clock reading that advances the cluster time, which decides when idempotency keys expire. It differs from
    /// <see cref="Now"/> only in tests.
    /// </summary>
    public Instant ClusterClockInstant { get; init; } = Now;
}

/// <summary>How much of a peer's snapshot a member has. Both values are 0 until a peer has offered one.</summary>
public sealed record SnapshotTransferProgress(long ReceivedBytes, long TotalBytes);

/// <summary>
/// Measurements that the server process takes for its member, which does no I/O itself. The member includes them in the
/// status that it sends to its peers.
/// </summary>
/// <param name="FreeDiskBytes">The free space for the data directory, or null if it is unknown.</param>
/// <param name="BackupConfirmedAt">When a client last confirmed a backup, in Unix seconds, or 0.</param>
/// <param name="CertificateExpiresAt">When the member's certificate expires, in Unix seconds, or 0.</param>
public readonly record struct HostStatus(long? FreeDiskBytes, uint BackupConfirmedAt, uint CertificateExpiresAt);

/// <summary>An immutable copy of a member's status after a step.</summary>
public sealed record LocalMemberInfo
{
    public required MemberId SelfId { get; init; }
    public required Term Term { get; init; }
    public required ConsensusRole Role { get; init; }
    public required MemberId LeaderId { get; init; }
    public LogBackendHealth BackendHealth { get; init; }

    /// <summary>Why the member cannot keep up with the log, or null if it can.</summary>
    public string? Problem { get; init; }

    public required LogIndex AppliedIndex { get; init; }

    /// <summary>The moving average of the duration of log flushes, or zero if there has been no flush.</summary>
    public TimeSpan FlushTime { get; init; }

    /// <summary>The progress of the snapshot that the member needs to catch up, or null if it needs none.</summary>
    public SnapshotTransferProgress? SnapshotTransfer { get; init; }

    public HostStatus Host { get; init; }

    /// <summary>Whether the member's free disk space is below its reserve. See <see cref="DiskSpace"/>.</summary>
    public bool IsDiskSpaceLow { get; init; }

    /// <summary>The latest cluster configuration that this member has applied.</summary>
    public required ClusterConfiguration Configuration { get; init; }

    /// <summary>The feature level of the state that this member has applied.</summary>
    public int FeatureLevel { get; init; }

    /// <summary>What keeps the cluster below this member's highest feature level, or null.</summary>
    public string? FeatureLevelObstacle { get; init; }

    /// <summary>The latest status from each peer, and when it was received.</summary>
    public IReadOnlyDictionary<MemberId, (MemberStatus Status, Instant ReceivedAt)> PeerStatuses { get; init; } =
        new Dictionary<MemberId, (MemberStatus, Instant)>();

    /// <summary>The peers whose connection has closed since their latest status.</summary>
    public IReadOnlyList<MemberId> DisconnectedPeers { get; init; } = [];

    /// <summary>For each member, why it is not allowed to join or to vote, or null if it is not refused.</summary>
    public IReadOnlyDictionary<MemberId, string?> Refusals { get; init; } = new Dictionary<MemberId, string?>();

    /// <summary>
    /// This member's applied index at the time when each peer's latest status arrived. Use it to compute a peer's lag.
    /// The current index would overstate the lag, because this member has applied more entries since then.
    /// </summary>
    public IReadOnlyDictionary<MemberId, LogIndex> AppliedIndexAtPeerStatus { get; init; } =
        new Dictionary<MemberId, LogIndex>();
}
