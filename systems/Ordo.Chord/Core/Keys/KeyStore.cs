using Ordo.Primitives;

namespace Ordo.Chord.Core.Keys;

/// <summary>How many entries lie on a way round the ring, and a number that differs when one of them does.</summary>
internal readonly record struct RangeDigest(long Count, ulong HashSum);

/// <summary>All entries that a node holds, in the order of their places, each in the newest state that came.</summary>
/// <param name="tombstoneRetention">How long it is remembered that a key was removed.</param>
internal sealed class KeyStore(TimeSpan tombstoneRetention)
{
    private readonly SortedSet<StoreEntry> _entries = new(new EntryNameComparer());
    private readonly PriorityQueue<EntryName, long> _tombstoneExpiryQueue = new();
    private readonly Dictionary<EntryName, Instant> _tombstoneCreationTimes = [];

    public long LiveKeyCount { get; private set; }

    /// <summary>How many entries there are, removed keys included.</summary>
    public int EntryCountWithTombstones => _entries.Count;

    /// <summary>What the entries take, in bytes.</summary>
    public long SizeInBytes { get; private set; }

    /// <summary>
    /// The highest count of a forgotten removal: new keys count on from here, to be newer than removals others
    /// remember.
    /// </summary>
    public ulong MaxPurgedVersionCounter { get; private set; }

    /// <summary>The entry of a name; null when there is none.</summary>
    public StoreEntry? Find(EntryName name) =>
        _entries.TryGetValue(CreateSearchKeyEntry(name), out var entry) ? entry : null;

    /// <summary>Takes an entry when it is newer than what is there.</summary>
    /// <returns>Null when it was taken or is the one that is there; else the newer one that stays.</returns>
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

    /// <summary>An entry as it is sent: with the age of a removal.</summary>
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

    /// <summary>Forgets the removals that are old enough.</summary>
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

    /// <summary>The entries on a way round the ring, in its order. The store must not change meanwhile.</summary>
    /// <param name="from">Where the way begins, excluded.</param>
    /// <param name="to">Where it ends, included; the whole ring when it is where the way begins.</param>
    public IEnumerable<StoreEntry> GetEntriesInRange(RingId from, RingId to) =>
        EnumerateCircularRange(
            new EntryName(from, MaxKeySentinel),
            new EntryName(to, MaxKeySentinel),
            wraps: to <= from
        );

    /// <summary>The entries on a way round the ring that come after one of them.</summary>
    public IEnumerable<StoreEntry> GetEntriesAfter(EntryName after, RingId to)
    {
        var end = new EntryName(to, MaxKeySentinel);
        return EnumerateCircularRange(after, end, wraps: EntryNameComparer.Compare(end, after) < 0);
    }

    /// <summary>How many keys on a way round the ring have a text.</summary>
    public long CountLiveKeys(RingId from, RingId to)
    {
        long count = 0;
        foreach (var entry in GetEntriesInRange(from, to))
        {
            count += entry.IsTombstone ? 0 : 1;
        }

        return count;
    }

    /// <summary>All entries in the order of the ring.</summary>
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

    /// <summary>The entries after one name up to another, in the order of numbers.</summary>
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

    /// <summary>Comes after every key of its place.</summary>
    private static string MaxKeySentinel { get; } = new('\uffff', 1);

    private static StoreEntry CreateSearchKeyEntry(EntryName name) => new(name, null, default, []);

    /// <summary>
    /// By place, then by key; the entry without a key comes first, and <see cref="MaxKeySentinel"/> itself last of all.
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
