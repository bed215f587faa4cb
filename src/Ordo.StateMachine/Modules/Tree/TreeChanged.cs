using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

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
public readonly record struct TreeChange(TreeChangeKind Kind, string Path, NodeAcl Acl)
{
    /// <summary>Decodes the bytes from <see cref="WriteTo"/>.</summary>
    public static TreeChange Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new TreeChange(
            (TreeChangeKind)reader.ReadByte(),
            reader.ReadString(),
            new NodeAcl(reader.ReadBytes(reader.RemainingBytes).ToArray())
        );
    }

    /// <summary>Encodes the change for a history in memory. The format is never stored or sent.</summary>
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)Kind);
        writer.WriteString(Path);
        writer.WriteBytes(Acl.Encoded.Span);
    }
}

/// <summary>A command has produced a new version of the tree.</summary>
/// <param name="Changes">The changes in the order in which they were made. Setting an ACL is not listed.</param>
public sealed record TreeChanged(IReadOnlyList<TreeChange> Changes) : StateEvent
{
    public override string WaitKey => TreePath.Root;

    public bool Equals(TreeChanged? other) =>
        other is not null && base.Equals(other) && Changes.SequenceEqual(other.Changes);

    public override int GetHashCode() => Changes.Count;
}
