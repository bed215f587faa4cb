using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine;

/// <summary>History in memory. Several threads may read it once no more items are added.</summary>
/// <remarks>
/// Values are packed into blocks, so the garbage collector sees no object or reference per item. A later tail can reuse
/// those blocks. <see cref="Find"/> and <see cref="Scan"/> therefore return values that a reader may keep. They are
/// copies, except for a value that fills a block which is never reused.
/// </remarks>
public sealed class MemoryHistory : IHistoryReader
{
    // The estimated sizes of the indexes, including their spare capacity.
    internal const int BytesPerItem = 64;
    private const int BytesPerPartition = 256;

    private const int MinBlockBytes = 1024;
    private const int MaxBlockBytes = 256 * 1024;

    private readonly Dictionary<(HistoryTable Table, ulong Scope, ulong Partition), List<RecordSlot>> _partitions = [];
    private readonly KeyIndex<Slot> _permanentKeys = new();
    private readonly KeyIndex<Slot> _expiringKeys = new();
    private readonly Stack<byte[]> _spareBlocks = [];
    private readonly List<byte[]> _blocks =
    [
        [],
    ];
    private int _usedBytesOfLastBlock;
    private bool _isRecycled;

    public MemoryHistory() { }

    /// <summary>
    /// Creates an empty history with the memory of an earlier one, whose reads throw an exception from now on. Memory
    /// that the earlier history has hardly used is left to the garbage collector.
    /// </summary>
    internal MemoryHistory(MemoryHistory recycled)
    {
        recycled._isRecycled = true;
        _spareBlocks = new(recycled._blocks.Where(IsReusable));
        _permanentKeys = Reuse(recycled._permanentKeys);
        _expiringKeys = Reuse(recycled._expiringKeys);
        foreach (var (id, records) in recycled._partitions)
        {
            if (records.Count > records.Capacity / 4)
            {
                records.Clear();
                _partitions.Add(id, records);
            }
        }

        static KeyIndex<Slot> Reuse(KeyIndex<Slot> keys)
        {
            var reused = keys.IsWorthReusing ? keys : new();
            reused.Clear();
            return reused;
        }
    }

    /// <summary>About how much memory the items take. It is 0 only if there are none.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Stores a copy of an item, which replaces any item with the same key.</summary>
    public void Add(HistoryTable table, in HistoryItem item)
    {
        var slot = CopyValue(item);
        SizeBytes += BytesPerItem + item.Value.Length;
        if (IsKeyTable(table))
        {
            GetKeys(table).Set(item.Key, slot);
            return;
        }

        var (scope, partition, offset) = item.Key;
        var records = CollectionsMarshal.GetValueRefOrAddDefault(_partitions, (table, scope, partition), out _) ??= [];
        SizeBytes += records.Count == 0 ? BytesPerPartition : 0;
        var index = Search(records, offset);
        if (index >= 0)
        {
            records[index] = new RecordSlot(offset, slot);
        }
        else
        {
            records.Insert(~index, new RecordSlot(offset, slot));
        }
    }

    public HistoryItem? Find(HistoryTable table, HistoryKey key) =>
        FindSlot(table, key) is { } slot ? Detach(ToItem(key, slot)) : null;

    public ulong FindPresent(HistoryTable table, ReadOnlySpan<HistoryKey> keys)
    {
        ThrowIfRecycled();
        if (IsKeyTable(table))
        {
            return GetKeys(table).FindPresent(keys);
        }

        var present = 0UL;
        for (var i = 0; i < keys.Length; i++)
        {
            present |= FindSlot(table, keys[i]) is null ? 0 : 1UL << i;
        }

        return present;
    }

    public IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending) =>
        ScanInPlace(table, start, isDescending).Select(Detach);

    /// <inheritdoc/>
    /// <remarks>The values are not copies. The caller must not keep them after the history has been stored.</remarks>
    public IEnumerable<HistoryItem> ReadAll(HistoryTable table)
    {
        ThrowIfRecycled();
        if (IsKeyTable(table))
        {
            return GetKeys(table).ToSortedArray().Select(entry => ToItem(entry.Key, entry.Value));
        }

        var starts = _partitions
            .Keys.Where(id => id.Table == table)
            .Select(static id => new HistoryKey(id.Scope, id.Partition, Offset: 0));
        return starts.Order().SelectMany(start => ScanInPlace(table, start, isDescending: false));
    }

    private static bool IsReusable(byte[] block) => block.Length == MaxBlockBytes;

    /// <summary>Copies a value, unless it fills a block that is never reused.</summary>
    /// <remarks>A copy of a large message for each of its readers would cause constant full collections.</remarks>
    private static HistoryItem Detach(HistoryItem item)
    {
        var hasOwnBlock =
            MemoryMarshal.TryGetArray(item.Value, out var segment)
            && segment.Array is { } block
            && segment.Count == block.Length
            && !IsReusable(block);
        return hasOwnBlock ? item : item with { Value = item.Value.ToArray() };
    }

    private static bool IsKeyTable(HistoryTable table) =>
        table is HistoryTable.PermanentKeys or HistoryTable.ExpiringKeys;

    /// <summary>Returns the index of an offset, or the bitwise complement of the index at which it belongs.</summary>
    private static int Search(List<RecordSlot> records, ulong offset)
    {
        // Most records are appended.
        return records.Count == 0 || records[^1].Offset < offset
            ? ~records.Count
            : CollectionsMarshal.AsSpan(records).BinarySearch(new RecordSlot(offset, default));
    }

    private Slot? FindSlot(HistoryTable table, in HistoryKey key)
    {
        ThrowIfRecycled();
        if (IsKeyTable(table))
        {
            return GetKeys(table).Find(key);
        }

        var index = _partitions.TryGetValue((table, key.Scope, key.Partition), out var records)
            ? Search(records, key.Offset)
            : -1;
        return index >= 0 ? records![index].Slot : null;
    }

    private IEnumerable<HistoryItem> ScanInPlace(HistoryTable table, HistoryKey start, bool isDescending)
    {
        ThrowIfRecycled();
        if (!_partitions.TryGetValue((table, start.Scope, start.Partition), out var records))
        {
            yield break;
        }

        var index = Search(records, start.Offset);
        if (index < 0)
        {
            index = isDescending ? ~index - 1 : ~index;
        }

        for (; index >= 0 && index < records.Count; index += isDescending ? -1 : 1)
        {
            yield return ToItem(start with { Offset = records[index].Offset }, records[index].Slot);
            ThrowIfRecycled();
        }
    }

    /// <remarks>A late reader would otherwise find no key or a wrong one, and a number could be repeated.</remarks>
    private void ThrowIfRecycled() => ObjectDisposedException.ThrowIf(_isRecycled, this);

    private KeyIndex<Slot> GetKeys(HistoryTable table) =>
        table == HistoryTable.PermanentKeys ? _permanentKeys : _expiringKeys;

    private Slot CopyValue(in HistoryItem item)
    {
        var length = item.Value.Length;
        if (_usedBytesOfLastBlock + length > _blocks[^1].Length)
        {
            SizeBytes += _blocks[^1].Length - _usedBytesOfLastBlock;
            _blocks.Add(AllocateBlock(length));
            _usedBytesOfLastBlock = 0;
        }

        var slot = new Slot(item.Stamp, _blocks.Count - 1, _usedBytesOfLastBlock, length);
        item.Value.Span.CopyTo(_blocks[^1].AsSpan(slot.Start));
        _usedBytesOfLastBlock += length;
        return slot;
    }

    /// <summary>Returns a block for a value. A large value gets a block of its own.</summary>
    private byte[] AllocateBlock(int valueBytes)
    {
        if (valueBytes <= MaxBlockBytes / 4 && _spareBlocks.TryPop(out var spare))
        {
            return spare;
        }

        var blockBytes = Math.Clamp(2 * _blocks[^1].Length, MinBlockBytes, MaxBlockBytes);
        return GC.AllocateUninitializedArray<byte>(valueBytes > blockBytes / 4 ? valueBytes : blockBytes);
    }

    private HistoryItem ToItem(HistoryKey key, Slot slot)
    {
        ThrowIfRecycled();
        return new(key, slot.Stamp, _blocks[slot.Block].AsMemory(slot.Start, slot.Length));
    }

    private readonly record struct Slot(long Stamp, int Block, int Start, int Length);

    private readonly record struct RecordSlot(ulong Offset, Slot Slot) : IComparable<RecordSlot>
    {
        public int CompareTo(RecordSlot other) => Offset.CompareTo(other.Offset);
    }
}
