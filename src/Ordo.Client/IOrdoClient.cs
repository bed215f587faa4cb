namespace Ordo.Client;

/// <summary>Provides access to the sequences, topics, locks and tree of an Ordo cluster.</summary>
/// <remarks>
/// Use one instance for the whole process. It is thread-safe, and concurrent calls share one connection. It caches no
/// state of the cluster.
/// </remarks>
/// <example>
/// <code>
/// app.MapPost("/tickets", async (IOrdoClient ordo) => await ordo.GetSequence("tickets").NextAsync());
/// </code>
/// </example>
public interface IOrdoClient : IAsyncDisposable
{
    /// <summary>
    /// Gets the admin operations, which manage users, quotas, members, backups and recovery from a backup.
    /// </summary>
    OrdoAdmin Admin { get; }

    /// <summary>Gets the tree of nodes, which holds small data such as configuration.</summary>
    ITree Tree { get; }

    /// <summary>Returns a handle to a sequence, without contacting the cluster.</summary>
    /// <remarks>By default, the first <c>NextAsync</c> creates a missing sequence with start 1 and step 1.</remarks>
    /// <param name="name">1 to 200 characters from <c>A-Z a-z 0-9 . _ : -</c>.</param>
    /// <param name="mustExist">Whether <c>NextAsync</c> rejects a missing sequence instead of creating it.</param>
    /// <returns>A thread-safe handle.</returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    ISequence GetSequence(string name, bool mustExist = false);

    /// <summary>Lists the sequences that the user may read.</summary>
    /// <remarks>
    /// The list is read in pages, so a sequence that is created or removed meanwhile may or may not appear.
    /// </remarks>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The sequences, sorted by name with an ordinal string comparison.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    IAsyncEnumerable<SequenceInfo> ListSequencesAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns a handle to a topic, without contacting the cluster.</summary>
    /// <param name="name">1 to 200 characters from <c>A-Z a-z 0-9 . _ : -</c>.</param>
    /// <param name="mustExist">
    /// Whether a missing topic is an error. By default, publishing creates the topic and reading waits for it.
    /// </param>
    /// <returns>A thread-safe handle.</returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    ITopic GetTopic(string name, bool mustExist = false);

    /// <summary>Lists the topics that the user may read.</summary>
    /// <remarks>
    /// The list is read in pages, so a topic that is created or removed meanwhile may or may not appear.
    /// </remarks>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The topics, sorted by name with an ordinal string comparison.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    IAsyncEnumerable<TopicInfo> ListTopicsAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns a handle to a lock, without contacting the cluster or acquiring the lock.</summary>
    /// <param name="name">1 to 200 characters from <c>A-Z a-z 0-9 . _ : -</c>.</param>
    /// <param name="options">The TTL, the number of holders and the value, or null for the defaults.</param>
    /// <returns>A thread-safe handle.</returns>
    /// <exception cref="ArgumentException">The name or an option is invalid.</exception>
    ILock Lock(string name, LockOptions? options = null);

    /// <summary>Lists the locks that are in use and that the user may read.</summary>
    /// <remarks>
    /// Each result has complete counts, but lists only its first holder and no waiters. Use
    /// <see cref="ILock.GetAsync"/> for the details of one lock.
    /// </remarks>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The locks, sorted by name with an ordinal string comparison.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    IAsyncEnumerable<LockInfo> ListLocksAsync(CancellationToken cancellationToken = default);

    /// <summary>Describes the members and the leader, as the responding member sees them.</summary>
    /// <remarks>
    /// This works without a leader. Before the cluster is initialized, <see cref="ClusterInfo.Id"/> is null.
    /// </remarks>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The description of the cluster.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<ClusterInfo> DescribeClusterAsync(CancellationToken cancellationToken = default);
}

/// <summary>A cluster as one of its members sees it.</summary>
/// <param name="Id">The random ID of the cluster, or null while the responding member belongs to no cluster.</param>
/// <param name="LeaderId">
/// The member ID of the leader, or null if no leader is known or the log backend needs no leader.
/// </param>
/// <param name="Term">The current Raft term.</param>
/// <param name="RespondingMemberId">The ID of the member that responded.</param>
/// <param name="Members">All members, ordered by ID.</param>
public sealed record ClusterInfo(
    Guid? Id,
    int? LeaderId,
    long Term,
    int RespondingMemberId,
    IReadOnlyList<ClusterMember> Members
)
{
    /// <summary>The log backend and its health, or null if the member did not report it.</summary>
    public ClusterBackend? Backend { get; init; }

    /// <summary>How many sequences are suspended after a restore. A suspended sequence issues no numbers.</summary>
    /// <remarks>The member answers from its local state, which may lack the latest changes.</remarks>
    public int SuspendedSequenceCount { get; init; }

    /// <summary>
    /// Whether new sequence names are suspended after a restore. If so, no request for IDs creates its sequence, and a
    /// sequence that you create is suspended.
    /// </summary>
    /// <remarks>The member answers from its local state, which may lack the latest changes.</remarks>
    public bool AreNewNamesSuspended { get; init; }

    /// <summary>Warnings about the quotas that are at least 80% used, each with a remedy.</summary>
    /// <remarks>
    /// The member updates them once per second. Without the read permission on all names, you get only the warnings
    /// about the cluster and about your own user.
    /// </remarks>
    public IReadOnlyList<string> QuotaWarnings { get; init; } = [];
}

/// <summary>The log backend of a cluster, as one member sees it.</summary>
/// <param name="Name"><c>raft</c> or <c>etcd</c>.</param>
/// <param name="Endpoints">
/// The servers of an external backend. Empty if the members replicate the log themselves.
/// </param>
/// <param name="IsHealthy">Whether the member's log backend can commit commands.</param>
/// <param name="Detail">Why the backend is not healthy, or an empty string if it is.</param>
public sealed record ClusterBackend(string Name, IReadOnlyList<string> Endpoints, bool IsHealthy, string Detail);

/// <summary>One member of a cluster.</summary>
/// <param name="Id">The ID of the member.</param>
/// <param name="Role">
/// The member's role, such as <c>leader</c>, <c>follower</c>, <c>candidate</c>, <c>learner</c>, <c>joining</c> or
/// <c>unreachable</c>.
/// </param>
/// <param name="IsVoter">True for a voter, which counts toward the quorum, and false for a learner.</param>
/// <param name="AppliedIndex">The last log index that the member is known to have applied.</param>
/// <param name="Address">The <c>host:port</c> of the member's API.</param>
public sealed record ClusterMember(int Id, string Role, bool IsVoter, long AppliedIndex, string Address)
{
    /// <summary>The member's software version, or an empty string if it is unknown.</summary>
    public string Version { get; init; } = "";

    /// <summary>An estimate of how many log entries the member is behind the most advanced member.</summary>
    public long Lag { get; init; }

    /// <summary>The recent average duration of the member's log flushes. Null if unknown, or with etcd.</summary>
    public TimeSpan? FlushTime { get; init; }
}
