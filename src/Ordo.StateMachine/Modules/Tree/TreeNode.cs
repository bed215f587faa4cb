using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>When Ordo deletes a node on its own.</summary>
public enum NodeLifetime : byte
{
    /// <summary>Never.</summary>
    Persistent = 0,

    /// <summary>When the node's lease ends. An ephemeral node cannot have children.</summary>
    Ephemeral = 1,

    /// <summary>Some time after the node's last child was deleted.</summary>
    Container = 2,

    /// <summary>Once the node has no children and its data has not been set for its TTL.</summary>
    Ttl = 3,
}

/// <summary>A node of the tree. <see cref="NodeStat"/> describes the properties that both types have.</summary>
/// <remarks>
/// The tree stores each node as one byte array, in the format of a snapshot record. An instance of this class is the
/// decoded form, which exists only while a request needs it.
/// </remarks>
public sealed record TreeNode(string Path)
{
    internal const byte RecordKind = 1;

    /// <summary>How long an empty container stays, so that one that is in constant use is not deleted.</summary>
    private const long ContainerGracePeriodMs = 1000;

    public NodeLifetime Lifetime { get; internal init; }

    public ReadOnlyMemory<byte> Data { get; internal init; }

    /// <summary>Whether the data is null. ZooKeeper distinguishes null from empty data.</summary>
    public bool IsDataNull { get; internal init; }

    public NodeAcl Acl { get; internal init; }

    /// <summary>The TTL, if the lifetime is <see cref="NodeLifetime.Ttl"/>. Otherwise 0.</summary>
    public long TtlMs { get; internal init; }

    public NodeStat Stat =>
        new(
            CreatedPosition,
            ModifiedPosition,
            CreatedAtMs,
            ModifiedAtMs,
            Version,
            Children.Version,
            AclVersion,
            LeaseId,
            Data.Length,
            Children.Count,
            Math.Max(Children.ChangedPosition, CreatedPosition)
        );

    internal ulong CreatedPosition { get; init; }

    internal ulong ModifiedPosition { get; init; }

    internal long CreatedAtMs { get; init; }

    internal long ModifiedAtMs { get; init; }

    internal int Version { get; init; }

    internal int AclVersion { get; init; }

    internal ulong LeaseId { get; init; }

    /// <summary>The cluster time at which the TTL ends, or 0 if the node has no TTL.</summary>
    internal long ExpiresAtMs { get; init; }

    /// <summary>The user who last wrote the node, or 0. The node counts against this user's quota.</summary>
    internal ulong OwnerUserId { get; init; }

    /// <summary>The statistics of the children. They are stored in a record of their own.</summary>
    internal ChildStatistics Children { get; init; }

    /// <summary>Whether every tree has this node. Such a node cannot be deleted, and counts against no quota.</summary>
    internal bool IsBuiltIn => CreatedPosition == 0;

    /// <summary>The cluster time from which a sweep deletes the node, or null if no sweep would.</summary>
    internal long? SweepAtMs =>
        (Lifetime, Children) switch
        {
            (NodeLifetime.Ttl, { Count: 0 }) => ExpiresAtMs,
            (NodeLifetime.Container, { Count: 0, CreatedCount: > 0 }) => Children.ChangedAtMs + ContainerGracePeriodMs,
            _ => null,
        };

    /// <summary>Decodes a node. The node refers to the bytes instead of copying its data.</summary>
    /// <param name="fields">The record without its header.</param>
    internal static TreeNode Read(string path, ReadOnlyMemory<byte> fields, ChildStatistics children)
    {
        var reader = new ByteReader(fields.Span);
        var createdPosition = reader.ReadVarUInt64();
        var createdAtMs = reader.ReadVarInt64();
        var aclLength = reader.ReadLengthPrefixedBytes().Length;
        return new TreeNode(path)
        {
            CreatedPosition = createdPosition,
            CreatedAtMs = createdAtMs,
            Acl = new NodeAcl(fields.Slice(reader.Position - aclLength, aclLength)),
            ModifiedPosition = createdPosition + reader.ReadVarUInt64(),
            ModifiedAtMs = createdAtMs + reader.ReadVarInt64(),
            Version = (int)reader.ReadVarInt64(),
            AclVersion = (int)reader.ReadVarInt64(),
            OwnerUserId = reader.ReadVarUInt64(),
            Lifetime = (NodeLifetime)reader.ReadByte(),
            LeaseId = reader.ReadVarUInt64(),
            TtlMs = reader.ReadVarInt64(),
            ExpiresAtMs = reader.ReadVarInt64(),
            IsDataNull = reader.ReadBool(),
            Data = fields[reader.Position..],
            Children = children,
        };
    }

    internal void WriteTo(ByteWriter writer)
    {
        TreeKey.WriteRecordHeader(writer, RecordKind, Path);
        writer.WriteVarUInt64(CreatedPosition);
        writer.WriteVarInt64(CreatedAtMs);
        writer.WriteLengthPrefixedBytes(Acl.Encoded.Span);
        writer.WriteVarUInt64(ModifiedPosition - CreatedPosition);
        writer.WriteVarInt64(ModifiedAtMs - CreatedAtMs);
        writer.WriteVarInt64(Version);
        writer.WriteVarInt64(AclVersion);
        writer.WriteVarUInt64(OwnerUserId);
        writer.WriteByte((byte)Lifetime);
        writer.WriteVarUInt64(LeaseId);
        writer.WriteVarInt64(TtlMs);
        writer.WriteVarInt64(ExpiresAtMs);
        writer.WriteBool(IsDataNull);
        writer.WriteBytes(Data.Span);
    }
}
