namespace Ordo.Client;

/// <summary>A node of the tree, with a path such as <c>/app/config</c>. ZooKeeper clients see the same tree.</summary>
/// <remarks>
/// The handle is thread-safe, and all reads are linearizable. Every call throws <see cref="OrdoRejectedException"/> if
/// the path is invalid or access is denied. A call that times out throws <see cref="OrdoUnavailableException"/>, or
/// <see cref="OrdoOutcomeUnknownException"/> if it may have taken effect. A write throws
/// <see cref="ArgumentException"/> unless its paths, data and ACLs together are smaller than 1 MiB.
/// </remarks>
public interface INode
{
    /// <summary>Gets the path of the node.</summary>
    string Path { get; }

    /// <summary>Returns a handle whose writes take effect only while a lock is held.</summary>
    /// <remarks>Later writes are rejected with <see cref="OrdoErrorCode.StaleFencingToken"/>.</remarks>
    /// <param name="fence">The lock and its fencing token.</param>
    /// <returns>A new handle. This handle does not change.</returns>
    /// <exception cref="ArgumentException">The fence is invalid.</exception>
    INode WithFence(LockFence fence);

    /// <summary>Reads the node.</summary>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The node, or null if it does not exist.</returns>
    Task<NodeInfo?> GetAsync(CancellationToken cancellationToken = default);

    /// <summary>Checks whether the node exists, and reads its metadata. No ACL restricts this read.</summary>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The metadata, or null if the node does not exist.</returns>
    Task<NodeMetadata?> GetMetadataAsync(CancellationToken cancellationToken = default);

    /// <summary>Lists the children of the node.</summary>
    /// <remarks>
    /// The list is read in pages of 1,000 names, so a child that is created or deleted meanwhile may or may not appear.
    /// A watch from <see cref="NodeChildren.Position"/> reports those changes.
    /// </remarks>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The names of the children.</returns>
    /// <exception cref="OrdoRejectedException">The node does not exist.</exception>
    Task<NodeChildren> ListChildrenAsync(CancellationToken cancellationToken = default);

    /// <summary>Reads the node and all its descendants atomically.</summary>
    /// <remarks>A descendant whose ACL forbids the read is omitted, with everything below it.</remarks>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The node and then its descendants, level by level. Empty if the node does not exist.</returns>
    /// <exception cref="OrdoRejectedException">The subtree exceeds 3 MiB or 12,000 nodes.</exception>
    Task<IReadOnlyList<NodeInfo>> GetSubtreeAsync(CancellationToken cancellationToken = default);

    /// <summary>Creates the node.</summary>
    /// <param name="data">The data of the node.</param>
    /// <param name="options">The settings, or null for a persistent node that no ACL restricts.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still take effect.</param>
    /// <returns>The metadata and the path, which includes the number of a sequential node.</returns>
    /// <exception cref="OrdoRejectedException">The node exists, its parent does not, or options conflict.</exception>
    Task<NodeResult> CreateAsync(
        ReadOnlyMemory<byte> data = default,
        NodeOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Creates the node so that the cluster deletes it when this client stops renewing the node's lease.
    /// </summary>
    /// <remarks>If the call fails, the client ends the lease, so no node is left behind.</remarks>
    /// <param name="data">The data of the node.</param>
    /// <param name="options">The settings, or null for the defaults. The TTL is that of the lease.</param>
    /// <param name="cancellationToken">Cancels the creation.</param>
    /// <returns>The node. Dispose it to delete it.</returns>
    /// <exception cref="ArgumentException">The options have another mode.</exception>
    /// <exception cref="OrdoRejectedException">The node exists, its parent does not, or the TTL is invalid.</exception>
    Task<IEphemeralNode> CreateEphemeralAsync(
        ReadOnlyMemory<byte> data = default,
        NodeOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Replaces the data of the node.</summary>
    /// <param name="data">The new data.</param>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still take effect.</param>
    /// <returns>The path, and the metadata after the write.</returns>
    /// <exception cref="OrdoRejectedException">The node does not exist, or has another version.</exception>
    Task<NodeResult> UpdateAsync(
        ReadOnlyMemory<byte> data,
        int? expectedVersion = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Replaces the access control list of the node.</summary>
    /// <param name="acl">One or more entries.</param>
    /// <param name="expectedAclVersion">The required <see cref="NodeMetadata.AclVersion"/>, or null for any.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still take effect.</param>
    /// <returns>The path, and the metadata after the write.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The node does not exist or has another version, or the ACL is invalid.
    /// </exception>
    Task<NodeResult> UpdateAclAsync(
        IReadOnlyList<NodeAclEntry> acl,
        int? expectedAclVersion = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Deletes the node, which must have no children.</summary>
    /// <param name="expectedVersion">The required <see cref="NodeMetadata.Version"/>, or null for any.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still take effect.</param>
    /// <returns>False if the node did not exist.</returns>
    /// <exception cref="OrdoRejectedException">The node has another version, or has children.</exception>
    Task<bool> DeleteAsync(int? expectedVersion = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes the node and all its descendants.</summary>
    /// <remarks>This takes several transactions. After any exception, a part of the subtree may be deleted.</remarks>
    /// <param name="cancellationToken">Stops the deletion.</param>
    /// <returns>False if the node did not exist.</returns>
    /// <exception cref="OrdoRejectedException">A descendant was just created.</exception>
    Task<bool> DeleteRecursiveAsync(CancellationToken cancellationToken = default);

    /// <summary>Reports the changes of the node or its subtree in order, across failovers and outages.</summary>
    /// <remarks>
    /// Each transaction is reported once. If the member no longer knows some changes, one item with
    /// <see cref="NodeChangeSet.Missed"/> replaces them. The watch omits changes of ACLs, and changes of
    /// nodes whose ACL does not let the caller read them.
    /// </remarks>
    /// <param name="recursive">Whether to include the changes of all descendants.</param>
    /// <param name="afterPosition">
    /// The position of a read or of an earlier item. If it is null, the watch starts with an item that has
    /// <see cref="NodeChangeSet.Missed"/>, which is the moment for the caller's first read.
    /// </param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <returns>An endless sequence with one item for each transaction.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The position is negative.</exception>
    /// <exception cref="OrdoUnavailableException">The embedded member has stopped.</exception>
    IAsyncEnumerable<NodeChangeSet> WatchAsync(
        bool recursive = false,
        long? afterPosition = null,
        CancellationToken cancellationToken = default
    );
}
