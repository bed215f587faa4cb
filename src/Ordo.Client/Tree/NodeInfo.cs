namespace Ordo.Client;

/// <summary>A node of the tree.</summary>
public sealed record NodeInfo
{
    /// <summary>The path of the node.</summary>
    public required string Path { get; init; }

    /// <summary>The data of the node.</summary>
    public ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>The versions, times and sizes.</summary>
    public required NodeMetadata Metadata { get; init; }

    /// <summary>The ACL. Password hashes are replaced with "x" unless the caller may set the ACL.</summary>
    public IReadOnlyList<NodeAclEntry> Acl { get; init; } = [];

    /// <summary>The log position of the read. A watch from it reports every later change.</summary>
    public long Position { get; init; }

    /// <summary>When the cluster deletes the node.</summary>
    public NodeMode Mode { get; init; }

    /// <summary>The TTL if the mode is <see cref="NodeMode.Ttl"/>, and otherwise null.</summary>
    public TimeSpan? Ttl { get; init; }
}

/// <summary>When the cluster deletes a node on its own.</summary>
/// <remarks>A newer server can report a value that has no name here.</remarks>
public enum NodeMode
{
    /// <summary>No value was set.</summary>
    Unspecified = 0,

    /// <summary>Never.</summary>
    Persistent = 1,

    /// <summary>When the node's lease ends. An ephemeral node cannot have children.</summary>
    Ephemeral = 2,

    /// <summary>Some time after the node's last child was deleted.</summary>
    Container = 3,

    /// <summary>Once the node has no children and its data has not been written for its TTL.</summary>
    Ttl = 4,
}
