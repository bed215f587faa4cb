using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One step of an <see cref="UpdateTreeCommand"/>.</summary>
/// <remarks>
/// Paths, ACLs and TTLs are checked when the operation is executed, not when the command is validated. ZooKeeper
/// clients expect the error of the first operation that fails, and which one that is depends on the tree.
/// </remarks>
public abstract record TreeOperation(string Path)
{
    /// <summary>An upper bound for the encoded size of an operation's numbers, flags and lengths.</summary>
    /// <remarks>ZooKeeper's encoding is larger, so operations that fit in its packet also fit in a command.</remarks>
    private int MaxFixedBytes => this is CreateNode or CheckNode { ExpectedCreatedPosition: not null } ? 24 : 16;

    private enum Kind : byte
    {
        Create = 1,
        Delete = 2,
        SetData = 3,
        SetAcl = 4,
        Check = 5,
        CheckCreation = 6,
    }

    /// <summary>Returns an upper bound for the encoded size of the operation.</summary>
    internal long Measure(AclIdentity sender) =>
        MaxFixedBytes
        + Encoding.UTF8.GetByteCount(Path)
        + this switch
        {
            CreateNode create => (create.Data?.Length ?? 0) + AclEntry.MeasureList(create.Acl, sender),
            SetNodeData set => set.Data?.Length ?? 0,
            SetNodeAcl set => AclEntry.MeasureList(set.Acl, sender),
            _ => 0,
        };

    internal static TreeOperation Read(ref ByteReader reader)
    {
        var path = reader.ReadString();
        switch ((Kind)reader.ReadByte())
        {
            case Kind.Create:
                return new CreateNode(
                    path,
                    ReadData(ref reader),
                    (NodeLifetime)reader.ReadByte(),
                    IsSequential: reader.ReadBool(),
                    TtlMs: reader.ReadVarInt64(),
                    reader.ReadBool() ? AclEntry.ReadList(ref reader) : null
                );
            case Kind.Delete:
                return new DeleteNode(path, (int)reader.ReadVarInt64());
            case Kind.SetData:
                return new SetNodeData(path, ReadData(ref reader), (int)reader.ReadVarInt64());
            case Kind.SetAcl:
                return new SetNodeAcl(path, AclEntry.ReadList(ref reader), (int)reader.ReadVarInt64());
            case Kind.Check:
                return new CheckNode(path, (int)reader.ReadVarInt64());
            case Kind.CheckCreation:
                return new CheckNode(path, (int)reader.ReadVarInt64(), reader.ReadVarUInt64());
            default:
                reader.MarkFailed();
                return new CheckNode(path);
        }
    }

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteString(Path);
        switch (this)
        {
            case CreateNode create:
                writer.WriteByte((byte)Kind.Create);
                WriteData(writer, create.Data);
                writer.WriteByte((byte)create.Lifetime);
                writer.WriteBool(create.IsSequential);
                writer.WriteVarInt64(create.TtlMs);
                writer.WriteBool(create.Acl is not null);
                if (create.Acl is not null)
                {
                    AclEntry.WriteList(writer, create.Acl);
                }

                break;
            case DeleteNode delete:
                writer.WriteByte((byte)Kind.Delete);
                writer.WriteVarInt64(delete.ExpectedVersion);
                break;
            case SetNodeData set:
                writer.WriteByte((byte)Kind.SetData);
                WriteData(writer, set.Data);
                writer.WriteVarInt64(set.ExpectedVersion);
                break;
            case SetNodeAcl set:
                writer.WriteByte((byte)Kind.SetAcl);
                AclEntry.WriteList(writer, set.Acl);
                writer.WriteVarInt64(set.ExpectedAclVersion);
                break;
            case CheckNode { ExpectedCreatedPosition: { } position } check:
                writer.WriteByte((byte)Kind.CheckCreation);
                writer.WriteVarInt64(check.ExpectedVersion);
                writer.WriteVarUInt64(position);
                break;
            case CheckNode check:
                writer.WriteByte((byte)Kind.Check);
                writer.WriteVarInt64(check.ExpectedVersion);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private static byte[]? ReadData(ref ByteReader reader) =>
        reader.ReadBool() ? reader.ReadLengthPrefixedBytes().ToArray() : null;

    private static void WriteData(ByteWriter writer, byte[]? data)
    {
        writer.WriteBool(data is not null);
        if (data is not null)
        {
            writer.WriteLengthPrefixedBytes(data);
        }
    }
}

/// <summary>Creates a node. Its parent must exist.</summary>
/// <param name="IsSequential">Whether to append the number of children that were ever created in the parent.</param>
/// <param name="TtlMs">The TTL if the lifetime is <see cref="NodeLifetime.Ttl"/>. Otherwise, it must be 0.</param>
/// <param name="Acl">The ACL, or null for <see cref="AclEntry.Open"/>.</param>
public sealed record CreateNode(
    string Path,
    byte[]? Data,
    NodeLifetime Lifetime = NodeLifetime.Persistent,
    bool IsSequential = false,
    long TtlMs = 0,
    IReadOnlyList<AclEntry>? Acl = null
) : TreeOperation(Path)
{
    /// <summary>Returns the path of the new node, given the <see cref="TreeOperationResult.SequenceNumber"/>.</summary>
    public string GetCreatedPath(long sequenceNumber) =>
        IsSequential ? string.Create(CultureInfo.InvariantCulture, $"{Path}{sequenceNumber:D10}") : Path;
}

/// <summary>Deletes a node that has no children.</summary>
public sealed record DeleteNode(string Path, int ExpectedVersion = TreeRules.AnyVersion) : TreeOperation(Path);

/// <summary>Replaces the data of a node.</summary>
public sealed record SetNodeData(string Path, byte[]? Data, int ExpectedVersion = TreeRules.AnyVersion)
    : TreeOperation(Path);

/// <summary>Replaces the ACL of a node. As in ZooKeeper, it cannot be combined with other operations.</summary>
public sealed record SetNodeAcl(string Path, IReadOnlyList<AclEntry> Acl, int ExpectedAclVersion = TreeRules.AnyVersion)
    : TreeOperation(Path);

/// <summary>Fails the transaction unless the node exists and has the version.</summary>
/// <param name="ExpectedCreatedPosition">
/// If set, the node must have been created at this log position. A recreated node starts again at version 0, so the
/// version alone does not identify the data. It needs feature level 2.
/// </param>
public sealed record CheckNode(
    string Path,
    int ExpectedVersion = TreeRules.AnyVersion,
    ulong? ExpectedCreatedPosition = null
) : TreeOperation(Path);
