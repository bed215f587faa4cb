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
    /// <summary>The row; <see cref="ContentHash.Replace"/> changes it in place.</summary>
    public TopicRow Row = row;

    public RecordLog Messages { get; } = new();

    /// <summary>Its consumers, by name.</summary>
    public SortedDictionary<string, Consumer> Readers { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The bytes of its messages and checkpoints, by owner. Removing the topic refunds them without reading each one.
    /// </summary>
    public Dictionary<ulong, long> BytesByOwner { get; } = [];

    /// <summary>The offsets that replicas leave out.</summary>
    public SortedSet<long> Skipped { get; } = [];

    /// <summary>The last two checkpoints at most, the older one first.</summary>
    public List<Checkpoint> Checkpoints { get; } = [];

    /// <summary>A checkpoint whose parts are coming.</summary>
    public Checkpoint? Upload { get; set; }

    public KeyTable? Keys { get; private set; }

    /// <summary>When the first message goes by its age; null when none does.</summary>
    public Due? Due { get; set; }

    /// <summary>What the hashes of its records begin with, so that a record counts for this topic only.</summary>
    public ulong Seed { get; } = KeyTable.SeedOf(KeysOf(row.Name));

    /// <summary>
    /// The sum of the hashes of all that belongs to it, but for its row and its keys: what goes when it is removed.
    /// </summary>
    public ulong Content { get; set; }

    /// <summary>The offset given last; 0 when none was.</summary>
    public long Last => Messages.Next - 1;

    /// <summary>What it takes of the room of all topics, in bytes.</summary>
    public long Bytes => Messages.Bytes + Checkpoints.Sum(static each => each.Bytes) + (Upload?.Bytes ?? 0);

    /// <summary>Messages behind this one stay, whatever the limits say (PROMISES 20).</summary>
    public long MayGoUpTo =>
        Checkpoints.Count > 0 ? Checkpoints[0].Offset
        : Row.Limits.OnlyCovered ? 0
        : long.MaxValue;

    public KeyTable KeysForWriting() => Keys ??= new KeyTable(KeysOf(Row.Name));

    /// <summary>The owner of its keys: no sequence has such a name.</summary>
    private static string KeysOf(string name) => "/" + name;
}

/// <summary>The stored cursor of a consumer.</summary>
/// <param name="Next">The offset that the consumer reads next.</param>
/// <param name="Owner">The user whose quota the consumer counts against, or 0.</param>
internal readonly record struct Consumer(long Next, ulong Owner);

/// <summary>
/// A state of a user's, which stands for all messages up to <see cref="Offset"/>; 0 while its parts are coming.
/// </summary>
internal sealed record Checkpoint(ulong Upload, long Offset)
{
    /// <summary>What stands before the data of a part: kind, upload, number and owner.</summary>
    public const int HeadBytes = OwnerAt + sizeof(ulong);

    private const int OwnerAt = 1 + sizeof(ulong) + sizeof(uint);

    /// <summary>Its parts in their order, as records.</summary>
    public List<byte[]> Records { get; init; } = [];

    public long Bytes { get; private set; }

    /// <summary>The sum of the hashes of its parts.</summary>
    public ulong Content { get; private set; }

    public IEnumerable<ReadOnlyMemory<byte>> Parts =>
        Records.Select(static record => (ReadOnlyMemory<byte>)record.AsMemory(HeadBytes));

    /// <summary>Adds a part, and gives its hash.</summary>
    public ulong Add(byte[] record, ulong seed)
    {
        var hash = ContentHash.Of(record, seed);
        Records.Add(record);
        Bytes += record.Length;
        Content += hash;
        return hash;
    }

    /// <summary>Returns the user whose quota a part counts against, or 0.</summary>
    public static ulong OwnerOf(byte[] record) => BinaryPrimitives.ReadUInt64LittleEndian(record.AsSpan(OwnerAt));

    public static byte[] RecordOf(ByteWriter scratch, ulong upload, int part, ulong owner, ReadOnlySpan<byte> data)
    {
        scratch.Clear();
        scratch.Byte((byte)RecordKind.CheckpointPart);
        scratch.UInt64(upload);
        scratch.UInt32((uint)part);
        scratch.UInt64(owner);
        scratch.Raw(data);
        return scratch.ToArray();
    }
}

/// <summary>
/// The snapshot record of a topic. Its ID comes from <see cref="TopicIds"/>.
/// </summary>
/// <param name="First">
/// The first message that is kept, or the next one that comes: a publication alone does not change it.
/// </param>
internal readonly record struct TopicRow(string Name, ulong Id, long First, TopicLimits Limits, ulong Owner) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Topic);
        writer.Byte((byte)Name.Length);
        Encoding.ASCII.GetBytes(Name, writer.Take(Name.Length));
        writer.UInt64(Id);
        writer.UInt64((ulong)First);
        writer.UInt64((ulong)Limits.MaxMessages);
        writer.UInt64((ulong)Limits.MaxBytes);
        writer.UInt64((ulong)Limits.MaxAgeMs);
        writer.Bool(Limits.OnlyCovered);
        writer.Var(Owner);
    }

    public static TopicRow Read(ref ByteReader reader)
    {
        var name = reader.Raw(reader.Byte());
        var row = new TopicRow(
            Encoding.ASCII.GetString(name),
            reader.UInt64(),
            (long)reader.UInt64(),
            new TopicLimits((long)reader.UInt64(), (long)reader.UInt64(), (long)reader.UInt64(), reader.Bool()),
            reader.Var()
        );
        if (
            !SequenceName.IsValid(name)
            || row.Id is 0 or > TopicIds.Max
            || row.First < 1
            || row.Limits.Check() is not null
        )
        {
            reader.Fail();
        }

        return row;
    }
}
