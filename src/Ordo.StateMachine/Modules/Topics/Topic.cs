using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One topic in memory, with all that belongs to it. Only <see cref="TopicTable"/> changes it.</summary>
internal sealed class Topic(TopicRow row)
{
    /// <summary>The row; <see cref="IncrementalStateHash.ReplaceRecordAndUpdateHash"/> changes it in place.</summary>
    public TopicRow Row = row;

    public RecordLog Messages { get; } = new();

    /// <summary>Its consumers, by name.</summary>
    public SortedDictionary<string, ConsumerState> Consumers { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The bytes of its messages and checkpoints, by owner. Removing the topic refunds them without reading each one.
    /// </summary>
    public Dictionary<ulong, long> SizeBytesByOwnerUserId { get; } = [];

    /// <summary>The offsets that replicas leave out.</summary>
    public SortedSet<long> SkippedOffsets { get; } = [];

    /// <summary>The last two checkpoints at most, the older one first.</summary>
    public List<Checkpoint> Checkpoints { get; } = [];

    /// <summary>A checkpoint whose parts are coming.</summary>
    public Checkpoint? UploadingCheckpoint { get; set; }

    public IdempotencyKeyTable? IdempotencyKeys { get; private set; }

    /// <summary>When the first message goes by its age; null when none does.</summary>
    public ExpiryQueueEntry? NextMessageExpiry { get; set; }

    /// <summary>What the hashes of its records begin with, so that a record counts for this topic only.</summary>
    public ulong HashSeed { get; } = IdempotencyKeyTable.ComputeHashSeed(GetIdempotencyScopeName(row.Name));

    /// <summary>
    /// The sum of the hashes of all that belongs to it, but for its row and its keys: what goes when it is removed.
    /// </summary>
    public ulong RecordHashSum { get; set; }

    /// <summary>The offset given last; 0 when none was.</summary>
    public long LastOffset => Messages.NextOffset - 1;

    /// <summary>What it takes of the room of all topics, in bytes.</summary>
    public long SizeBytes =>
        Messages.SizeBytes
        + Checkpoints.Sum(static checkpoint => checkpoint.SizeBytes)
        + (UploadingCheckpoint?.SizeBytes ?? 0);

    /// <summary>Messages behind this one stay, whatever the limits say (INVARIANTS 20).</summary>
    public long MaxTrimmableOffset =>
        Checkpoints.Count > 0 ? Checkpoints[0].LastCoveredOffset
        : Row.Retention.RequireCheckpoint ? 0
        : long.MaxValue;

    public IdempotencyKeyTable GetOrCreateIdempotencyKeys() =>
        IdempotencyKeys ??= new IdempotencyKeyTable(GetIdempotencyScopeName(Row.Name));

    /// <summary>The owner of its keys: no sequence has such a name.</summary>
    private static string GetIdempotencyScopeName(string name) => "/" + name;
}

/// <summary>The stored cursor of a consumer.</summary>
/// <param name="NextOffset">The offset that the consumer reads next.</param>
/// <param name="OwnerUserId">The user whose quota the consumer counts against, or 0.</param>
internal readonly record struct ConsumerState(long NextOffset, ulong OwnerUserId);

/// <summary>
/// A state of a user's, which stands for all messages up to <see cref="LastCoveredOffset"/>; 0 while its parts are coming.
/// </summary>
internal sealed record Checkpoint(ulong UploadId, long LastCoveredOffset)
{
    /// <summary>What stands before the data of a part: kind, upload, number and owner.</summary>
    public const int PartHeaderBytes = OwnerUserIdByteOffset + sizeof(ulong);

    private const int OwnerUserIdByteOffset = 1 + sizeof(ulong) + sizeof(uint);

    /// <summary>Its parts in their order, as records.</summary>
    public List<byte[]> PartRecords { get; init; } = [];

    public long SizeBytes { get; private set; }

    /// <summary>The sum of the hashes of its parts.</summary>
    public ulong PartHashSum { get; private set; }

    public IEnumerable<ReadOnlyMemory<byte>> PartPayloads =>
        PartRecords.Select(static record => (ReadOnlyMemory<byte>)record.AsMemory(PartHeaderBytes));

    /// <summary>Adds a part, and gives its hash.</summary>
    public ulong AddPart(byte[] record, ulong seed)
    {
        var hash = IncrementalStateHash.ComputeRecordHash(record, seed);
        PartRecords.Add(record);
        SizeBytes += record.Length;
        PartHashSum += hash;
        return hash;
    }

    /// <summary>Returns the user whose quota a part counts against, or 0.</summary>
    public static ulong ReadOwnerUserId(byte[] record) =>
        BinaryPrimitives.ReadUInt64LittleEndian(record.AsSpan(OwnerUserIdByteOffset));

    public static byte[] CreatePartRecord(
        ByteWriter scratch,
        ulong uploadId,
        int partIndex,
        ulong owner,
        ReadOnlySpan<byte> data
    )
    {
        scratch.Clear();
        scratch.WriteByte((byte)TopicRecordKind.CheckpointPart);
        scratch.WriteUInt64(uploadId);
        scratch.WriteUInt32((uint)partIndex);
        scratch.WriteUInt64(owner);
        scratch.WriteBytes(data);
        return scratch.ToArray();
    }
}

/// <summary>
/// The snapshot record of a topic. Its ID comes from <see cref="TopicIds"/>.
/// </summary>
/// <param name="FirstRetainedOffset">
/// The first message that is kept, or the next one that comes: a publication alone does not change it.
/// </param>
internal readonly record struct TopicRow(
    string Name,
    ulong Id,
    long FirstRetainedOffset,
    TopicRetention Retention,
    ulong OwnerUserId
) : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)TopicRecordKind.Topic);
        writer.WriteByte((byte)Name.Length);
        Encoding.ASCII.GetBytes(Name, writer.AppendSpan(Name.Length));
        writer.WriteUInt64(Id);
        writer.WriteUInt64((ulong)FirstRetainedOffset);
        writer.WriteUInt64((ulong)Retention.MaxMessages);
        writer.WriteUInt64((ulong)Retention.MaxBytes);
        writer.WriteUInt64((ulong)Retention.MaxAgeMs);
        writer.WriteBool(Retention.RequireCheckpoint);
        writer.WriteVarUInt64(OwnerUserId);
    }

    public static TopicRow Read(ref ByteReader reader)
    {
        var name = reader.ReadBytes(reader.ReadByte());
        var row = new TopicRow(
            Encoding.ASCII.GetString(name),
            reader.ReadUInt64(),
            (long)reader.ReadUInt64(),
            new TopicRetention(
                (long)reader.ReadUInt64(),
                (long)reader.ReadUInt64(),
                (long)reader.ReadUInt64(),
                reader.ReadBool()
            ),
            reader.ReadVarUInt64()
        );
        if (
            !ResourceNameRules.IsValid(name)
            || row.Id is 0 or > TopicIds.Max
            || row.FirstRetainedOffset < 1
            || row.Retention.Validate() is not null
        )
        {
            reader.MarkFailed();
        }

        return row;
    }
}
