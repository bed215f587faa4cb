using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>How one member behaves, the same in production and in the simulator.</summary>
public sealed record MemberOptions
{
    public const long DefaultMaxPendingCommandBytes = 64L * 1024 * 1024;

    public required RaftOptions RaftOptions { get; init; }

    public ILogBackendFactory LogBackend { get; init; } = RaftLogBackendFactory.Instance;

    /// <summary>Whether it speaks TLS to members that do.</summary>
    public bool SupportsPeerTls { get; init; }

    /// <summary>
    /// The most commands that wait here; more are refused as busy. Four times the largest load that is measured.
    /// </summary>
    public int MaxPendingCommands { get; init; } = 16_384;

    /// <summary>The most bytes of commands that left this member without a result yet.</summary>
    public long MaxPendingCommandBytes { get; init; } = DefaultMaxPendingCommandBytes;

    public int MaxPendingReads { get; init; } = 16_384;

    /// <summary>
    /// Who belonged to the cluster when this member joined it, with what the configuration says of their addresses.
    /// </summary>
    public required ClusterConfiguration InitialConfiguration { get; init; }

    /// <summary>The most bytes of commands in one forwarded message; one larger command travels alone.</summary>
    public int MaxForwardedBatchBytes { get; init; } = 512 * 1024;

    /// <summary>
    /// How much is delivered between two snapshots: less than a second of replay, and twice that as log on disk.
    /// </summary>
    public long SnapshotIntervalBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>
    /// Whether the interval between snapshots grows with the state. The simulator turns this off, because its runs are
    /// too short to produce a log as large as the state.
    /// </summary>
    public bool ScaleSnapshotIntervalWithStateSize { get; init; } = true;

    /// <summary>The largest quotas that this member can honor. The smallest member sets the cluster's.</summary>
    public Quotas QuotaCapacity { get; init; } = Quotas.Default;

    /// <summary>How many entries stay in memory behind a snapshot, for followers that are a little behind.</summary>
    public int MaxEntriesRetainedAfterSnapshot { get; init; } = 10_000;

    /// <summary>The most that these entries may weigh: with commands of the largest size, sixteen of them.</summary>
    public long MaxBytesRetainedAfterSnapshot { get; init; } = 16L * 1024 * 1024;

    /// <summary>How long a forwarded command or a barrier may stay without progress until it is sent again.</summary>
    public TimeSpan ResendTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How often a member tells the others its role and position.</summary>
    public TimeSpan StatusBroadcastInterval { get; init; } = TimeSpan.FromMilliseconds(500);
}
