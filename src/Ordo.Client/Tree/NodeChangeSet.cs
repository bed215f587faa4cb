namespace Ordo.Client;

/// <summary>The changes that one transaction made to the watched nodes, or a notice that changes are unknown.</summary>
public sealed record NodeChangeSet
{
    /// <summary>The log position after which a new watch can continue.</summary>
    public long Position { get; init; }

    /// <summary>The changes in order. The list is empty if changes were missed.</summary>
    public IReadOnlyList<NodeChange> Changes { get; init; } = [];

    /// <summary>Whether anything may have changed, so that the nodes must be read again.</summary>
    public bool Missed { get; init; }
}

/// <summary>A change of one node.</summary>
public sealed record NodeChange
{
    /// <summary>What happened to the node.</summary>
    public NodeChangeKind Kind { get; init; }

    /// <summary>The path of the node.</summary>
    public required string Path { get; init; }

    /// <summary>The log position of the transaction.</summary>
    public long Position { get; init; }
}

/// <summary>What happened to a node.</summary>
/// <remarks>A newer server can report a value that has no name here.</remarks>
public enum NodeChangeKind
{
    /// <summary>No value was set.</summary>
    Unspecified = 0,

    /// <summary>The node was created.</summary>
    Created = 1,

    /// <summary>Its data was replaced.</summary>
    Updated = 2,

    /// <summary>The node was deleted.</summary>
    Deleted = 3,
}
