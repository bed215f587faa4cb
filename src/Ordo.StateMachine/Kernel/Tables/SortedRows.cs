using System;
using System.Collections.Immutable;

namespace Ordo.StateMachine;

/// <summary>A sorted table that a snapshot can capture in constant time. Rows compare by their keys.</summary>
internal sealed class SortedRows<TRow>(RecordTracker tracker)
    where TRow : struct, IStateRecord, IComparable<TRow>
{
    public ImmutableSortedSet<TRow> Rows { get; private set; } = [];

    /// <summary>Returns the row that has the same key as <paramref name="key"/>, or null.</summary>
    public TRow? Find(in TRow key) => Rows.TryGetValue(key, out var row) ? row : null;

    public void Set(in TRow row)
    {
        Remove(row);
        Rows = Rows.Add(row);
        tracker.Add(row);
    }

    /// <summary>Removes the row with the key of <paramref name="key"/>. Returns whether it existed.</summary>
    public bool Remove(in TRow key)
    {
        if (Find(key) is not { } row)
        {
            return false;
        }

        Rows = Rows.Remove(row);
        tracker.Remove(row);
        return true;
    }
}
