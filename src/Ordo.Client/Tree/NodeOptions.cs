namespace Ordo.Client;

/// <summary>The settings of a new node.</summary>
public sealed record NodeOptions
{
    /// <summary>Whether to append a ten-digit number to the path. It increases with each child of the parent.</summary>
    public bool Sequential { get; init; }

    /// <summary>
    /// When the cluster deletes the node. By default, it never does. For an ephemeral node, call
    /// <see cref="INode.CreateEphemeralAsync"/>.
    /// </summary>
    public NodeMode Mode { get; init; }

    /// <summary>
    /// The TTL, which <see cref="NodeMode.Ttl"/> requires. For an ephemeral node, it is the TTL of its lease, from 1
    /// second to 1 hour and by default 10 seconds. The other modes do not allow it.
    /// </summary>
    public TimeSpan? Ttl { get; init; }

    /// <summary>The access control list. If it is null, <c>world:anyone</c> gets all permissions.</summary>
    /// <exception cref="ArgumentException">The list is empty.</exception>
    public IReadOnlyList<NodeAclEntry>? Acl
    {
        get;
        init =>
            field = value is []
                ? throw new ArgumentException(
                    "The ACL is empty. Add an entry, or use null to give world:anyone all permissions.",
                    nameof(value)
                )
                : value;
    }

    /// <summary>Whether to create missing ancestors first, as empty persistent nodes that no ACL restricts.</summary>
    /// <remarks>The ancestors remain if the node cannot be created. A transaction cannot use this option.</remarks>
    public bool CreateParents { get; init; }
}
