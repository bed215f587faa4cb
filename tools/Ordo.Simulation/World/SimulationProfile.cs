using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>
/// The settings that are derived from the random seed before a run starts: cluster size, member options, network, disks
/// and load.
/// </summary>
internal sealed record SimulationProfile
{
    /// <summary>
    /// The maximum size of a simulated command in bytes, including log overhead. The limit is low, so that even a small
    /// log segment holds many commands.
    /// </summary>
    private const int MaxCommandBytes = 512;

    /// <summary>The number of voters. A random profile has 1, 3 or 5.</summary>
    public required int MemberCount { get; init; }

    /// <summary>
    /// Whether the members start with directories that already belong to a cluster, as under <c>ordo up</c>. Otherwise
    /// simulated operators initialize the cluster.
    /// </summary>
    public bool HasPreparedDirectories { get; init; }

    /// <summary>The size of a log segment in bytes.</summary>
    public required int SegmentBytes { get; init; }

    /// <summary>A member takes a snapshot each time it has applied this many bytes of log entries or history.</summary>
    public required long SnapshotIntervalBytes { get; init; }

    /// <summary>
    /// The limit of the log that is retained for lagging members until the faults end. A low one causes many transfers.
    /// </summary>
    public required long MaxRetainedLogBytes { get; init; }

    /// <summary>
    /// The maximum total size in bytes of the entries in one append message. With a value of 1, the leader sends each
    /// entry separately.
    /// </summary>
    public required int MaxAppendBytes { get; init; }

    /// <summary>The minimum election timeout. The maximum is twice as long.</summary>
    public required TimeSpan MinElectionTimeout { get; init; }

    /// <summary>Whether a starting member waits for the handshakes of its peers, as it does in production.</summary>
    public bool WaitsForPeersAtStart { get; init; } = true;

    /// <summary>Whether a member checks that it can win an election before it increases its term.</summary>
    public required bool UsePreVote { get; init; }

    /// <summary>Whether a leader steps down when it loses contact with a quorum.</summary>
    public required bool UseCheckQuorum { get; init; }

    /// <summary>Whether followers send hints that help the leader find where their logs diverge.</summary>
    public required bool UseConflictHints { get; init; }

    /// <summary>Whether followers start an early election when their connection to the leader closes.</summary>
    public required bool FastElectionOnDisconnect { get; init; }

    /// <summary>The latency and reliability of the network while no fault is injected.</summary>
    public required NetworkProfile NetworkProfile { get; init; }

    /// <summary>How long a flush takes, without faults.</summary>
    public required (TimeSpan Min, TimeSpan Max) FlushLatencyRange { get; init; }

    /// <summary>How many clients there are.</summary>
    public required int ClientCount { get; init; }

    /// <summary>The longest time a client waits between two requests.</summary>
    public required TimeSpan MaxThinkTime { get; init; }

    /// <summary>
    /// The maximum number of pending commands per user and member. Some seeds use a small value to test overload.
    /// </summary>
    public required int MaxPendingCommands { get; init; }

    /// <summary>The window of each member's proposals. In some seeds, it holds only a few commands.</summary>
    public long MaxWorkInFlight { get; init; } = MemberOptions.DefaultMaxWorkInFlight;

    /// <summary>The limit of the log in memory. In some seeds, lagging followers exceed it.</summary>
    public long MaxCachedLogBytes { get; init; } = long.MaxValue;

    public required int MaxAppliedEntriesPerStep { get; init; }

    /// <summary>With a small value, committed entries wait for later steps.</summary>
    public required long MaxWorkPerStep { get; init; }

    /// <summary>Whether some clients use topics.</summary>
    public required bool HasTopicClients { get; init; }

    /// <summary>Whether the topic clients include consumers that fail on messages and replay them.</summary>
    public bool HasConsumers { get; init; } = true;

    /// <summary>
    /// Whether the run upgrades the members one at a time. Meanwhile, a client sends commands that only the new version
    /// supports.
    /// </summary>
    public required bool HasRollingUpgrade { get; init; }

    /// <inheritdoc cref="StateLimits.MinSegmentBytes"/>
    public int MinMessageSegmentBytes { get; init; } = StateLimits.Default.MinSegmentBytes;

    /// <summary>A memory budget that the clients can fill, or null for the default.</summary>
    public long? SmallBudgetBytes { get; init; }

    /// <summary>The budget that the members support. The checkers for locks and the tree expect enough space.</summary>
    public long BudgetBytes => SmallBudgetBytes is { } small && !HasLockClients ? small : MemoryBudget.DefaultBytes;

    /// <summary>A disk budget that keys, messages and document numbers can fill, or null for no limit.</summary>
    public long? SmallDiskBudgetBytes { get; init; }

    public long DiskBudgetBytes => SmallDiskBudgetBytes is { } small && !HasLockClients ? small : DiskBudget.MaxBytes;

    /// <summary>Whether document clients change the key retention, repeat old requests and trim a year.</summary>
    public bool StressesDocumentKeys { get; init; } = true;

    /// <summary>
    /// Whether the run includes clients that send random commands of every kind and take backups. The simulator later
    /// restores new clusters from those backups.
    /// </summary>
    public bool HasRandomCommandClients { get; init; }

    /// <summary>Whether some clients use leases, locks and the tree. Such runs allow less clock drift.</summary>
    public bool HasLockClients { get; init; }

    /// <summary>
    /// Whether the clients that submit commands directly also send batches and groups. Those of a
    /// <see cref="SessionClient"/> result from its frames in every run.
    /// </summary>
    public bool HasBatches { get; init; }

    public required FaultTheme FaultTheme { get; init; }

    /// <summary>
    /// The highest network delay at which a run may disable conflict hints. A hint tells the leader where a follower's
    /// log diverges. Without hints, the leader goes back one entry per round trip, which would take minutes on a slower
    /// network.
    /// </summary>
    private static readonly TimeSpan MaxNetworkDelayWithoutConflictHints = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// Creates a random profile. <paramref name="themeName"/> names a set of fault kinds to inject more often than
    /// others. If it is null, the set is chosen at random.
    /// </summary>
    public static SimulationProfile CreateRandom(SeededRandom random, string? themeName)
    {
        var theme = themeName is null ? FaultTheme.PickRandom(random) : FaultTheme.FromName(themeName);
        var segmentBytes = 1024 * (int)random.NextInRange(4, random.NextBool(0.7) ? 24 : 256);
        var fastFlush = random.NextBool(0.7);
        var network = NetworkProfile.CreateRandom(random);
        return new SimulationProfile
        {
            MemberCount = theme.RequiredMemberCount
                ?? (
                    random.Next(20) switch
                    {
                        < 2 => 1,
                        < 16 => 3,
                        _ => 5,
                    }
                ),
            FaultTheme = theme,
            SegmentBytes = segmentBytes,
            SnapshotIntervalBytes =
                theme.StressesSnapshots ? random.NextInRange(500, 4_000)
                : random.NextBool(0.75) ? random.NextInRange(1_000, 40_000)
                : 1_000_000,
            MaxRetainedLogBytes =
                theme.StressesSnapshots || random.NextBool(0.6) ? random.NextInRange(15_000, 40_000) : long.MaxValue,
            MaxAppendBytes = theme.StressesElections || random.NextBool(0.2) ? 1 : (int)random.NextInRange(200, 20_000),
            MinElectionTimeout = theme.ElectionTimeoutOverride
                ?? random.NextInRange(TimeSpan.FromMilliseconds(120), TimeSpan.FromMilliseconds(300)),
            UsePreVote = random.NextBool(theme.StressesElections ? 0.4 : 0.9),
            UseCheckQuorum = random.NextBool(theme.StressesSnapshots ? 0.5 : 0.9),
            UseConflictHints =
                !network.PreservesOrder
                || network.MaxDelay > MaxNetworkDelayWithoutConflictHints
                || random.NextBool(0.7), // Without hints, the leader backtracks one entry at a time.
            FastElectionOnDisconnect = random.NextBool(0.85),
            NetworkProfile = network,
            FlushLatencyRange = fastFlush
                ? (TimeSpan.FromMicroseconds(60), TimeSpan.FromMicroseconds(400))
                : (TimeSpan.FromMicroseconds(500), TimeSpan.FromMilliseconds(15)),
            ClientCount = (int)random.NextInRange(6, 14),
            MaxThinkTime = random.NextInRange(TimeSpan.FromMilliseconds(40), TimeSpan.FromMilliseconds(160)),
            MaxPendingCommands = random.NextBool(0.1) ? 3 : 16_384,
            MaxAppliedEntriesPerStep = random.NextBool(0.3) ? (int)random.NextInRange(1, 20) : 4096,
            HasTopicClients = random.NextBool(0.5),
            HasRollingUpgrade = random.NextBool(0.3),
            SmallBudgetBytes = random.NextBool(0.5) ? random.NextInRange(20_000, 120_000) : null,
            HasRandomCommandClients = random.NextBool(0.4) || theme.StressesLocks,
            HasLockClients = random.NextBool(0.25) || theme.StressesLocks,
            MaxWorkPerStep = random.NextBool(0.5) ? random.NextInRange(1, 8_000) : MemberOptions.DefaultMaxWorkPerStep,
            MaxWorkInFlight = random.NextBool(0.3)
                ? random.NextInRange(10, 100) * CommandWork.PerItem
                : MemberOptions.DefaultMaxWorkInFlight,
            MaxCachedLogBytes = random.NextBool(0.6) ? random.NextInRange(1_000, 20_000) : long.MaxValue,
            HasBatches = random.NextBool(0.5),
            SmallDiskBudgetBytes = random.NextBool(0.4) ? random.NextInRange(10_000, 80_000) : null,
            MinMessageSegmentBytes = (int)random.NextInRange(1, 1_000),
        };
    }

    public MemberOptions CreateMemberOptions(DirectoryIdentity identity) =>
        new()
        {
            InitialConfiguration = identity.Configuration!,
            SnapshotIntervalBytes = SnapshotIntervalBytes,
            ScaleSnapshotIntervalWithStateSize = false,
            SnapshotCallTimeout = 4 * MinElectionTimeout,
            MaxPendingCommands = MaxPendingCommands,
            MaxWorkPerStep = MaxWorkPerStep,
            MaxWorkInFlight = MaxWorkInFlight,

            // A member that starts as a learner is slightly smaller. It may lower the budget only once it votes.
            MaxBudgetBytes = identity.Configuration!.Voters.Contains(identity.MemberIdWithGeneration)
                ? BudgetBytes
                : BudgetBytes - 1,
            MaxDiskBudgetBytes = DiskBudgetBytes,
            MaxForwardedBatchBytes = Math.Max(MaxAppendBytes, MaxCommandBytes),
            RaftOptions = new RaftOptions
            {
                Self = identity.MemberIdWithGeneration,
                Voters = identity.Configuration!.Voters,
                ElectionTimeoutMin = MinElectionTimeout,
                ElectionTimeoutMax = 2 * MinElectionTimeout,
                HeartbeatInterval = MinElectionTimeout / 6,
                PreVote = UsePreVote,
                CheckQuorum = UseCheckQuorum,
                UseConflictHints = UseConflictHints,
                LeaderDisconnectElectionStagger = FastElectionOnDisconnect
                    ? TimeSpan.FromMilliseconds(30)
                    : TimeSpan.Zero,
                MaxAppendBytes = MaxAppendBytes,
                MaxInflightAppends = MaxAppendBytes == 1 ? 256 : 16,
                MaxCachedLogBytes = MaxCachedLogBytes,
                MaxPersistBatchBytes = SegmentBytes / 4,
                MaxAppliedEntriesPerStep = MaxAppliedEntriesPerStep,
            },
        };

    /// <summary>
    /// Creates the log options. They ensure that the largest batch of entries fits into one log segment.
    /// </summary>
    public WalOptions CreateWalOptions() =>
        new()
        {
            SegmentBytes = SegmentBytes,
            MaxPayloadBytes = SegmentBytes / 2,
            DiskFullReserveBytes = SegmentBytes / 8,
        };
}
