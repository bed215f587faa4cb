using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>
/// The keys of all sequences and topics together (PROMISES 14). A key goes when its time has come, never to make room.
/// </summary>
internal sealed class KeyStore(ContentHash content, StateLimits limits, QuotaTable quotas)
{
    /// <summary>Every table that is not empty, by its first expiry.</summary>
    private readonly PriorityQueue<KeyTable, Due> _due = new();

    public int Count { get; private set; }

    /// <summary>Whether the table has the maximum number of keys that a snapshot may contain.</summary>
    public bool IsFull => Count >= limits.MaxKeys;

    /// <summary>
    /// Returns the result that rejects a command, or null if it has no key or its key fits the quota.
    /// </summary>
    public CommandResult? CheckQuota(ReadOnlySpan<byte> key, Moment now) =>
        key.IsEmpty ? null : quotas.Check(Resource.Keys, now.User, Footprint.Key(key.Length));

    /// <summary>Adds a record to the table of its owner. There must be room.</summary>
    public void Add(KeyTable table, KeyRecord record)
    {
        content.Add(table.Add(record));
        Count++;
        quotas.Charge(Resource.Keys, record.Owner, Footprint.Key(record.Key.Length));
        if (table.Count == 1)
        {
            Schedule(table);
        }
    }

    /// <summary>
    /// Removes some expired keys. Expiry, name and age alone decide which, so that every member removes the same.
    /// </summary>
    public void Sweep(long timeMs)
    {
        var left = limits.KeysSweptPerCommand;
        while (left > 0 && _due.TryPeek(out var table, out var due) && due.TimeMs <= timeMs)
        {
            do
            {
                Refund(table.First);
                content.Remove(table.RemoveFirst());
                Count--;
                left--;
            } while (left > 0 && table.Count > 0 && table.NextExpiryMs <= timeMs);

            _due.Dequeue();
            if (table.Count > 0)
            {
                Schedule(table);
            }
        }
    }

    /// <summary>Forgets all keys of an owner that is removed.</summary>
    public void Drop(KeyTable table)
    {
        if (table.Count > 0)
        {
            content.Remove(table.Content);
            Count -= table.Count;
            _due.Remove(table, out _, out _);
            foreach (var record in table.Capture().Records())
            {
                Refund(record);
            }
        }
    }

    private void Refund(KeyRecord record) =>
        quotas.Refund(Resource.Keys, record.Owner, Footprint.Key(record.Key.Length));

    private void Schedule(KeyTable table) => _due.Enqueue(table, new Due(table.NextExpiryMs, table.Owner));
}

/// <summary>
/// When something of a name goes. Time and name alone decide about the order, so that it is the same on every member.
/// </summary>
internal readonly record struct Due(long TimeMs, string Name) : IComparable<Due>
{
    public int CompareTo(Due other)
    {
        var byTime = TimeMs.CompareTo(other.TimeMs);
        return byTime != 0 ? byTime : string.CompareOrdinal(Name, other.Name);
    }
}
