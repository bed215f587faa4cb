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
    IOrdoAdmin Admin { get; }

    /// <summary>Returns a handle to a sequence, without contacting the cluster.</summary>
    /// <remarks>By default, the first <c>NextAsync</c> creates a missing sequence with start 1 and step 1.</remarks>
    /// <param name="name">1 to 200 characters from <c>A-Z a-z 0-9 . _ : -</c>.</param>
    /// <param name="mustExist">Whether <c>NextAsync</c> rejects a missing sequence instead of creating it.</param>
    /// <returns>A thread-safe handle.</returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    ISequence GetSequence(string name, bool mustExist = false);

    /// <summary>Lists the sequences that the user may read.</summary>
    /// <remarks>
    /// The list is read in pages, so a sequence that is created or deleted meanwhile may or may not appear.
    /// </remarks>
    /// <param name="prefix">Lists only the names that start with this text. Null lists all.</param>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The sequences, sorted by name with an ordinal string comparison.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    IAsyncEnumerable<SequenceInfo> ListSequencesAsync(
        string? prefix = null,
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
    /// The list is read in pages, so a topic that is created or deleted meanwhile may or may not appear.
    /// </remarks>
    /// <param name="prefix">Lists only the names that start with this text. Null lists all.</param>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The topics, sorted by name with an ordinal string comparison.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    IAsyncEnumerable<TopicInfo> ListTopicsAsync(
        string? prefix = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns a handle to a lock, without contacting the cluster or acquiring the lock.</summary>
    /// <param name="name">1 to 200 characters from <c>A-Z a-z 0-9 . _ : -</c>.</param>
    /// <param name="options">The TTL, the number of holders and the value, or null for the defaults.</param>
    /// <returns>A thread-safe handle.</returns>
    /// <exception cref="ArgumentException">The name or an option is invalid.</exception>
    ILock GetLock(string name, LockOptions? options = null);

    /// <summary>Lists the locks that are in use and that the user may read.</summary>
    /// <remarks>
    /// Each result has complete counts, but lists only its first holder and no waiters. Use
    /// <see cref="ILock.GetAsync"/> for the details of one lock.
    /// </remarks>
    /// <param name="prefix">Lists only the names that start with this text. Null lists all.</param>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The locks, sorted by name with an ordinal string comparison.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    IAsyncEnumerable<LockInfo> ListLocksAsync(
        string? prefix = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns a handle to a node of the tree, without contacting the cluster.</summary>
    /// <param name="path">The path of the node, such as <c>/app/config</c>. The node need not exist.</param>
    /// <returns>A thread-safe handle.</returns>
    /// <exception cref="ArgumentNullException">The path is null.</exception>
    INode GetNode(string path);

    /// <summary>Executes operations on nodes as one transaction. If one of them fails, none takes effect.</summary>
    /// <param name="operations">
    /// From 1 to 2,048 operations, with less than 1 MiB in total. Each sees the effects of those before it.
    /// </param>
    /// <param name="fence">The lock that must be held, or null.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>One result for each operation.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">An operation failed. The message says which one.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<IReadOnlyList<NodeResult>> CommitAsync(
        IReadOnlyList<NodeOperation> operations,
        LockFence? fence = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns the members and the leader, as the responding member sees them.</summary>
    /// <remarks>
    /// This works without a leader. Before the cluster is initialized, <see cref="ClusterInfo.Id"/> is null.
    /// </remarks>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The description of the cluster.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<ClusterInfo> GetClusterAsync(CancellationToken cancellationToken = default);
}
