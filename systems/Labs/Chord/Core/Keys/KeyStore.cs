using Ordo.Primitives;

namespace Ordo.Systems.Labs.Chord.Core.Keys;

/// <summary>The number of entries in a range, and the sum of the hashes of their keys and versions.</summary>
internal readonly record struct RangeDigest(long Count, ulong HashSum);

/// <summary>A node's in-memory store. It holds the newest known version of each entry, sorted by key ID.</summary>
/// <param name="tombstoneRetention">How long the tombstone of a removed key is kept.</param>
internal sealed class KeyStore(TimeSpan tombstoneRetention)
{
    private readonly SortedSet<StoreEntry> _entries = new(new EntryNameComparer());
    private readonly PriorityQueue<EntryName, long> _tombstoneExpiryQueue = new();
    private readonly Dictionary<EntryName, Instant> _tombstoneCreationTimes = [];

    public long LiveKeyCount { get; private set; }

    public int EntryCountWithTombstones => _entries.Count;

    /// <summary>The approximate memory use of all entries, in bytes.</summary>
    public long SizeInBytes { get; private set; }

    /// <summary>
    /// The highest version counter among the tombstones that this store has purged. A new entry starts with a higher
    /// counter. Otherwise, an old tombstone on another node could overwrite the new entry.
    /// </summary>
    public ulong MaxPurgedVersionCounter { get; private set; }

    public StoreEntry? Find(EntryName name) =>
        _entries.TryGetValue(CreateSearchKeyEntry(name), out var entry) ? entry : null;

    /// <summary>Stores an entry unless the store has the same or a newer version.</summary>
    /// <returns>The stored entry if it is newer than the given one, or null otherwise.</returns>
    public StoreEntry? MergeEntry(StoreEntry entry, Instant now)
    {
        var existing = Find(entry.Name);
        if (existing is not null && existing.Version >= entry.Version)
        {
            return existing.Version > entry.Version ? existing : null;
        }

        if (existing is not null)
        {
            Delete(existing);
        }

        _entries.Add(entry);
        SizeInBytes += entry.SizeInBytes;
        LiveKeyCount += entry.IsTombstone ? 0 : 1;
        if (entry.IsTombstone)
        {
            var removedAt = new Instant(now.Microseconds - (entry.TombstoneAge.Ticks / TimeSpan.TicksPerMicrosecond));
            _tombstoneCreationTimes[entry.Name] = removedAt;
            _tombstoneExpiryQueue.Enqueue(entry.Name, (removedAt + tombstoneRetention).Microseconds);
            PurgeTombstones(now);
        }

        return null;
    }

    public void Delete(StoreEntry entry)
    {
        if (_entries.Remove(entry))
        {
            SizeInBytes -= entry.SizeInBytes;
            LiveKeyCount -= entry.IsTombstone ? 0 : 1;
            _tombstoneCreationTimes.Remove(entry.Name);
        }
    }

    /// <summary>
    /// Prepares an entry for sending. A tombstone gets its current age, and other entries are returned unchanged.
    /// </summary>
    public StoreEntry WithTombstoneAge(StoreEntry entry, Instant now) =>
        _tombstoneCreationTimes.TryGetValue(entry.Name, out var removedAt) && entry.IsTombstone
            ? entry with
            {
                TombstoneAge = now - removedAt,
            }
            : entry;

    public List<StoreEntry> WithTombstoneAge(List<StoreEntry> entries, Instant now) =>
        entries.ConvertAll(entry => WithTombstoneAge(entry, now));

    public void Clear()
    {
        _entries.Clear();
        _tombstoneCreationTimes.Clear();
        _tombstoneExpiryQueue.Clear();
        SizeInBytes = 0;
        LiveKeyCount = 0;
    }

    /// <summary>Deletes the tombstones whose retention has expired.</summary>
    public void PurgeTombstones(Instant now)
    {
        while (_tombstoneExpiryQueue.TryPeek(out var name, out var expiresAt) && expiresAt <= now.Microseconds)
        {
            _tombstoneExpiryQueue.Dequeue();
            if (
                _tombstoneCreationTimes.TryGetValue(name, out var removedAt)
                && removedAt + tombstoneRetention <= now
                && Find(name) is { } tombstone
            )
            {
                MaxPurgedVersionCounter =
                    tombstone.Version > new EntryVersion(MaxPurgedVersionCounter, ulong.MaxValue)
                        ? tombstone.Version.Counter
                        : MaxPurgedVersionCounter;
                Delete(tombstone);
            }
        }
    }

    /// <summary>Enumerates a range clockwise. The store must not change during the enumeration.</summary>
    /// <param name="from">The exclusive start of the range.</param>
    /// <param name="to">The inclusive end of the range. If it equals the start, the range is the whole ring.</param>
    public IEnumerable<StoreEntry> GetEntriesInRange(RingId from, RingId to) =>
        EnumerateCircularRange(
            new EntryName(from, MaxKeySentinel),
            new EntryName(to, MaxKeySentinel),
            wraps: to <= from
        );

    /// <summary>Continues the enumeration of a range after the given entry.</summary>
    public IEnumerable<StoreEntry> GetEntriesAfter(EntryName after, RingId to)
    {
        var end = new EntryName(to, MaxKeySentinel);
        return EnumerateCircularRange(after, end, wraps: EntryNameComparer.Compare(end, after) < 0);
    }

    /// <summary>Counts the keys in a range, excluding tombstones.</summary>
    public long CountLiveKeys(RingId from, RingId to)
    {
        long count = 0;
        foreach (var entry in GetEntriesInRange(from, to))
        {
            count += entry.IsTombstone ? 0 : 1;
        }

        return count;
    }

    /// <summary>Returns all entries, sorted by key ID.</summary>
    public IEnumerable<StoreEntry> GetAll() => _entries;

    private IEnumerable<StoreEntry> EnumerateCircularRange(EntryName after, EntryName last, bool wraps)
    {
        if (_entries.Count == 0)
        {
            yield break;
        }

        var minEntry = _entries.Min!;
        var maxEntry = _entries.Max!;
        if (!wraps)
        {
            foreach (var entry in EnumerateLinearRange(after, last, minEntry, maxEntry))
            {
                yield return entry;
            }

            yield break;
        }

        foreach (var entry in EnumerateLinearRange(after, maxEntry.Name, minEntry, maxEntry))
        {
            yield return entry;
        }

        foreach (var entry in EnumerateLinearRange(null, last, minEntry, maxEntry))
        {
            yield return entry;
        }
    }

    /// <summary>Enumerates the entries in (after, last] without wrapping around the ring.</summary>
    private IEnumerable<StoreEntry> EnumerateLinearRange(
        EntryName? after,
        EntryName last,
        StoreEntry minEntry,
        StoreEntry maxEntry
    )
    {
        var low =
            after is { } name && EntryNameComparer.Compare(name, minEntry.Name) >= 0
                ? CreateSearchKeyEntry(name)
                : minEntry;
        var high = EntryNameComparer.Compare(last, maxEntry.Name) < 0 ? CreateSearchKeyEntry(last) : maxEntry;
        if (EntryNameComparer.Compare(low.Name, high.Name) > 0)
        {
            yield break;
        }

        foreach (var entry in _entries.GetViewBetween(low, high))
        {
            if (after is not { } start || EntryNameComparer.Compare(entry.Name, start) > 0)
            {
                yield return entry;
            }
        }
    }

    /// <summary>
    /// A placeholder key for searches. It sorts after every real key with the same ID. The comparer recognizes the
    /// placeholder by reference, so no real key can be mistaken for it.
    /// </summary>
    private static string MaxKeySentinel { get; } = new('\uffff', 1);

    private static StoreEntry CreateSearchKeyEntry(EntryName name) => new(name, null, default, []);

    /// <summary>
    /// Sorts by key ID and then by key. <see cref="MaxKeySentinel"/> sorts last.
    /// </summary>
    private sealed class EntryNameComparer : IComparer<StoreEntry>
    {
        public static int Compare(EntryName left, EntryName right)
        {
            var idComparison = left.KeyId.CompareTo(right.KeyId);
            if (idComparison != 0 || ReferenceEquals(left.Key, right.Key))
            {
                return idComparison;
            }

            return ReferenceEquals(left.Key, MaxKeySentinel) ? 1
                : ReferenceEquals(right.Key, MaxKeySentinel) ? -1
                : string.CompareOrdinal(left.Key, right.Key);
        }

        public int Compare(StoreEntry? x, StoreEntry? y) => Compare(x!.Name, y!.Name);
    }
}
