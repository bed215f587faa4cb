using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine;

/// <summary>A hash index that finds idempotency records in a <see cref="RecordLog"/> by their keys.</summary>
/// <remarks>
/// A <c>Dictionary</c> would need several times the memory, and would block the event loop while it rehashed millions
/// of keys. This index needs 10 to 15 bytes per key while it grows. A large index is divided into shards, which are
/// resized independently.
/// </remarks>
internal sealed class KeyIndex(RecordLog records)
{
    private const int ShardCountWhenLarge = 1024;
    private const int MinKeysToShard = 32_768;

    private Shard[] _shards = [new()];

    /// <summary>Starts to fill an empty index. Only <see cref="Add"/> works until the bulk load ends.</summary>
    /// <remarks>
    /// Building one shard at a time stays within the CPU cache, unlike inserting keys in their order.
    /// </remarks>
    public void BeginBulkLoad() => Array.ForEach(_shards, static shard => shard.IsCollecting = true);

    public void EndBulkLoad() => Array.ForEach(_shards, static shard => shard.Rebuild());

    public void Add(KeyDigest key, long offset)
    {
        var hash = ComputeHash(key);
        GetShard(hash).Add(new Slot(hash, (uint)offset));
        if (_shards.Length == 1 && records.Count >= MinKeysToShard)
        {
            Reshard(ShardCountWhenLarge);
        }
    }

    public void Remove(KeyDigest key, long offset)
    {
        var hash = ComputeHash(key);
        GetShard(hash).Remove(new Slot(hash, (uint)offset));
        if (_shards.Length > 1 && records.Count < MinKeysToShard / 4)
        {
            Reshard(1);
        }
    }

    /// <summary>Returns the offset of the newest record with this key, or 0 if the key is unknown.</summary>
    public long FindNewest(KeyDigest key)
    {
        var hash = ComputeHash(key);
        var shard = GetShard(hash);
        long newest = 0;
        for (var index = shard.GetHome(hash); shard[index] is { IsEmpty: false } slot; index = shard.GetNext(index))
        {
            var offset = records.FirstOffset + unchecked(slot.OffsetBits - (uint)records.FirstOffset);
            if (slot.Hash == hash && IdempotencyRecord.Read(records[offset].Span).Key == key)
            {
                newest = Math.Max(newest, offset);
            }
        }

        return newest;
    }

    /// <remarks>
    /// A client could search for keys whose digests fall into the same slots. The runtime's string hash prevents that,
    /// because each process seeds it randomly. It differs between members, so it must not affect any result.
    /// </remarks>
    private static uint ComputeHash(KeyDigest key)
    {
        var hash = (uint)string.GetHashCode(MemoryMarshal.Cast<UInt128, char>([key.Value]), StringComparison.Ordinal);
        return Math.Max(hash, 1);
    }

    private Shard GetShard(uint hash) => _shards[hash % (uint)_shards.Length];

    private void Reshard(int shardCount)
    {
        var slots = _shards.SelectMany(static shard => shard.UsedSlots);
        var isBulkLoading = _shards[0].IsCollecting;
        _shards = [.. Enumerable.Range(0, shardCount).Select(static _ => new Shard { IsCollecting = true })];
        foreach (var slot in slots)
        {
            GetShard(slot.Hash).Add(slot);
        }

        if (!isBulkLoading)
        {
            EndBulkLoad();
        }
    }

    /// <param name="Hash">The hash of the key, or 0 if the slot is empty.</param>
    /// <param name="OffsetBits">The low bits of the offset. They suffice, because a log has under 2³¹ records.</param>
    private readonly record struct Slot(uint Hash, uint OffsetBits)
    {
        public bool IsEmpty => Hash == 0;
    }

    /// <summary>A hash table with linear probing (Knuth, The Art of Computer Programming, volume 3, §6.4).</summary>
    private sealed class Shard
    {
        private const int MinCapacity = 4;
        private const double MinLoad = 0.3;
        private const double LoadAfterRebuild = 0.55;
        private const double MaxLoad = 0.8;

        private Slot[] _slots = new Slot[MinCapacity];
        private int _count;

        /// <summary>Whether the slots are a plain list, which <see cref="Rebuild"/> turns into a hash table.</summary>
        public bool IsCollecting { get; set; }

        public IEnumerable<Slot> UsedSlots => _slots.Where(static slot => !slot.IsEmpty);

        public Slot this[int index] => _slots[index];

        /// <summary>
        /// Returns where the search for a hash starts. It uses the high bits, as the low bits chose the shard.
        /// </summary>
        public int GetHome(uint hash) => (int)((hash * (ulong)_slots.Length) >> 32);

        public int GetNext(int index) => index + 1 == _slots.Length ? 0 : index + 1;

        public void Add(Slot slot)
        {
            _count++;
            if (IsCollecting)
            {
                if (_count > _slots.Length)
                {
                    Array.Resize(ref _slots, 2 * _slots.Length);
                }

                _slots[_count - 1] = slot;
                return;
            }

            if (_count > _slots.Length * MaxLoad)
            {
                Rebuild();
            }

            _slots[Probe(slot)] = slot;
        }

        public void Remove(Slot slot)
        {
            var removedAt = Probe(slot);
            _slots[removedAt] = default;
            _count--;

            // A search stops at the first empty slot, so the entries behind the new gap must be inserted again.
            for (var index = GetNext(removedAt); _slots[index] is { IsEmpty: false } moved; index = GetNext(index))
            {
                _slots[index] = default;
                _slots[Probe(moved)] = moved;
            }

            if (_slots.Length > MinCapacity && _count < _slots.Length * MinLoad)
            {
                Rebuild();
            }
        }

        /// <summary>Returns the index of an entry, or of the empty slot in which it belongs.</summary>
        private int Probe(Slot slot)
        {
            var index = GetHome(slot.Hash);
            while (!_slots[index].IsEmpty && _slots[index] != slot)
            {
                index = GetNext(index);
            }

            return index;
        }

        public void Rebuild()
        {
            var previous = _slots;
            _slots = new Slot[Math.Max(MinCapacity, (int)(_count / LoadAfterRebuild))];
            IsCollecting = false;
            foreach (var slot in previous)
            {
                if (!slot.IsEmpty)
                {
                    _slots[Probe(slot)] = slot;
                }
            }
        }
    }
}
