namespace Ordo.Client;

/// <summary>A tree of nodes with paths such as <c>/app/config</c>. ZooKeeper clients see the same tree.</summary>
/// <remarks>
/// The handle is thread-safe, and all reads are linearizable. Every call throws <see cref="OrdoRejectedException"/> if
/// the path is invalid or access is denied. A call that times out throws <see cref="OrdoUnavailableException"/>, or
/// <see cref="OrdoOutcomeUnknownException"/> if it may have taken effect. A write throws
/// <see cref="ArgumentException"/> unless its paths, data and ACLs together are smaller than 1 MiB.
/// </remarks>
public interface ITree
{
    /// <summary>Returns a handle whose writes take effect only while a lock is held.</summary>
    /// <remarks>Later writes are rejected with <see cref="OrdoErrorCode.StaleFencingToken"/>.</remarks>
    /// <param name="fence">The lock and its fencing token.</param>
    /// <returns>A new handle. This handle does not change.</returns>
    /// <exception cref="ArgumentException">The fence is invalid.</exception>
    ITree WithFence(LockFence fence);

    /// <summary>Reads a node.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The node, or null if it does not exist.</returns>
    Task<TreeNodeInfo?> GetAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Checks whether a node exists, and reads its metadata. No ACL restricts this read.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The metadata, or null if the node does not exist.</returns>
    Task<NodeMetadata?> GetMetadataAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Lists the children of a node.</summary>
    /// <remarks>
    /// The list is read in pages of 1,000 names, so a child that is created or deleted meanwhile may or may not appear.
    /// A watch from <see cref="NodeChildren.Position"/> reports those changes.
    /// </remarks>
    /// <param name="path">The path of the parent.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The names of the children.</returns>
    /// <exception cref="OrdoRejectedException">The node does not exist.</exception>
    Task<NodeChildren> GetChildrenAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Reads a node and all its descendants atomically.</summary>
    /// <remarks>A descendant whose ACL forbids the read is omitted, with everything below it.</remarks>
    /// <param name="path">The root of the subtree.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The node and then its descendants, level by level. Empty if the node does not exist.</returns>
    /// <exception cref="OrdoRejectedException">The subtree exceeds 3 MiB or 12,000 nodes.</exception>
    Task<IReadOnlyList<TreeNodeInfo>> GetSubtreeAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Creates a node.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="data">The data of the node.</param>
    /// <param name="options">The settings, or null for a persistent node that no ACL restricts.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still take effect.</param>
    /// <returns>The path, including the number of a sequential node.</returns>
    /// <exception cref="OrdoRejectedException">The node exists, its parent does not, or options conflict.</exception>
    Task<string> CreateAsync(
        string path,
        ReadOnlyMemory<byte> data = default,
        CreateNodeOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Creates a node that the cluster deletes when this client stops renewing the node's lease.</summary>
    /// <remarks>If the call fails, the client ends the lease, so no node is left behind.</remarks>
    /// <param name="path">The path of the node.</param>
    /// <param name="data">The data of the node.</param>
    /// <param name="options">The settings, or null for the defaults. The TTL is that of the lease.</param>
    /// <param name="cancellationToken">Cancels the creation.</param>
    /// <returns>The node. Dispose it to delete it.</returns>
    /// <exception cref="ArgumentException">The options ask for a container.</exception>
    /// <exception cref="OrdoRejectedException">The node exists, its parent does not, or the TTL is invalid.</exception>
    Task<IEphemeralNode> CreateEphemeralAsync(
        string path,
        ReadOnlyMemory<byte> data = default,
        CreateNodeOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Replaces the data of a node.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="data">The new data.</param>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still take effect.</param>
    /// <returns>The metadata after the write.</returns>
    /// <exception cref="OrdoRejectedException">The node does not exist, or has another version.</exception>
    Task<NodeMetadata> SetAsync(
        string path,
        ReadOnlyMemory<byte> data,
        int? expectedVersion = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Replaces the access control list of a node.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="acl">One or more entries.</param>
    /// <param name="expectedAclVersion">The required <see cref="NodeMetadata.AclVersion"/>, or null for any.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still take effect.</param>
    /// <returns>The metadata after the write.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The node does not exist or has another version, or the ACL is invalid.
    /// </exception>
    Task<NodeMetadata> SetAclAsync(
        string path,
        IReadOnlyList<NodeAclEntry> acl,
        int? expectedAclVersion = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Deletes a node that has no children.</summary>
    /// <param name="path">The path of the node.</param>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still take effect.</param>
    /// <returns>A task that completes when the node is deleted.</returns>
    /// <exception cref="OrdoRejectedException">The node is missing, has another version, or has children.</exception>
    Task DeleteAsync(string path, int? expectedVersion = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes a node and all its descendants.</summary>
    /// <remarks>This takes several transactions. After any exception, a part of the subtree may be deleted.</remarks>
    /// <param name="path">The root of the subtree.</param>
    /// <param name="cancellationToken">Stops the deletion.</param>
    /// <returns>A task that completes when the subtree is deleted.</returns>
    /// <exception cref="OrdoRejectedException">The node does not exist, or a descendant was just created.</exception>
    Task DeleteRecursiveAsync(string path, CancellationToken cancellationToken = default);

    /// <summary>Executes operations as one transaction. If one of them fails, none takes effect.</summary>
    /// <param name="operations">From 1 to 12,000 operations. Each sees the effects of those before it.</param>
    /// <param name="cancellationToken">Ends the wait. The transaction may still take effect.</param>
    /// <returns>One result for each operation.</returns>
    /// <exception cref="OrdoRejectedException">An operation failed. The message says which one.</exception>
    Task<IReadOnlyList<NodeOperationResult>> CommitAsync(
        IReadOnlyList<NodeOperation> operations,
        CancellationToken cancellationToken = default
    );

    /// <summary>Reports the changes of a node or a subtree in order, across failovers and outages.</summary>
    /// <remarks>
    /// Each transaction is reported once. If the member no longer knows some changes, one item with
    /// <see cref="TreeChangeSet.HasMissedChanges"/> replaces them. The watch omits changes of ACLs, and changes of
    /// nodes whose ACL does not let the caller read them.
    /// </remarks>
    /// <param name="path">The path of the node, which need not exist.</param>
    /// <param name="recursive">Whether to include the changes of all descendants.</param>
    /// <param name="afterPosition">
    /// The position of a read or of an earlier item. If it is null, the watch starts with an item that has
    /// <see cref="TreeChangeSet.HasMissedChanges"/>, which is the moment for the caller's first read.
    /// </param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <returns>An endless sequence with one item for each transaction.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The position is negative.</exception>
    IAsyncEnumerable<TreeChangeSet> WatchAsync(
        string path,
        bool recursive = false,
        long? afterPosition = null,
        CancellationToken cancellationToken = default
    );
}

/// <summary>An ephemeral node whose lease the client renews. Disposing it deletes the node.</summary>
public interface IEphemeralNode : IAsyncDisposable
{
    /// <summary>Gets the path, including the number of a sequential node.</summary>
    string Path { get; }

    /// <summary>Gets the ID of the node's lease.</summary>
    long LeaseId { get; }

    /// <summary>Gets a token that is canceled when the lease was revoked or could not be renewed in time.</summary>
    /// <remarks>
    /// The cluster then deletes the node. Disposing or explicitly deleting the node does not cancel the token. To learn
    /// that another client has deleted the node, watch its path.
    /// </remarks>
    CancellationToken Lost { get; }
}
