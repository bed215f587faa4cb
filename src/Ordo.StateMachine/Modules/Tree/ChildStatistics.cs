using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Counts the children of a node.</summary>
/// <remarks>
/// This is a separate record, so that creating a child does not copy and hash the data of the parent. A node that has
/// never had a child does not have the record.
/// </remarks>
/// <param name="CreatedCount">
/// How many children were ever created. This is the suffix of the next sequential child.
/// </param>
/// <param name="ChangedPosition">The log position at which a child was last created or deleted.</param>
/// <param name="ChangedAtMs">The cluster time of that change.</param>
internal readonly record struct ChildStatistics(int Count, long CreatedCount, ulong ChangedPosition, long ChangedAtMs)
{
    public const byte RecordKind = 2;

    /// <summary>The number of creations plus the number of deletions. It wraps around, as in ZooKeeper.</summary>
    public int Version => unchecked((int)(CreatedCount + (CreatedCount - Count)));

    /// <param name="fields">The record without its header.</param>
    public static ChildStatistics Read(ReadOnlySpan<byte> fields)
    {
        var reader = new ByteReader(fields);
        return new(
            reader.ReadBoundedVarInt32(int.MaxValue),
            reader.ReadVarInt64(),
            reader.ReadVarUInt64(),
            reader.ReadVarInt64()
        );
    }

    public ChildStatistics AfterCreation(CommandContext context) =>
        new(Count + 1, CreatedCount + 1, context.LogPosition, context.ClusterTimeMs);

    public ChildStatistics AfterDeletion(CommandContext context) =>
        new(Count - 1, CreatedCount, context.LogPosition, context.ClusterTimeMs);

    public void WriteTo(ByteWriter writer, string path)
    {
        TreeKey.WriteRecordHeader(writer, RecordKind, path);
        writer.WriteVarUInt64((ulong)Count);
        writer.WriteVarInt64(CreatedCount);
        writer.WriteVarUInt64(ChangedPosition);
        writer.WriteVarInt64(ChangedAtMs);
    }
}
