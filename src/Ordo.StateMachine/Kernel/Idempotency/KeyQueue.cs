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
internal sealed class KeyQueue(RecordTracker scope, IdempotencyKeyTable table, byte id)
{
    public IdempotencyKeyTable Table => table;

    public byte Id => id;

    public RecordLog Records { get; } = new(scope, static record => IdempotencyRecord.Read(record).Charge);

    /// <summary>Maps each key to the low bits of its offset in <see cref="Records"/>.</summary>
    public KeyIndex<uint> Index { get; } = new();

    /// <summary>The number of records, including expired ones that have not been removed yet.</summary>
    public int Count => Records.Count;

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

    public void Add(in IdempotencyRecord record, ByteWriter scratch)
    {
        scratch.Clear();
        record.WriteTo(scratch);
        Index.Add(ComputeHash(record.Key), (uint)Records.NextOffset);
        Records.Add(scratch.WrittenSpan, record.Charge);
    }

    public void RemoveOldest()
    {
        Index.Remove(ComputeHash(Oldest.Key), (uint)Records.FirstOffset);
        Records.RemoveFirst();
    }

    public void Delete() => scope.DeleteScope();

    private static KeyHash ComputeHash(KeyDigest key) =>
        KeyHash.Of(MemoryMarshal.AsBytes((ReadOnlySpan<UInt128>)[key.Value]));
}
