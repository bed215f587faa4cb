namespace Ordo.Client;

/// <summary>The settings of a new node.</summary>
public sealed record CreateNodeOptions
{
    /// <summary>Whether to append a ten-digit number to the path. It increases with each child of the parent.</summary>
    public bool IsSequential { get; init; }

    /// <summary>Whether the cluster deletes the node some time after its last child was deleted.</summary>
    public bool IsContainer { get; init; }

    /// <summary>The node is deleted once it has no children and its data has not been set for this long.</summary>
    /// <remarks>
    /// For an ephemeral node, this is the TTL of its lease, from 1 second to 1 hour and by default 10 seconds. A
    /// container cannot have a TTL.
    /// </remarks>
    public TimeSpan? Ttl { get; init; }

    /// <summary>The access control list. If it is empty, <c>world:anyone</c> gets all permissions.</summary>
    public IReadOnlyList<NodeAclEntry> Acl { get; init; } = [];

    /// <summary>Whether to create missing ancestors first, as empty persistent nodes that no ACL restricts.</summary>
    /// <remarks>The ancestors remain if the node cannot be created. A transaction cannot use this option.</remarks>
    public bool CreateParents { get; init; }
}

/// <summary>A node of the tree.</summary>
/// <param name="Path">The path of the node.</param>
/// <param name="Data">The data of the node.</param>
/// <param name="Metadata">The versions, times and sizes.</param>
/// <param name="Acl">The ACL. Password hashes are replaced with "x" unless the caller may set the ACL.</param>
/// <param name="Position">The log position of the read. A watch from it reports every later change.</param>
public sealed record TreeNodeInfo(
    string Path,
    ReadOnlyMemory<byte> Data,
    NodeMetadata Metadata,
    IReadOnlyList<NodeAclEntry> Acl,
    long Position
);

/// <summary>The metadata of a node, as in ZooKeeper's <c>Stat</c>. A position is what ZooKeeper calls a zxid.</summary>
/// <param name="Version">How often the data has been set since the node was created.</param>
/// <param name="ChildrenVersion">How often a child has been created or deleted.</param>
/// <param name="AclVersion">How often the ACL has been set.</param>
/// <param name="CreatedPosition">The log position at which the node was created.</param>
/// <param name="ModifiedPosition">The log position at which the data was last set.</param>
/// <param name="ChildrenChangedPosition">
/// The log position at which a child was last created or deleted, or else the node was created.
/// </param>
/// <param name="CreatedAt">When the node was created.</param>
/// <param name="ModifiedAt">When the data was last set.</param>
/// <param name="LeaseId">The lease of an ephemeral node, and otherwise null.</param>
/// <param name="DataLength">The size of the data in bytes.</param>
/// <param name="ChildCount">The number of children.</param>
public sealed record NodeMetadata(
    int Version,
    int ChildrenVersion,
    int AclVersion,
    long CreatedPosition,
    long ModifiedPosition,
    long ChildrenChangedPosition,
    DateTimeOffset CreatedAt,
    DateTimeOffset ModifiedAt,
    long? LeaseId,
    int DataLength,
    int ChildCount
);

/// <summary>The children of a node.</summary>
/// <param name="Names">The names without the parent's path, in ordinal order.</param>
/// <param name="Position">The log position of the read. A recursive watch from it reports every later change.</param>
public sealed record NodeChildren(IReadOnlyList<string> Names, long Position);

/// <summary>One entry of a node's access control list, as in ZooKeeper.</summary>
/// <remarks>This client matches only <c>world:anyone</c>. The other schemes identify ZooKeeper clients.</remarks>
/// <param name="Permissions">What the entry allows.</param>
/// <param name="Scheme"><c>world</c>, <c>digest</c> or <c>ip</c>.</param>
/// <param name="Id">Depending on the scheme, <c>anyone</c>, <c>USER:HASH</c>, or an IPv4 address or network.</param>
public sealed record NodeAclEntry(AclPermissions Permissions, string Scheme = "world", string Id = "anyone");

/// <summary>What an entry of an access control list allows.</summary>
[Flags]
public enum AclPermissions
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>Read the data, the ACL and the names of the children.</summary>
    Read = 1,

    /// <summary>Set the data.</summary>
    Write = 2,

    /// <summary>Create children.</summary>
    Create = 4,

    /// <summary>Delete children.</summary>
    Delete = 8,

    /// <summary>Set the ACL.</summary>
    Admin = 16,

    /// <summary>Everything.</summary>
    All = Read | Write | Create | Delete | Admin,
}

/// <summary>The result of one operation of a transaction.</summary>
/// <param name="Path">The path, including the number of a new sequential node.</param>
/// <param name="Metadata">The metadata right after the operation, or null for a deletion or a check.</param>
public sealed record NodeOperationResult(string Path, NodeMetadata? Metadata);

/// <summary>The changes that one transaction made to the watched nodes, or a notice that changes are unknown.</summary>
/// <param name="Position">The log position after which a new watch can continue.</param>
/// <param name="Changes">The changes in order. The list is empty if changes were missed.</param>
/// <param name="HasMissedChanges">Whether anything may have changed, so that the nodes must be read again.</param>
public sealed record TreeChangeSet(long Position, IReadOnlyList<NodeChange> Changes, bool HasMissedChanges);

/// <summary>A change of one node.</summary>
/// <param name="Kind">What happened to the node.</param>
/// <param name="Path">The path of the node.</param>
public sealed record NodeChange(NodeChangeKind Kind, string Path);

/// <summary>What happened to a node.</summary>
public enum NodeChangeKind
{
    /// <summary>The node was created.</summary>
    Created = 0,

    /// <summary>The node was deleted.</summary>
    Deleted = 1,

    /// <summary>The data of the node was set.</summary>
    DataChanged = 2,
}
