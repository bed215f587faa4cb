using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The kinds of records in the snapshot section of the <see cref="HistoryModule"/>, in their order.</summary>
internal enum HistoryRecordKind : byte
{
    LastScope = 1,
    Scope = 2,
    UsageBucket = 3,
}

internal readonly record struct LastScopeRow(ulong Id) : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)HistoryRecordKind.LastScope);
        writer.WriteVarUInt64(Id);
    }
}

/// <summary>
/// The record of one scope, which holds the history of one resource. It counts against no quota itself. It exists only
/// while the scope has buckets, and the memory that is charged for those also covers this record.
/// </summary>
/// <param name="Watermark">The lowest stamp that is retained.</param>
internal readonly record struct ScopeRow(ulong Id, string Name, long Watermark) : IStateRecord
{
    public Charge Charge => Charge.None;

    public static ScopeRow Read(ref ByteReader reader) =>
        new(reader.ReadVarUInt64(), reader.ReadString(), reader.ReadVarInt64());

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)HistoryRecordKind.Scope);
        writer.WriteVarUInt64(Id);
        writer.WriteString(Name);
        writer.WriteVarInt64(Watermark);
    }
}

/// <param name="Stamp">
/// The highest stamp that an item of the bucket can have. For expiring keys, it is the end of the bucket's time span.
/// Other items have exactly this stamp.
/// </param>
internal readonly record struct BucketId(ulong Scope, long Stamp, ulong OwnerUserId) : IComparable<BucketId>
{
    public int CompareTo(BucketId other) =>
        (Scope, Stamp, OwnerUserId).CompareTo((other.Scope, other.Stamp, other.OwnerUserId));
}

/// <summary>The totals of items that are deleted together, so that deleting them does not need to read them.</summary>
internal readonly record struct UsageBucket(BucketId Id, HistoryCounts Counts, long ValueBytes, ulong HashSum)
    : IStateRecord
{
    private const int BytesPerBucket = 512;

    /// <summary>What a store keeps in memory for each key, in its filters and indexes.</summary>
    public const int IndexBytesPerKey = 2;

    /// <summary>The logical size of an item without its value.</summary>
    private const int DiskBytesPerItem = 24;

    /// <summary>Bounds the totals in a snapshot, so that their sums cannot overflow.</summary>
    private const long MaxTotal = 1L << 50;

    public bool IsExpiring => Counts.ExpiringKeys > 0;

    public Charge Charge => new(Resource, Id.OwnerUserId, GetUsage(Counts, ValueBytes));

    private QuotaResource Resource =>
        Counts switch
        {
            { ExpiringKeys: > 0 } => QuotaResource.Keys,
            { Messages: > 0, Records: > 0 } => QuotaResource.Audit, // No other topic has an index.
            { Messages: > 0 } => QuotaResource.Messages,
            _ => QuotaResource.Registers,
        };

    /// <summary>
    /// Returns the usage of a new bucket with these items. Adding the items to an existing bucket costs less, so the
    /// result is a safe upper bound for a quota check.
    /// </summary>
    public static QuotaUsage GetUsage(HistoryCounts counts, long valueBytes)
    {
        var keyCount = counts.PermanentKeys + counts.ExpiringKeys;
        return new QuotaUsage(
            RecordCount: counts.Records + counts.ExpiringKeys,
            MemoryBytes: BytesPerBucket + (keyCount * IndexBytesPerKey),
            DiskBytes: valueBytes + ((counts.Records + counts.Messages + keyCount) * DiskBytesPerItem)
        );
    }

    public static UsageBucket Read(ref ByteReader reader) =>
        new(
            new BucketId(reader.ReadVarUInt64(), reader.ReadVarInt64(), reader.ReadVarUInt64()),
            new HistoryCounts(
                reader.ReadBoundedVarInt64(MaxTotal),
                reader.ReadBoundedVarInt64(MaxTotal),
                reader.ReadBoundedVarInt64(MaxTotal),
                reader.ReadBoundedVarInt64(MaxTotal)
            ),
            reader.ReadBoundedVarInt64(MaxTotal),
            reader.ReadUInt64()
        );

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)HistoryRecordKind.UsageBucket);
        writer.WriteVarUInt64(Id.Scope);
        writer.WriteVarInt64(Id.Stamp);
        writer.WriteVarUInt64(Id.OwnerUserId);
        writer.WriteVarUInt64((ulong)Counts.Records);
        writer.WriteVarUInt64((ulong)Counts.PermanentKeys);
        writer.WriteVarUInt64((ulong)Counts.ExpiringKeys);
        writer.WriteVarUInt64((ulong)Counts.Messages);
        writer.WriteVarUInt64((ulong)ValueBytes);
        writer.WriteUInt64(HashSum);
    }
}
