using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The metadata of a node, as in ZooKeeper's <c>Stat</c>. A position is what ZooKeeper calls a zxid.</summary>
/// <param name="CreatedPosition">The log position at which the node was created (czxid).</param>
/// <param name="ModifiedPosition">The log position at which the data was last set (mzxid).</param>
/// <param name="CreatedAtMs">When the node was created, in Unix milliseconds (ctime).</param>
/// <param name="ModifiedAtMs">When the data was last set, in Unix milliseconds (mtime).</param>
/// <param name="Version">How often the data has been set since the node was created.</param>
/// <param name="ChildrenVersion">How often a child has been created or deleted (cversion).</param>
/// <param name="AclVersion">How often the ACL has been set (aversion).</param>
/// <param name="LeaseId">The lease of an ephemeral node, or 0 (ephemeralOwner).</param>
/// <param name="ChildrenChangedPosition">
/// The log position at which a child was last created or deleted, or else the node was created (pzxid).
/// </param>
public readonly record struct NodeStat(
    ulong CreatedPosition,
    ulong ModifiedPosition,
    long CreatedAtMs,
    long ModifiedAtMs,
    int Version,
    int ChildrenVersion,
    int AclVersion,
    ulong LeaseId,
    int DataLength,
    int ChildCount,
    ulong ChildrenChangedPosition
)
{
    internal static NodeStat Read(ref ByteReader reader) =>
        new(
            CreatedPosition: reader.ReadVarUInt64(),
            ModifiedPosition: reader.ReadVarUInt64(),
            CreatedAtMs: reader.ReadVarInt64(),
            ModifiedAtMs: reader.ReadVarInt64(),
            Version: (int)reader.ReadVarInt64(),
            ChildrenVersion: (int)reader.ReadVarInt64(),
            AclVersion: (int)reader.ReadVarInt64(),
            LeaseId: reader.ReadVarUInt64(),
            DataLength: (int)reader.ReadVarInt64(),
            ChildCount: (int)reader.ReadVarInt64(),
            ChildrenChangedPosition: reader.ReadVarUInt64()
        );

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64(CreatedPosition);
        writer.WriteVarUInt64(ModifiedPosition);
        writer.WriteVarInt64(CreatedAtMs);
        writer.WriteVarInt64(ModifiedAtMs);
        writer.WriteVarInt64(Version);
        writer.WriteVarInt64(ChildrenVersion);
        writer.WriteVarInt64(AclVersion);
        writer.WriteVarUInt64(LeaseId);
        writer.WriteVarInt64(DataLength);
        writer.WriteVarInt64(ChildCount);
        writer.WriteVarUInt64(ChildrenChangedPosition);
    }
}
