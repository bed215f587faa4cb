using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>A hash table for the idempotency keys of a <see cref="MemoryHistory"/>. Keys are never removed.</summary>
/// <remarks>
/// Nearly every lookup is for a new key, which the table lacks. A <c>Dictionary</c> must read a bucket and its entries
/// to find that out, and with 250,000 keys, each of these reads misses the CPU's cache. This table uses open addressing
/// with linear probing in one small array. Each cell has some bits of its key's hash code, so that a lookup rarely
/// reads an entry that does not match.
/// </remarks>
internal sealed class KeyIndex<TValue>
    where TValue : struct
{
    private const int MinCells = 16;

    private readonly List<Entry> _entries = [];

    /// <summary>
    /// The length is a power of two, and at most half of the cells are used. The bits of a cell within
    /// <see cref="Mask"/> are the index of its entry plus 1, and the others come from the hash code. An empty cell is
    /// 0.
    /// </summary>
    private int[] _cells = new int[MinCells];

    /// <summary>Whether the keys fill enough of the table to justify keeping its memory for the next tail.</summary>
    public bool IsWorthReusing => _entries.Count >= _cells.Length / 8;

    private int Mask => _cells.Length - 1;

    public TValue? Find(in HistoryKey key) =>
        FindCell(key, Hash(key)) is not 0 and var cell ? _entries[(cell & Mask) - 1].Value : null;

    /// <inheritdoc cref="IHistoryReader.FindPresent"/>
    public ulong FindPresent(ReadOnlySpan<HistoryKey> keys)
    {
        Span<int> hashes = stackalloc int[keys.Length];
        for (var i = 0; i < keys.Length; i++)
        {
            hashes[i] = Hash(keys[i]);
        }

        // This loop has no branch that depends on a cell, so the CPU waits for its cache misses in parallel.
        Span<int> firstCells = stackalloc int[keys.Length];
        for (var i = 0; i < keys.Length; i++)
        {
            firstCells[i] = _cells[hashes[i] & Mask];
        }

        var present = 0UL;
        for (var i = 0; i < keys.Length; i++)
        {
            present |= firstCells[i] != 0 && FindCell(keys[i], hashes[i]) != 0 ? 1UL << i : 0;
        }

        return present;
    }

    public void Set(in HistoryKey key, TValue value)
    {
        if (_entries.Count == _cells.Length / 2)
        {
            _cells = new int[2 * _cells.Length];
            for (var index = 0; index < _entries.Count; index++)
            {
                GetOrAssignIndex(_entries[index].Key, index);
            }
        }

        var existing = GetOrAssignIndex(key, _entries.Count);
        if (existing < _entries.Count)
        {
            _entries[existing] = new Entry(key, value);
        }
        else
        {
            _entries.Add(new Entry(key, value));
        }
    }

    /// <summary>Removes all keys, and keeps the memory.</summary>
    public void Clear()
    {
        _entries.Clear();
        Array.Clear(_cells);
    }

    /// <remarks>It sorts a copy, because another thread may be looking up keys.</remarks>
    public Entry[] ToSortedArray()
    {
        var sorted = GC.AllocateUninitializedArray<Entry>(_entries.Count);
        _entries.CopyTo(sorted);
        Array.Sort(sorted);
        return sorted;
    }

    /// <remarks>The hash code has a random seed, so a client cannot choose keys that collide.</remarks>
#pragma warning disable RS0030 // It differs between members, but decides only which cell a key gets.
    private static int Hash(in HistoryKey key) => key.GetHashCode();
#pragma warning restore RS0030

    /// <summary>Returns the index of a key's entry. A new key gets <paramref name="newIndex"/>.</summary>
    private int GetOrAssignIndex(in HistoryKey key, int newIndex)
    {
        var hash = Hash(key);
        ref var cell = ref FindCell(key, hash);
        if (cell == 0)
        {
            cell = (hash & ~Mask) | (newIndex + 1);
        }

        return (cell & Mask) - 1;
    }

    /// <summary>Returns the cell of a key, or the empty cell in which the key belongs.</summary>
    private ref int FindCell(in HistoryKey key, int hash)
    {
        for (var position = hash & Mask; ; position = (position + 1) & Mask)
        {
            ref var cell = ref _cells[position];
            var hasSameHashBits = (cell & ~Mask) == (hash & ~Mask);
            if (cell == 0 || (hasSameHashBits && _entries[(cell & Mask) - 1].Key == key))
            {
                return ref cell;
            }
        }
    }

    public readonly record struct Entry(HistoryKey Key, TValue Value) : IComparable<Entry>
    {
        public int CompareTo(Entry other) => Key.CompareTo(other.Key);
    }
}
