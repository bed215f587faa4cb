using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Idempotency records in insertion order, with an index for lookups.</summary>
/// <remarks>
/// The records are packed into blocks, so the garbage collector sees no object per key. Only the oldest record can be
/// removed. A later record that expires earlier stays in memory until then, but lookups no longer find it.
/// </remarks>
internal sealed class KeyQueue(IdempotencyKeyTable table, byte id)
{
    private readonly ulong _hashSeed = IdempotencyKeyTable.ComputeHashSeed(table.ScopeName);
    private readonly Dictionary<ulong, int> _countsByOwner = [];

    public IdempotencyKeyTable Table => table;

    public byte Id => id;

    public RecordLog Records { get; } = new();

    /// <summary>Maps each key to the low bits of its offset in <see cref="Records"/>.</summary>
    public KeyIndex<uint> Index { get; } = new();

    /// <summary>The number of records, including expired ones that have not been removed yet.</summary>
    public int Count => Records.Count;

    /// <summary>The sum of the records' hashes. It lets a queue be removed without reading its records.</summary>
    public ulong RecordHashSum { get; private set; }

    /// <summary>How many records each user owns. It lets a queue be removed without reading its records.</summary>
    public IReadOnlyDictionary<ulong, int> CountsByOwner => _countsByOwner;

    /// <summary>The oldest record. The queue must not be empty.</summary>
    public IdempotencyRecord Oldest => IdempotencyRecord.Read(Records[Records.FirstOffset].Span);

    public IEnumerable<IdempotencyRecord> All =>
        Enumerable.Range(0, Count).Select(index => IdempotencyRecord.Read(Records[Records.FirstOffset + index].Span));

    /// <summary>Returns the record of a key, or null if the key is unknown or has expired.</summary>
    public IdempotencyRecord? Find(KeyDigest key, long timeMs)
    {
        foreach (var offsetBits in Index.FindCandidates(ComputeHash(key)))
        {
            var record = IdempotencyRecord.Read(Records[Records.ExpandOffset(offsetBits)].Span);
            if (record.Key == key && record.ExpiresAtMs > timeMs)
            {
                return record;
            }
        }

        return null;
    }

    /// <summary>Adds a record and returns its hash.</summary>
    public ulong Add(in IdempotencyRecord record, ByteWriter scratch)
    {
        scratch.Clear();
        record.WriteTo(scratch);
        Index.Add(ComputeHash(record.Key), (uint)Records.NextOffset);
        Records.Add(scratch.WrittenSpan);
        UpdateOwnerCount(record.OwnerUserId, +1);

        var hash = IncrementalStateHash.ComputeRecordHash(scratch.WrittenSpan, _hashSeed);
        RecordHashSum += hash;
        return hash;
    }

    /// <summary>Removes the oldest record, and returns its hash.</summary>
    public ulong RemoveOldest()
    {
        var bytes = Records[Records.FirstOffset].Span;
        var record = IdempotencyRecord.Read(bytes);
        Index.Remove(ComputeHash(record.Key), (uint)Records.FirstOffset);
        Records.RemoveFirst();
        UpdateOwnerCount(record.OwnerUserId, -1);

        var hash = IncrementalStateHash.ComputeRecordHash(bytes, _hashSeed);
        RecordHashSum -= hash;
        return hash;
    }

    private static KeyHash ComputeHash(KeyDigest key) =>
        KeyHash.Of(MemoryMarshal.AsBytes((ReadOnlySpan<UInt128>)[key.Value]));

    private void UpdateOwnerCount(ulong owner, int change)
    {
        var count = _countsByOwner.GetValueOrDefault(owner) + change;
        if (count == 0)
        {
            _countsByOwner.Remove(owner);
        }
        else
        {
            _countsByOwner[owner] = count;
        }
    }
}
