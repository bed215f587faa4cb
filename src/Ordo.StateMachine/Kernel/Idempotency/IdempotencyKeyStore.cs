using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>The idempotency keys of all modules. A key is removed when it expires, and never to free space.</summary>
internal sealed class IdempotencyKeyStore(IncrementalStateHash contentHash, StateLimits limits, QuotaTable quotas)
{
    /// <summary>
    /// Each sequence or topic has its own table of keys. This queue holds the non-empty tables. The table with the next
    /// key to expire comes first.
    /// </summary>
    private readonly PriorityQueue<IdempotencyKeyTable, ExpiryQueueEntry> _tablesByExpiry = new();

    public int TotalKeyCount { get; private set; }

    /// <summary>Whether the store holds the maximum number of keys. A snapshot with more keys is invalid.</summary>
    public bool IsFull => TotalKeyCount >= limits.MaxIdempotencyKeys;

    /// <summary>
    /// Returns a rejection if storing the key would exceed the quota. Returns null if the key fits or is empty.
    /// </summary>
    public CommandResult? CheckQuota(ReadOnlySpan<byte> key, CommandContext context) =>
        key.IsEmpty
            ? null
            : quotas.CheckQuota(QuotaResource.Keys, context.User, MemoryFootprint.ForIdempotencyKey(key.Length));

    /// <summary>Adds a record to a table. The caller must have checked the quota.</summary>
    public void Add(IdempotencyKeyTable table, IdempotencyRecord record)
    {
        contentHash.Add(table.Add(record));
        TotalKeyCount++;
        quotas.AddUsage(QuotaResource.Keys, record.OwnerUserId, MemoryFootprint.ForIdempotencyKey(record.Key.Length));
        if (table.Count == 1)
        {
            ScheduleExpiry(table);
        }
    }

    /// <summary>
    /// Removes a limited number of expired keys. The choice depends only on expiry times, resource names and insertion
    /// order, so every member removes the same keys.
    /// </summary>
    public void RemoveExpired(long timeMs)
    {
        var remaining = limits.MaxIdempotencyKeysExpiredPerCommand;
        while (remaining > 0 && _tablesByExpiry.TryPeek(out var table, out var expiry) && expiry.ExpiresAtMs <= timeMs)
        {
            do
            {
                RefundQuota(table.OldestRecord);
                contentHash.Remove(table.RemoveOldest());
                TotalKeyCount--;
                remaining--;
            } while (remaining > 0 && table.Count > 0 && table.EarliestExpiresAtMs <= timeMs);

            _tablesByExpiry.Dequeue();
            if (table.Count > 0)
            {
                ScheduleExpiry(table);
            }
        }
    }

    /// <summary>
    /// Removes all idempotency keys of one sequence or topic. Call this method when you remove the sequence or topic.
    /// </summary>
    public void RemoveTable(IdempotencyKeyTable table)
    {
        if (table.Count > 0)
        {
            contentHash.Remove(table.RecordHashSum);
            TotalKeyCount -= table.Count;
            _tablesByExpiry.Remove(table, out _, out _);
            foreach (var record in table.CaptureSnapshot().EnumerateRecords())
            {
                RefundQuota(record);
            }
        }
    }

    private void RefundQuota(IdempotencyRecord record) =>
        quotas.SubtractUsage(
            QuotaResource.Keys,
            record.OwnerUserId,
            MemoryFootprint.ForIdempotencyKey(record.Key.Length)
        );

    private void ScheduleExpiry(IdempotencyKeyTable table) =>
        _tablesByExpiry.Enqueue(table, new ExpiryQueueEntry(table.EarliestExpiresAtMs, table.ScopeName));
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
