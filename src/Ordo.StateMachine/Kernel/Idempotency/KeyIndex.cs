using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;

namespace Ordo.StateMachine;

/// <summary>The hash of a key for a <see cref="KeyIndex{TLocation}"/>. It is never 0.</summary>
internal readonly record struct KeyHash(uint Value)
{
    /// <remarks>
    /// A client could search for keys that fall into the same slots. The runtime's string hash prevents that, because
    /// each process seeds it randomly. It differs between members, so it must not affect any result.
    /// </remarks>
    public static KeyHash Of(ReadOnlySpan<byte> key)
    {
        Span<char> text = stackalloc char[(key.Length + 1) / 2];
        text.Clear();
        key.CopyTo(MemoryMarshal.AsBytes(text));
        return new KeyHash(Math.Max((uint)string.GetHashCode(text, StringComparison.Ordinal), 1));
    }
}

/// <summary>A hash index that finds records by their idempotency keys. It does not store the keys.</summary>
/// <remarks>
/// A <c>Dictionary</c> would need several times the memory, and would block the event loop while it rehashed millions
/// of keys. While this index grows, it has 1.25 to 1.8 slots per key. A large index is divided into shards, which are
/// resized independently.
/// </remarks>
/// <typeparam name="TLocation">Identifies a record. Each slot holds one location and a hash of four bytes.</typeparam>
internal sealed class KeyIndex<TLocation>
    where TLocation : unmanaged, IEquatable<TLocation>
{
    private const int ShardCountWhenLarge = 1024;
    private const int MinKeysToShard = 32_768;

    private Shard[] _shards = [new()];
    private int _keyCount;

    /// <summary>Starts to fill an empty index. Only <see cref="Add"/> works until the bulk load ends.</summary>
    /// <remarks>
    /// Building one shard at a time stays within the CPU cache, unlike inserting keys in their order.
    /// </remarks>
    public void BeginBulkLoad() => Array.ForEach(_shards, static shard => shard.IsCollecting = true);

    public void EndBulkLoad() => Array.ForEach(_shards, static shard => shard.Rebuild());

    public void Add(KeyHash hash, TLocation location)
    {
        GetShard(hash.Value).Add(new Slot(hash.Value, location));
        _keyCount++;
        if (_shards.Length == 1 && _keyCount >= MinKeysToShard)
        {
            Reshard(ShardCountWhenLarge);
        }
    }

    /// <summary>Removes an entry, which must be in the index.</summary>
    public void Remove(KeyHash hash, TLocation location)
    {
        GetShard(hash.Value).Remove(new Slot(hash.Value, location));
        _keyCount--;
        if (_shards.Length > 1 && _keyCount < MinKeysToShard / 4)
        {
            Reshard(1);
        }
    }

    /// <summary>
    /// Returns the locations of all keys with a hash. The caller must compare the keys. The order differs between
    /// members.
    /// </summary>
    public Candidates FindCandidates(KeyHash hash) => new(GetShard(hash.Value), hash.Value);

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

    /// <summary>Enumerates the result of a lookup without allocating.</summary>
    internal struct Candidates(Shard shard, uint hash)
    {
        private int _index = shard.GetHome(hash);

        public TLocation Current { get; private set; }

        public readonly Candidates GetEnumerator() => this;

        public bool MoveNext()
        {
            while (shard[_index] is { IsEmpty: false } slot)
            {
                _index = shard.GetNext(_index);
                if (slot.Hash == hash)
                {
                    Current = slot.Location;
                    return true;
                }
            }

            return false;
        }
    }

    /// <param name="Hash">The hash of the key, or 0 if the slot is empty.</param>
    internal readonly record struct Slot(uint Hash, TLocation Location)
    {
        public bool IsEmpty => Hash == 0;
    }

    /// <summary>A hash table with linear probing (Knuth, The Art of Computer Programming, volume 3, §6.4).</summary>
    internal sealed class Shard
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
