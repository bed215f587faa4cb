namespace Ordo.StateMachine;

/// <summary>A node on a path that not everyone may read. It hides its subtree from recursive watches.</summary>
/// <param name="PathLength">The length of the node's own path.</param>
/// <param name="Above">The next restriction toward the root, or null.</param>
public sealed record ReadRestriction(int PathLength, SharedAcl Acl, ReadRestriction? Above);

/// <summary>A copy of an ACL that all changes with an equal ACL share. It refers to no record of a node.</summary>
/// <param name="Id">Identifies the copy in this member's caches, without keeping it in memory.</param>
public sealed record SharedAcl(long Id, NodeAcl Value)
{
    public bool Equals(SharedAcl? other) => Value == other?.Value;

#pragma warning disable RS0030 // This hash depends on the content, and affects no result.
    public override int GetHashCode() => Value.GetHashCode();
#pragma warning restore RS0030
}
