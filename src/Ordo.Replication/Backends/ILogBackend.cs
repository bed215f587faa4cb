using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// Puts the commands of all members into one total order, and delivers them to one <see cref="Member"/> in that order.
/// </summary>
/// <remarks>
/// <para>
/// A backend is a pure state machine that is called only during the member's step. It requests I/O through
/// <see cref="MemberEffects"/>, and it receives the results through <see cref="HandleInput"/>.
/// </para>
/// <para>
/// In each step, the member calls <see cref="BeginStep"/>, <see cref="HandleInput"/> for each input,
/// <see cref="DispatchRequests"/> and <see cref="CollectEffects"/>. The member then applies
/// <see cref="CommittedEntries"/> and calls <see cref="EndStep"/>. A backend may commit a command more than once. Each
/// command has a unique ID, so the state machine ignores the duplicates.
/// </para>
/// </remarks>
public interface ILogBackend
{
    LogStatus Status { get; }

    LogBackendHealth Health { get; }

    /// <summary>
    /// The members that can become the leader, according to the newest membership in this member's log. That membership
    /// may not be applied yet, so the applied configuration can be much older. The list is empty for a backend that
    /// elects no leader among the members, such as etcd.
    /// </summary>
    IReadOnlyList<MemberId> PossibleLeaders { get; }

    /// <summary>
    /// Whether the cluster's commits currently depend on this member, as they do on a Raft leader with followers. If
    /// so, this member should transfer leadership before it stops.
    /// </summary>
    bool IsNeededByPeers { get; }

    /// <summary>
    /// Whether this member is responsible for expiring leases. With Raft, the leader is, and with etcd, every member
    /// is. It is safe if several members propose the same expiry. However, at least one member that can commit must be
    /// responsible, or leases would never expire.
    /// </summary>
    bool ShouldExpireLeases { get; }

    /// <summary>
    /// Whether every applied entry should be in a snapshot within seconds. That matters if the member's disk holds no
    /// log, because only the snapshot remains if the backend loses its data.
    /// </summary>
    bool NeedsFrequentSnapshots { get; }

    /// <summary>
    /// The range in which a peer's snapshot must end for this member to catch up with it. Null if the member needs no
    /// snapshot.
    /// </summary>
    SnapshotRange? NeededSnapshot { get; }

    /// <summary>
    /// Whether the member should call <see cref="PublishStatus"/> now instead of at the next interval.
    /// </summary>
    bool ShouldPublishStatus { get; }

    /// <summary>
    /// The entries that the member may apply in this step. The list is valid until <see cref="EndStep"/>.
    /// </summary>
    List<RaftEntry> CommittedEntries { get; }

    /// <summary>The time at which the backend needs its next step, even if no input arrives.</summary>
    Instant NextStepAt { get; }

    void BeginStep(StepTime time);

    /// <summary>
    /// Reports whether the member applies entries. While it does not, the backend must limit the entries that it holds
    /// in memory, and must not request steps for them.
    /// </summary>
    void SetApplyMode(ApplyMode mode);

    /// <summary>
    /// Handles an input that the member does not consume itself, such as the result of requested I/O.
    /// </summary>
    void HandleInput(MemberInput input);

    /// <summary>
    /// Proposes the commands in <see cref="LogBackendSetup.Proposals"/>, and requests a read barrier for the reads in
    /// <see cref="LogBackendSetup.Reads"/>. The backend may leave requests in their queue for a later step.
    /// </summary>
    void DispatchRequests(OrdoState state, MemberEffects effects);

    /// <summary>
    /// Returns the last applied entry that this member could recover from its own disk if it restarted now. Its peers
    /// retain the entries after that one, so that it can catch up without a snapshot.
    /// </summary>
    LogIndex GetStoredIndex(LogIndex appliedIndex, LogIndex snapshotIndex);

    /// <summary>
    /// Returns the configuration in a peer's handshake if the member should adopt it now, before it reaches that change
    /// in the log. Otherwise, returns null. With etcd, a member that has missed changes needs this to learn which peers
    /// it can ask for a snapshot.
    /// </summary>
    ClusterConfiguration? GetConfigurationToAdopt(Handshake handshake);

    /// <summary>Makes the member's status known to the other members.</summary>
    void PublishStatus(MemberStatus status, MemberEffects effects);

    /// <summary>Adds the I/O of this step to the effects, and fills <see cref="CommittedEntries"/>.</summary>
    /// <param name="effects">The effects of this step.</param>
    /// <param name="metadata">The metadata for the member's next log record. The backend may change it.</param>
    void CollectEffects(MemberEffects effects, ref MemberMetadata metadata);

    /// <summary>Reports that the member has applied a no-op entry.</summary>
    void OnNoOpApplied(Term term, OrdoState state);

    /// <summary>
    /// Asks the backend to store the commit index on the local disk, if the backend supports that. After a restart, the
    /// member can then apply the committed entries again without reaching a quorum.
    /// </summary>
    void PersistCommitIndex();

    /// <summary>
    /// Whether the last write to the disk includes the current commit index, so that <see cref="PersistCommitIndex"/>
    /// would store nothing new.
    /// </summary>
    bool IsCommitIndexPersisted { get; }

    /// <summary>Reports confirmed read barriers to the read queue, and adds reads of the log to the effects.</summary>
    /// <param name="appliedCount">
    /// How many of the <see cref="CommittedEntries"/> the member has applied. The backend must offer the others again,
    /// and request the next step at once.
    /// </param>
    /// <param name="effects">The effects of this step.</param>
    void EndStep(int appliedCount, MemberEffects effects);

    /// <summary>Reports a durable snapshot that ends at the index.</summary>
    void OnSnapshotSaved(LogIndex index);

    /// <summary>Lets the backend discard the entries up to an index. A durable snapshot includes them.</summary>
    void ReleaseEntries(LogIndex index);

    /// <summary>Continues the log after a snapshot that came from another member and is now durable.</summary>
    /// <returns>False if the snapshot is too old. The member must then keep its current state.</returns>
    bool TryInstallSnapshot(LogIndex index, Term term, ClusterConfiguration configuration);

    /// <summary>Returns why this member cannot change the cluster configuration now, or null if it can.</summary>
    Failure? CheckCanChangeMembership();

    /// <summary>Returns why the cluster could not continue with these voters, or null if it could.</summary>
    /// <param name="voters">The voters of a new configuration.</param>
    /// <param name="unreachable">Those of the voters that have not contacted this member recently.</param>
    Failure? CheckCanContinueWith(IReadOnlyList<MemberId> voters, IReadOnlyList<MemberId> unreachable);

    /// <summary>Proposes a cluster configuration. Returns false if the backend cannot accept a change now.</summary>
    bool TryProposeConfiguration(ConfigurationProposal proposal, OrdoState state);

    /// <summary>Reports that the member has adopted a newer, committed cluster configuration.</summary>
    void OnConfigurationApplied(ClusterConfiguration configuration) { }

    /// <summary>Whether this member knows that the given member has nearly caught up with the log.</summary>
    bool IsMemberCaughtUp(MemberId member);

    /// <summary>
    /// Transfers leadership to the given member, or by default to the most up-to-date voter. Does nothing unless this
    /// member is the leader.
    /// </summary>
    void TransferLeadership(MemberId to = default);
}

/// <summary>
/// Creates the <see cref="ILogBackend"/> of a member. The factory also describes the backend, for example where it
/// stores the log. The member needs these facts before it creates the backend.
/// </summary>
public interface ILogBackendFactory
{
    /// <summary>
    /// The value of the <c>backend</c> setting. A data directory can be used only with the backend that created it.
    /// </summary>
    string Name { get; }

    /// <summary>
    /// Whether the member's own disk holds the log. After a restart, a member without a local log must reach the
    /// backend to get the entries after its snapshot.
    /// </summary>
    /// <remarks>
    /// Decisions that a running member makes in a step belong to <see cref="ILogBackend"/>. This fact is for the three
    /// classes that work while no backend exists, or on other threads:
    /// <list type="bullet">
    /// <item>
    /// <see cref="LifecycleMachine"/> waits for an external log before it creates a cluster, and saves a snapshot
    /// before a member without a local log stops.
    /// </item>
    /// <item><c>MemberHost</c> does not assume that a cluster has no users before it has read the external log.</item>
    /// <item><c>MembershipRequests</c> catches up with the external log before it plans a change.</item>
    /// </list>
    /// </remarks>
    bool StoresLogLocally { get; }

    /// <summary>Why leadership can never be transferred with this backend, or null if it can.</summary>
    string? LeaderTransferRejection { get; }

    /// <summary>
    /// Returns the error message for a linearizable read that the backend did not confirm in time. The message tells
    /// the operator what to check.
    /// </summary>
    string DescribeBarrierTimeout(TimeSpan timeout);

    ILogBackend Create(LogBackendSetup setup);
}

/// <summary>The member options, recovered data and request queues that are passed to a new log backend.</summary>
/// <param name="Options">The options of the member.</param>
/// <param name="Recovered">The state that the member has read from its data directory.</param>
/// <param name="Configuration">The cluster configuration as of the recovered snapshot.</param>
/// <param name="Proposals">The member's commands that wait to be committed.</param>
/// <param name="Reads">The member's reads that wait for a read barrier.</param>
/// <param name="Seed">The seed for all random choices.</param>
/// <param name="Start">The time at which the member starts.</param>
public sealed record LogBackendSetup(
    MemberOptions Options,
    RecoveredState Recovered,
    ClusterConfiguration Configuration,
    ProposalQueue Proposals,
    LinearizableReadQueue Reads,
    ulong Seed,
    StepTime Start
);

/// <summary>How far a member's log has progressed. A backend without a leader reports a follower in term 0.</summary>
/// <param name="Role">The role of this member.</param>
/// <param name="Leader">The leader, or <see cref="MemberId.None"/>.</param>
/// <param name="Term">The current term.</param>
/// <param name="LeaderChangeCount">
/// The number of leader changes that this member has seen, including elections that it won. Reconnecting to the same
/// leader also counts.
/// </param>
/// <param name="LastIndex">The last entry that the member has received.</param>
/// <param name="FlushedIndex">The last of those entries that is durable.</param>
/// <param name="CommitIndex">The last entry that is known to be committed.</param>
public readonly record struct LogStatus(
    ConsensusRole Role,
    MemberId Leader,
    Term Term,
    long LeaderChangeCount,
    LogIndex LastIndex,
    LogIndex FlushedIndex,
    LogIndex CommitIndex
);

/// <summary>Whether a backend can serve this member. Each text is a message for clients and operators.</summary>
/// <param name="Outage">Why the member receives no new entries, or null. Requests wait for an outage to end.</param>
/// <param name="CommandRejection">Why new commands are rejected at once, or null.</param>
/// <param name="ReadRejection">Why new linearizable reads are rejected at once, or null.</param>
/// <param name="IsStalled">
/// Whether this member is stuck while others can continue. Its pending commands then fail with
/// <paramref name="CommandRejection"/>, so that their clients try another member.
/// </param>
public readonly record struct LogBackendHealth(
    string? Outage,
    string? CommandRejection = null,
    string? ReadRejection = null,
    bool IsStalled = false
)
{
    /// <summary>Whether the member is in contact with a quorum that commits entries.</summary>
    public bool IsAvailable => Outage is null;

    /// <summary>Why the backend is unhealthy, or null if it is healthy.</summary>
    public string? Problem => CommandRejection ?? Outage;
}

/// <summary>
/// An I/O request that is specific to one backend, such as a call to etcd. The member passes it unchanged to the
/// backend's driver, which performs the I/O.
/// </summary>
public abstract record LogBackendRequest;

/// <summary>An input that only one backend understands. The member passes it to that backend unchanged.</summary>
public abstract record LogBackendInput : MemberInput;
