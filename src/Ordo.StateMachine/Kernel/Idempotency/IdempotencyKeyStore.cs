using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The idempotency keys of all modules. A key is removed after it expires, and never to free space.</summary>
/// <remarks>The key of a document number is part of its register entry, and moves here when that is archived.</remarks>
internal sealed class IdempotencyKeyStore(RecordTracker tracker, StateLimits limits, QuotaTable quotas)
{
    /// <summary>The queues of all resources. The one whose oldest key expires next comes first.</summary>
    private readonly PriorityQueue<KeyQueue, (ExpiryQueueEntry Expiry, byte QueueId)> _queuesByExpiry = new();

    private readonly ByteWriter _scratch = new();

    public int TotalKeyCount =>
        (int)quotas.GetUsage(QuotaResource.Keys).Plus(quotas.GetUsage(QuotaResource.ArchivedKeys)).RecordCount;

    /// <summary>
    /// Returns a rejection if storing the key would exceed the quota. Returns null if the key fits or is empty.
    /// </summary>
    public CommandResult? CheckQuota(ReadOnlySpan<byte> key, CommandContext context) =>
        key.IsEmpty ? null : quotas.CheckQuota(QuotaResource.Keys, context.User, MemoryFootprint.ForIdempotencyKeys(1));

    /// <summary>Adds a record. The table must not have an unexpired record with the same key.</summary>
    public void Add(IdempotencyKeyTable table, in IdempotencyRecord record)
    {
        var queue = table.GetOrCreateQueue(tracker, record.QueueId);
        queue.Add(record, _scratch);
        if (queue.Count == 1)
        {
            ChargeQueue(queue, count: 1);
            ScheduleExpiry(queue);
        }
    }

    /// <summary>Adds a record from a snapshot. Returns false if it is out of order or exceeds the limit.</summary>
    public bool TryLoad(IdempotencyKeyTable table, in IdempotencyRecord record)
    {
        // Archiving never fails, so the limit does not apply to the keys of archived entries.
        var exceedsLimit =
            !IdempotencyRecord.IsArchivedQueue(record.QueueId)
            && quotas.GetUsage(QuotaResource.Keys).RecordCount >= limits.MaxIdempotencyKeys;
        if (exceedsLimit || (table.Queues is [.., var last] && last.Id > record.QueueId))
        {
            return false;
        }

        if (table.GetOrCreateQueue(tracker, record.QueueId) is { Count: 0 } queue)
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
        while (
            remaining > 0 && _queuesByExpiry.TryPeek(out var queue, out var next) && next.Expiry.ExpiresAtMs <= timeMs
        )
        {
            do
            {
                queue.RemoveOldest();
                remaining--;
            } while (remaining > 0 && queue.Count > 0 && queue.Oldest.ExpiresAtMs <= timeMs);

            _queuesByExpiry.Dequeue();
            if (queue.Count > 0)
            {
                ScheduleExpiry(queue);
            }
            else
            {
                ChargeQueue(queue, count: -1);
                queue.Table.Queues.Remove(queue);
            }
        }
    }

    /// <summary>Removes all idempotency keys of a sequence or topic that is being removed.</summary>
    public void RemoveTable(IdempotencyKeyTable table)
    {
        foreach (var queue in table.Queues)
        {
            tracker.Work.CountScan(_queuesByExpiry.Count);
            queue.Delete();
            _queuesByExpiry.Remove(queue, out _, out _);
            ChargeQueue(queue, count: -1);
        }
    }

    /// <remarks>
    /// A register has paid for its queues in advance, so that archiving never needs additional memory.
    /// </remarks>
    private void ChargeQueue(KeyQueue queue, int count)
    {
        if (!IdempotencyRecord.IsArchivedQueue(queue.Id))
        {
            tracker.AddCharge(new(QuotaResource.Keys, queue.Table.OwnerUserId, MemoryFootprint.ForKeyQueues(count)));
        }
    }

    private void ScheduleExpiry(KeyQueue queue) =>
        _queuesByExpiry.Enqueue(
            queue,
            (new ExpiryQueueEntry(queue.Oldest.ExpiresAtMs, queue.Table.ScopeName), queue.Id)
        );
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
