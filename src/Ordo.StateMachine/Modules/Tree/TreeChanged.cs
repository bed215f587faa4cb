using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>What happened to a node. A creation or a deletion also changes the children of the parent.</summary>
public enum TreeChangeKind
{
    Created,
    Deleted,
    DataChanged,
}

/// <summary>A change of one node.</summary>
/// <param name="Restriction">The deepest restriction that the path had at the time. It is usually null.</param>
public readonly record struct TreeChange(TreeChangeKind Kind, string Path, ReadRestriction? Restriction = null);

/// <summary>A command has produced a new version of the tree.</summary>
/// <param name="Changes">The changes in the order in which they were made. Setting an ACL is not listed.</param>
/// <param name="RestrictionBytes">
/// The estimated memory of the restrictions. An ACL counts only for the command that stores it. A queue of events can
/// thus also hold one uncounted copy of each ACL that the tree had before the oldest event.
/// </param>
public sealed record TreeChanged(IReadOnlyList<TreeChange> Changes, long RestrictionBytes = 0) : StateEvent
{
    public override string WaitKey => TreePath.Root;

    public bool Equals(TreeChanged? other) =>
        other is not null && base.Equals(other) && Changes.SequenceEqual(other.Changes);

    public override int GetHashCode() => Changes.Count;
}
