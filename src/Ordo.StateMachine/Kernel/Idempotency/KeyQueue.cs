using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Idempotency records in insertion order, which is also their expiry order, with an index for lookups.
/// </summary>
/// <remarks>The records are packed into blocks, so the garbage collector sees no object per key.</remarks>
internal sealed class KeyQueue
{
    /// <summary>Blocks start small, because most resources have few keys.</summary>
    private const int MinBlockBytes = 64;

    private readonly ulong _hashSeed;
    private readonly Dictionary<ulong, int> _countsByOwner = [];

    public KeyQueue(string name, ulong hashSeed)
    {
        Name = name;
        _hashSeed = hashSeed;
        Index = new KeyIndex(Records);
    }

    /// <summary>A unique name, which orders queues whose oldest keys expire at the same time.</summary>
    public string Name { get; }

    public RecordLog Records { get; } = new(MinBlockBytes);

    public KeyIndex Index { get; }

    /// <summary>The number of records, including expired ones that have not been removed yet.</summary>
    public int Count => Records.Count;

    /// <summary>The sum of the records' hashes. It lets a queue be removed without reading its records.</summary>
    public ulong RecordHashSum { get; private set; }

    /// <summary>How many records each user owns. It lets a queue be removed without reading its records.</summary>
    public IReadOnlyDictionary<ulong, int> CountsByOwner => _countsByOwner;

    /// <summary>The record that expires first. The queue must not be empty.</summary>
    public IdempotencyRecord Oldest => IdempotencyRecord.Read(Records[Records.FirstOffset].Span);

    /// <summary>The expiry time of the newest record, or 0 if the queue is empty.</summary>
    public long LatestExpiresAtMs
    {
        get => Count > 0 ? field : 0;
        private set;
    }

    /// <summary>
    /// Returns the newest record with this key, even if it has expired. Returns null for an unknown key.
    /// </summary>
    public IdempotencyRecord? Find(KeyDigest key) =>
        Index.FindNewest(key) is > 0 and var offset ? IdempotencyRecord.Read(Records[offset].Span) : null;

    /// <summary>Adds a record and returns its hash. It must not expire before any existing record.</summary>
    public ulong Add(in IdempotencyRecord record, ByteWriter scratch)
    {
        scratch.Clear();
        record.WriteTo(scratch);
        Index.Add(record.Key, Records.NextOffset);
        Records.Add(scratch.WrittenSpan);
        LatestExpiresAtMs = record.ExpiresAtMs;
        UpdateOwnerCount(record.OwnerUserId, +1);

        var hash = IncrementalStateHash.ComputeRecordHash(scratch.WrittenSpan, _hashSeed);
        RecordHashSum += hash;
        return hash;
    }

    /// <summary>Removes the record that expires first, and returns its hash.</summary>
    public ulong RemoveOldest()
    {
        var bytes = Records[Records.FirstOffset].Span;
        var record = IdempotencyRecord.Read(bytes);
        Index.Remove(record.Key, Records.FirstOffset);
        Records.RemoveFirst();
        UpdateOwnerCount(record.OwnerUserId, -1);

        var hash = IncrementalStateHash.ComputeRecordHash(bytes, _hashSeed);
        RecordHashSum -= hash;
        return hash;
    }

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
