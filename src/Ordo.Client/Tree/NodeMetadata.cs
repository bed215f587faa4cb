namespace Ordo.Client;

/// <summary>The metadata of a node, as in ZooKeeper's <c>Stat</c>. A position is what ZooKeeper calls a zxid.</summary>
public sealed record NodeMetadata
{
    /// <summary>How often the data has been set since the node was created.</summary>
    public int Version { get; init; }

    /// <summary>How often a child has been created or deleted.</summary>
    public int ChildrenVersion { get; init; }

    /// <summary>How often the ACL has been set.</summary>
    public int AclVersion { get; init; }

    /// <summary>The log position at which the node was created.</summary>
    public long CreatedPosition { get; init; }

    /// <summary>The log position at which the data was last set.</summary>
    public long ModifiedPosition { get; init; }

    /// <summary>The log position at which a child was last created or deleted, or else the node was created.</summary>
    public long ChildrenChangedPosition { get; init; }

    /// <summary>When the node was created.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>When the data was last set.</summary>
    public DateTimeOffset ModifiedAt { get; init; }

    /// <summary>The lease of an ephemeral node, and otherwise null.</summary>
    public long? LeaseId { get; init; }

    /// <summary>The size of the data in bytes.</summary>
    public int DataLength { get; init; }

    /// <summary>The number of children.</summary>
    public int ChildCount { get; init; }
}
