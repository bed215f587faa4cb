using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The idempotency keys of all modules. A key is removed when it expires, and never to free space.</summary>
internal sealed class IdempotencyKeyStore(IncrementalStateHash contentHash, StateLimits limits, QuotaTable quotas)
{
    /// <summary>The non-empty queues of all resources. The one with the next key to expire comes first.</summary>
    private readonly PriorityQueue<KeyQueue, ExpiryQueueEntry> _queuesByExpiry = new();

    private readonly ByteWriter _scratch = new();

    public int TotalKeyCount => (int)quotas.GetUsage(QuotaResource.Keys).RecordCount;

    /// <summary>
    /// Returns a rejection if storing the key would exceed the quota. Returns null if the key fits or is empty.
    /// </summary>
    public CommandResult? CheckQuota(ReadOnlySpan<byte> key, CommandContext context) =>
        key.IsEmpty ? null : quotas.CheckQuota(QuotaResource.Keys, context.User, MemoryFootprint.ForIdempotencyKeys(1));

    /// <summary>Adds a record, which hides any older one with the same key. The caller has checked the quota.</summary>
    public void Add(IdempotencyKeyTable table, in IdempotencyRecord record)
    {
        var queue = table.GetOrCreateQueue(record.Key);
        contentHash.Add(queue.Add(record, _scratch));
        quotas.AddUsage(QuotaResource.Keys, record.OwnerUserId, MemoryFootprint.ForIdempotencyKeys(1));
        if (queue.Count == 1)
        {
            ScheduleExpiry(queue);
        }
    }

    /// <summary>Adds a record from a snapshot. Returns false if it is out of order or exceeds the limit.</summary>
    public bool TryLoad(IdempotencyKeyTable table, in IdempotencyRecord record)
    {
        var queue = table.GetOrCreateQueue(record.Key);
        if (TotalKeyCount >= limits.MaxIdempotencyKeys || record.ExpiresAtMs < queue.LatestExpiresAtMs)
        {
            return false;
        }

        if (queue.Count == 0)
        {
            queue.Index.BeginBulkLoad();
        }

        Add(table, record);
        return true;
    }

    /// <summary>Builds the indexes of the loaded keys. The keys cannot be found before this call.</summary>
    public void FinishLoading()
    {
        foreach (var (queue, _) in _queuesByExpiry.UnorderedItems)
        {
            queue.Index.EndBulkLoad();
        }
    }

    /// <summary>
    /// Removes a limited number of expired keys. The choice depends only on expiry times, resource names and insertion
    /// order, so every member removes the same keys.
    /// </summary>
    public void RemoveExpired(long timeMs)
    {
        var remaining = limits.MaxIdempotencyKeysExpiredPerCommand;
        while (remaining > 0 && _queuesByExpiry.TryPeek(out var queue, out var expiry) && expiry.ExpiresAtMs <= timeMs)
        {
            do
            {
                RefundQuota(queue.Oldest.OwnerUserId, keyCount: 1);
                contentHash.Remove(queue.RemoveOldest());
                remaining--;
            } while (remaining > 0 && queue.Count > 0 && queue.Oldest.ExpiresAtMs <= timeMs);

            _queuesByExpiry.Dequeue();
            if (queue.Count > 0)
            {
                ScheduleExpiry(queue);
            }
        }
    }

    /// <summary>Removes all idempotency keys of a sequence or topic that is being removed.</summary>
    public void RemoveTable(IdempotencyKeyTable table)
    {
        contentHash.Work.CountScan(_queuesByExpiry.Count);
        foreach (var queue in table.NonEmptyQueues)
        {
            contentHash.Remove(queue.RecordHashSum);
            _queuesByExpiry.Remove(queue, out _, out _);
            foreach (var (owner, keyCount) in queue.CountsByOwner)
            {
                RefundQuota(owner, keyCount);
            }
        }
    }

    private void RefundQuota(ulong owner, int keyCount) =>
        quotas.SubtractUsage(QuotaResource.Keys, owner, MemoryFootprint.ForIdempotencyKeys(keyCount));

    private void ScheduleExpiry(KeyQueue queue) =>
        _queuesByExpiry.Enqueue(queue, new ExpiryQueueEntry(queue.Oldest.ExpiresAtMs, queue.Name));
}

/// <summary>
/// The time at which the oldest record of a resource expires. Entries are sorted by time and then by name, so the order
/// is the same on every member.
/// </summary>
internal readonly record struct ExpiryQueueEntry(long ExpiresAtMs, string ScopeName) : IComparable<ExpiryQueueEntry>
{
    public int CompareTo(ExpiryQueueEntry other)
    {
        var byTime = ExpiresAtMs.CompareTo(other.ExpiresAtMs);
        return byTime != 0 ? byTime : string.CompareOrdinal(ScopeName, other.ScopeName);
    }
}
