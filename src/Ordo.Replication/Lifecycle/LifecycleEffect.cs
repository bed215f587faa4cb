using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// The nondeterministic values and the history store that <see cref="LifecycleMachine"/> needs. The simulator derives
/// the values from its seed.
/// </summary>
public sealed record MemberEnvironment(
    Func<Guid> NewGuid,
    Func<ulong> NextRandom,
    Func<DateTimeOffset> GetUtcNow,
    HistoryStoreFactory OpenHistoryStore
);

/// <summary>The settings of a <see cref="LifecycleMachine"/>.</summary>
public sealed record LifecycleOptions
{
    /// <summary>The configured members, including this one. Only their IDs and addresses are used.</summary>
    public required IReadOnlyList<MemberEntry> Members { get; init; }

    public required ILogBackendFactory LogBackend { get; init; }

    /// <summary>How long a starting member waits for the handshakes of its peers.</summary>
    public required TimeSpan PeerHandshakeTimeout { get; init; }

    /// <inheritdoc cref="MemberExposure"/>
    public MemberExposure Exposure { get; init; }

    /// <summary>
    /// How long a member with an empty data directory listens for an existing cluster before it participates in an
    /// initialization. The period begins when the member starts. Zero skips this wait.
    /// </summary>
    public TimeSpan DiscoveryPeriod { get; init; }

    /// <inheritdoc cref="MemberOptions.MaxBudgetBytes"/>
    public long MaxBudgetBytes { get; init; } = MemoryBudget.DefaultBytes;

    /// <inheritdoc cref="MemberOptions.MaxDiskBudgetBytes"/>
    public long MaxDiskBudgetBytes { get; init; } = DiskBudget.MaxBytes;

    /// <inheritdoc cref="MemberOptions.MaxFeatureLevel"/>
    public int MaxFeatureLevel { get; init; } = OrdoModules.MaxFeatureLevel;

    public bool SupportsPeerTls { get; init; }

    /// <summary>The <see cref="ClusterConfiguration.AdminTokenHash"/> for a new cluster.</summary>
    public string AdminTokenHash { get; init; } = "";

    /// <summary>The version of the program, which peers show in the cluster status.</summary>
    public string ServerVersion { get; init; } = "";

    /// <summary>How log and error messages refer to the data directory.</summary>
    public string DataDirectory { get; init; } = "data";

    /// <summary>
    /// The prefix that messages put before the name of a setting, such as <c>--</c> on the command line.
    /// </summary>
    public string SettingPrefix { get; init; } = "--";
}

/// <summary>The phases of a member's process, in the order in which they normally occur.</summary>
public enum LifecyclePhase
{
    /// <summary><see cref="LifecycleMachine.Start"/> has not been called yet.</summary>
    Created,

    /// <summary>
    /// The data directory is not, or no longer, part of a cluster. <see cref="DirectoryState"/> gives the reason. The
    /// process answers handshakes and rejects requests.
    /// </summary>
    WaitingForCluster,

    /// <summary>The host reads the snapshot and the log.</summary>
    Recovering,

    /// <summary>The disk is too full to record this process start, so the member waits and retries the write.</summary>
    WaitingForDiskSpace,

    /// <summary>
    /// The member briefly waits for the handshakes of its peers, which can reveal that this data directory is an
    /// outdated copy.
    /// </summary>
    WaitingForPeers,

    /// <summary>The host creates the member and the driver of its log backend.</summary>
    Starting,

    /// <summary>The only phase in which requests are accepted.</summary>
    Running,

    /// <summary>
    /// The host stops the member, but the process keeps running. Either the cluster no longer accepts the data
    /// directory, or the member reloads its state.
    /// </summary>
    Suspending,

    /// <summary>The member hands over leadership and completes the requests that it has accepted.</summary>
    Draining,

    /// <summary>
    /// The member saves a snapshot before it stops, because its log is stored externally (in etcd) and not on its own
    /// disk.
    /// </summary>
    SavingSnapshot,

    /// <summary>The host fails the remaining requests and closes the storage.</summary>
    Stopping,

    Stopped,
}

/// <summary>The stage that a member has reached in a graceful shutdown.</summary>
public enum ShutdownProgress
{
    None,
    Drained,
    FinalSnapshotEnded,
}

/// <summary>An immutable view of a <see cref="LifecycleMachine"/>.</summary>
/// <param name="Phase">The phase of the process.</param>
/// <param name="DirectoryState">Whether the data directory belongs to a cluster.</param>
/// <param name="Identity">The identity of the data directory.</param>
/// <param name="Rejection">Why the member accepts no requests, or null if it does.</param>
/// <param name="HasFinishedStartup">
/// Whether startup has ended. Either the member began to accept requests, or it opened its storage and then found that
/// it cannot participate in the cluster.
/// </param>
public sealed record LifecycleStatus(
    LifecyclePhase Phase,
    DirectoryState DirectoryState,
    DirectoryIdentity Identity,
    string? Rejection,
    bool HasFinishedStartup
);

/// <summary>Something that <see cref="LifecycleMachine"/> asks its host to do.</summary>
public abstract record LifecycleEffect
{
    private LifecycleEffect() { }

    /// <summary>Connect to the peers in a configuration, and close the connections of all other members.</summary>
    /// <param name="Configuration">
    /// The cluster configuration, or null to use the member list in this member's startup options.
    /// </param>
    public sealed record ConnectToPeers(ClusterConfiguration? Configuration) : LifecycleEffect;

    /// <summary>Dial all peers again, because this member's handshake has changed.</summary>
    /// <param name="ClosesInboundConnections">
    /// Whether the connections that peers have dialed must end as well. Until the next <see cref="ConnectToPeers"/>
    /// with a configuration, peers can then only exchange handshakes.
    /// </param>
    public sealed record ReconnectToPeers(bool ClosesInboundConnections) : LifecycleEffect;

    /// <summary>
    /// Exchange handshakes with a configured member on a new connection, and close it. The host must report the reply,
    /// an error or a timeout to <see cref="LifecycleMachine.OnProbeCompleted"/>, together with this object.
    /// </summary>
    public sealed record ProbePeer(MemberId Peer, Handshake Request) : LifecycleEffect;

    /// <summary>
    /// Create the external log of a new cluster atomically, if the log is empty. This commits an initialization.
    /// Every member learns the result through <see cref="LifecycleMachine.OnExternalLogRead"/>.
    /// </summary>
    public sealed record CreateExternalLog(ClusterProposal Proposal) : LifecycleEffect;

    /// <summary>
    /// Call <see cref="MemberDirectory.OpenStorage"/> and report the result. From now on, the host must queue inputs
    /// for the member. The host must eventually call <see cref="LifecycleMachine.OnStorageClosed"/>, even if opening
    /// fails.
    /// </summary>
    public sealed record OpenStorage : LifecycleEffect;

    /// <summary>Create the member, and call <see cref="LifecycleMachine.OnMemberStarted"/> once it runs.</summary>
    /// <param name="ReloadCount">See <see cref="MemberOptions.ReloadCount"/>.</param>
    public sealed record StartMember(DirectoryIdentity Identity, int ReloadCount = 0) : LifecycleEffect;

    /// <summary>Queue an input for the member. The host drops the input if the storage is not open.</summary>
    public sealed record PostInput(MemberInput Input) : LifecycleEffect;

    /// <summary>Stop the member, answer every request that it has accepted, and close the storage.</summary>
    public sealed record StopMember : LifecycleEffect;

    /// <summary>Log an event for the operator.</summary>
    public sealed record Notify(LifecycleEvent Event, string Message) : LifecycleEffect;

    /// <summary>Report the failure that stops the process. This effect occurs at most once.</summary>
    public sealed record ReportFailure(Exception Failure) : LifecycleEffect;
}

/// <summary>The events that are reported to the operator. Each value is the event ID in the server's log.</summary>
public enum LifecycleEvent
{
    None = 0,
    DataLost = 10,
    Uninitialized = 14,
    ClusterCreated = 17,
    RolledBack = 19,
    Removed = 22,
    Joined = 23,
    Corrupt = 25,
    Quarantined = 26,
    RecordDiscarded = 27,
    Reloading = 90,
}

/// <summary>The result of a handshake, from the view of the member that received it.</summary>
/// <param name="Rejection">Why the connection must be closed, or null if messages may flow on it.</param>
/// <param name="IsStopping">Whether this member rejects the connection only because it is shutting down.</param>
public readonly record struct HandshakeResult(HandshakeRejection? Rejection, bool IsStopping = false);
