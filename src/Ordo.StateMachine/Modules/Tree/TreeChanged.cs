using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>What happened to a node. A creation or a deletion also changes the children of the parent.</summary>
public enum TreeChangeKind
{
    Created,
    Deleted,
    DataChanged,
}

/// <summary>A change of one node.</summary>
/// <param name="Acl">The ACL that the node had at the time.</param>
public readonly record struct TreeChange(TreeChangeKind Kind, string Path, NodeAcl Acl);

/// <summary>A command has produced a new version of the tree.</summary>
/// <param name="Changes">The changes in the order in which they were made. Setting an ACL is not listed.</param>
public sealed record TreeChanged(IReadOnlyList<TreeChange> Changes) : StateEvent
{
    public override string WaitKey => TreePath.Root;
}
