using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine;

/// <summary>History in memory. Several threads may read it once no more items are added.</summary>
/// <remarks>Values are packed into blocks, so the garbage collector sees no object or reference per item.</remarks>
public sealed class MemoryHistory : IHistoryReader
{
    private const int MinBlockBytes = 1024;
    private const int MaxBlockBytes = 256 * 1024;

    // The estimated sizes of the indexes, including their spare capacity.
    private const int BytesPerItem = 64;
    private const int BytesPerPartition = 256;

    private readonly Dictionary<(HistoryTable Table, ulong Scope, ulong Partition), List<RecordSlot>> _partitions = [];
    private readonly Dictionary<HistoryKey, Slot> _permanentKeys = [];
    private readonly Dictionary<HistoryKey, Slot> _expiringKeys = [];
    private readonly List<byte[]> _blocks =
    [
        [],
    ];
    private int _usedBytesOfLastBlock;

    /// <summary>About how much memory the items take. It is 0 only if there are none.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Stores a copy of an item, which replaces any item with the same key.</summary>
    public void Add(HistoryTable table, in HistoryItem item)
    {
        var slot = CopyValue(item);
        SizeBytes += BytesPerItem + item.Value.Length;
        if (IsKeyTable(table))
        {
            GetKeys(table)[item.Key] = slot;
            return;
        }

        var (scope, partition, offset) = item.Key;
        if (!_partitions.TryGetValue((table, scope, partition), out var records))
        {
            records = [];
            _partitions.Add((table, scope, partition), records);
            SizeBytes += BytesPerPartition;
        }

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

    public HistoryItem? Find(HistoryTable table, HistoryKey key)
    {
        if (IsKeyTable(table))
        {
            return GetKeys(table).TryGetValue(key, out var slot) ? ToItem(key, slot) : null;
        }

        var index = _partitions.TryGetValue((table, key.Scope, key.Partition), out var records)
            ? Search(records, key.Offset)
            : -1;
        return index >= 0 ? ToItem(key, records![index].Slot) : null;
    }

    public IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending)
    {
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
        }
    }

    public IEnumerable<HistoryItem> ReadAll(HistoryTable table)
    {
        if (!IsKeyTable(table))
        {
            var starts = _partitions
                .Keys.Where(id => id.Table == table)
                .Select(static id => new HistoryKey(id.Scope, id.Partition, Offset: 0));
            return starts.Order().SelectMany(start => Scan(table, start, isDescending: false));
        }

        HistoryKey[] keys = [.. GetKeys(table).Keys];
        Slot[] slots = [.. GetKeys(table).Values];
        Array.Sort(keys, slots);
        return keys.Zip(slots, ToItem);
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

    private Dictionary<HistoryKey, Slot> GetKeys(HistoryTable table) =>
        table == HistoryTable.PermanentKeys ? _permanentKeys : _expiringKeys;

    private Slot CopyValue(in HistoryItem item)
    {
        var length = item.Value.Length;
        if (_usedBytesOfLastBlock + length > _blocks[^1].Length)
        {
            var blockBytes = Math.Clamp(2 * _blocks[^1].Length, MinBlockBytes, MaxBlockBytes);
            SizeBytes += _blocks[^1].Length - _usedBytesOfLastBlock;
            _blocks.Add(GC.AllocateUninitializedArray<byte>(length > blockBytes / 4 ? length : blockBytes));
            _usedBytesOfLastBlock = 0;
        }

        var slot = new Slot(item.Stamp, _blocks.Count - 1, _usedBytesOfLastBlock, length);
        item.Value.Span.CopyTo(_blocks[^1].AsSpan(slot.Start));
        _usedBytesOfLastBlock += length;
        return slot;
    }

    private HistoryItem ToItem(HistoryKey key, Slot slot) =>
        new(key, slot.Stamp, _blocks[slot.Block].AsMemory(slot.Start, slot.Length));

    private readonly record struct Slot(long Stamp, int Block, int Start, int Length);

    private readonly record struct RecordSlot(ulong Offset, Slot Slot) : IComparable<RecordSlot>
    {
        public int CompareTo(RecordSlot other) => Offset.CompareTo(other.Offset);
    }
}
