using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>The options of a member, used by both the server and the simulator.</summary>
public sealed record MemberOptions
{
    public const long DefaultMaxWorkInFlight = 17_500_000;

    /// <summary>
    /// About 10 milliseconds of work. A leader sends no heartbeat while it applies entries, so a step must be much
    /// shorter than the interval between heartbeats.
    /// </summary>
    public const long DefaultMaxWorkPerStep = 10_000_000;

    public required RaftOptions RaftOptions { get; init; }

    public ILogBackendFactory LogBackend { get; init; } = RaftLogBackendFactory.Instance;

    /// <summary>The highest feature level that the member supports. Only tests set it.</summary>
    public int MaxFeatureLevel { get; init; } = OrdoModules.MaxFeatureLevel;

    /// <summary>Whether the member can use TLS on peer connections.</summary>
    public bool SupportsPeerTls { get; init; }

    /// <inheritdoc cref="MemberExposure"/>
    public MemberExposure Exposure { get; init; }

    /// <summary>
    /// The maximum number of pending commands of one user. Further commands fail as unavailable. Renewals,
    /// administrative commands and cleanups are each counted separately. The default is four times the largest
    /// benchmark load.
    /// </summary>
    public int MaxPendingCommands { get; init; } = 16_384;

    /// <summary>The payload of one user's waiting commands at which further commands fail as unavailable.</summary>
    public long MaxWaitingBytes { get; init; } = 256L * 1024 * 1024;

    /// <summary>
    /// Limits the estimated work of the commands that this member has proposed but not yet applied, in the units of
    /// <see cref="CommandWork"/>. This limit is called the window, and further commands wait until they fit in it. The
    /// default holds 3,500 simple commands, or two messages of 1 MB. On etcd, <see cref="LogSpace"/> narrows the
    /// window.
    /// </summary>
    public long MaxWorkInFlight { get; init; } = DefaultMaxWorkInFlight;

    /// <summary>
    /// The cluster configuration to use until the replicated state contains one. It must already include each member's
    /// addresses, for example from the member list in the file <c>ordo.json</c>.
    /// </summary>
    public required ClusterConfiguration InitialConfiguration { get; init; }

    /// <summary>The maximum size of the commands in one forwarded message. A larger command is sent alone.</summary>
    public int MaxForwardedBatchBytes { get; init; } = 512 * 1024;

    /// <summary>
    /// About how many bytes of log entries the member applies between snapshots, and how many bytes of history it
    /// collects in memory. See <see cref="SnapshotSchedule"/>.
    /// </summary>
    public long SnapshotIntervalBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>
    /// Whether the interval between snapshots grows with the state. The simulator turns this off, because its runs are
    /// too short to produce a log as large as the state.
    /// </summary>
    public bool ScaleSnapshotIntervalWithStateSize { get; init; } = true;

    /// <summary>
    /// The largest memory budget that this member supports. The cluster uses the lowest value among its voters, because
    /// every voter must hold the whole state.
    /// </summary>
    public long MaxBudgetBytes { get; init; } = MemoryBudget.DefaultBytes;

    /// <summary>The largest disk budget that the member supports. The lowest value among the voters counts.</summary>
    public long MaxDiskBudgetBytes { get; init; } = DiskBudget.MaxBytes;

    /// <summary>
    /// The upper limit for the old log entries that are kept for peers that lag behind. The actual limit grows with the
    /// state, up to this value. See <see cref="LogRetention"/>.
    /// </summary>
    /// <remarks>The simulator raises this limit while the member runs.</remarks>
    public long MaxRetainedLogBytes { get; set; } = 8L << 30;

    /// <summary>
    /// The free disk space that the member reserves for the growth of its log, which is four snapshot intervals. See
    /// <see cref="DiskSpace"/>.
    /// </summary>
    /// <remarks>
    /// The margin is at most a quarter of the volume. Otherwise, a large interval on a small volume could require more
    /// free space than there can ever be, and the member would always report low disk space.
    /// </remarks>
    public long DiskMarginBytes => Math.Min(4 * SnapshotIntervalBytes, VolumeBytes / 4);

    /// <summary>The size of the volume that holds the data directory.</summary>
    public long VolumeBytes { get; init; } = long.MaxValue;

    /// <summary>How often this process has reloaded its state. See <see cref="FileCheckSchedule"/>.</summary>
    public int ReloadCount { get; init; }

    /// <summary>How long a member waits for the manifest or for a chunk of a snapshot.</summary>
    public TimeSpan SnapshotCallTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>
    /// How long a member waits for progress before it suspects that a command or a request to a peer was lost.
    /// </summary>
    public TimeSpan ResendTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The work after which a step stops applying entries, in the units of <see cref="CommandWork"/>. It must be
    /// positive. Members may use different values.
    /// </summary>
    public long MaxWorkPerStep { get; init; } = DefaultMaxWorkPerStep;

    /// <summary>How often a member sends its status to its peers.</summary>
    public TimeSpan StatusBroadcastInterval { get; init; } = TimeSpan.FromMilliseconds(500);
}
