using System;
using System.Collections.Generic;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The idempotency keys of one sequence or topic, with a set for lookups and a queue for expiry. Only
/// <see cref="IdempotencyKeyStore"/> changes it.
/// </summary>
internal sealed class IdempotencyKeyTable
{
    private readonly HashSet<IdempotencyRecord> _byKey = new(IdempotencyKeyComparer.Instance);
    private readonly HashSet<IdempotencyRecord>.AlternateLookup<ReadOnlySpan<byte>> _byKeyBytes;
    private readonly KeyExpiryQueue _byExpiry = new();

    public IdempotencyKeyTable(string scopeName)
    {
        ScopeName = scopeName;
        HashSeed = ComputeHashSeed(scopeName);
        _byKeyBytes = _byKey.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    /// <summary>Identifies the resource that the keys belong to. It must be unique among all modules.</summary>
    public string ScopeName { get; }

    /// <summary>The seed of the record hashes. It makes equal keys of different resources hash differently.</summary>
    public ulong HashSeed { get; }

    /// <summary>
    /// The sum of the hashes of this table's records. When the resource is removed, this sum is subtracted from the
    /// state's content hash, so the records need not be hashed again.
    /// </summary>
    public ulong RecordHashSum { get; private set; }

    /// <summary>The number of records, including expired ones that have not been removed yet.</summary>
    public int Count => _byExpiry.Count;

    /// <summary>The record that expires first. The table must not be empty.</summary>
    public IdempotencyRecord OldestRecord => _byExpiry.Peek();

    /// <summary>The expiry time of the oldest record. The table must not be empty.</summary>
    public long EarliestExpiresAtMs => _byExpiry.Peek().ExpiresAtMs;

    /// <summary>The expiry time of the newest record. The table must not be empty.</summary>
    public long LatestExpiresAtMs => _byExpiry.Last.ExpiresAtMs;

    public static ulong ComputeHashSeed(string scopeName)
    {
        Span<byte> name = stackalloc byte[ResourceNameRules.MaxLength + 1];
        return Hash64.Compute(name[..Encoding.ASCII.GetBytes(scopeName, name)]);
    }

    /// <summary>Finds a key that has not expired.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, long timeMs, out IdempotencyRecord record) =>
        _byKeyBytes.TryGetValue(key, out record) && record.ExpiresAtMs > timeMs;

    /// <summary>
    /// Adds a record and returns its hash. The new record must not expire before any existing record.
    /// </summary>
    /// <remarks>
    /// If the table already has a record with the same key, lookups now return the new record. The old record stays in
    /// the expiry queue until <see cref="RemoveOldest"/> removes it.
    /// </remarks>
    public ulong Add(IdempotencyRecord record)
    {
        _byKey.Remove(record);
        _byKey.Add(record);
        _byExpiry.Enqueue(record);
        var hash = IncrementalStateHash.ComputeRecordHash(record.Bytes, HashSeed);
        RecordHashSum += hash;
        return hash;
    }

    /// <summary>Removes the record that expires first, and returns its hash.</summary>
    public ulong RemoveOldest()
    {
        var record = _byExpiry.Dequeue();
        if (_byKey.TryGetValue(record, out var current) && ReferenceEquals(current.Bytes, record.Bytes))
        {
            _byKey.Remove(record);
        }

        // Release unused capacity. Quotas count only the remaining keys, so they would not account for this memory.
        if (_byKey.Capacity > 16 && _byKey.Count < _byKey.Capacity / 4)
        {
            _byKey.TrimExcess();
        }

        var hash = IncrementalStateHash.ComputeRecordHash(record.Bytes, HashSeed);
        RecordHashSum -= hash;
        return hash;
    }

    public KeyExpiryQueue.KeyQueueSnapshot CaptureSnapshot() => _byExpiry.CaptureSnapshot();
}
