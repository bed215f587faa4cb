using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;

namespace Ordo.StateMachine;

/// <summary>A table of rows with unique keys.</summary>
/// <param name="order">The order of <see cref="Values"/>, or null for a hash table.</param>
internal sealed class RowTable<TKey, TRow>(RecordTracker tracker, IComparer<TKey>? order = null)
    where TKey : notnull
    where TRow : IStateRecord
{
    private readonly IDictionary<TKey, TRow> _rows = order is null
        ? new Dictionary<TKey, TRow>()
        : new SortedDictionary<TKey, TRow>(order);

    public int Count => _rows.Count;

    public IEnumerable<TRow> Values => _rows.Values;

    public bool ContainsKey(TKey key) => _rows.ContainsKey(key);

    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TRow row) => _rows.TryGetValue(key, out row);

    public TRow? GetValueOrDefault(TKey key) => TryGetValue(key, out var row) ? row : default;

    public void Set(TKey key, in TRow row)
    {
        if (_rows.TryGetValue(key, out var previous))
        {
            tracker.Replace(ref previous, row);
        }
        else
        {
            tracker.Add(row);
        }

        _rows[key] = row;
    }

    public void Remove(TKey key)
    {
        if (_rows.Remove(key, out var row))
        {
            tracker.Remove(row);
        }
    }
}
