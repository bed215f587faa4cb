using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Stores the records, keys and messages that are too many for memory, on behalf of other modules.</summary>
/// <remarks>
/// <para>
/// The items of one resource, such as a sequence or a topic, form a <em>scope</em>. Modules address a scope by a name
/// that is unique among all modules. A scope holds expiring keys, or messages and their index, or records and permanent
/// keys.
/// </para>
/// <para>
/// Items are deleted in bulk. Each item has a number called its <em>stamp</em>, and each scope has a
/// <em>watermark</em>. Raising the watermark deletes all items with lower stamps. For example, the stamp of a message
/// is the first offset of its group of messages, and trimming the topic raises the watermark.
/// </para>
/// <para>
/// The working state does not contain the items. It has only the watermarks, and a <em>bucket</em> with the count, size
/// and hash of each group of items that are deleted together. Quotas, hashes and results follow from those alone, so
/// they do not depend on when a store removes deleted items from its files. Every read can throw
/// <see cref="HistoryReadException"/>.
/// </para>
/// </remarks>
internal sealed class HistoryModule(RecordTracker tracker, StateLimits limits, CoreModule core, QuotaTable quotas)
    : StateModule
{
    /// <summary>
    /// Keys are counted in buckets by their time of expiry, and stop counting against the quota only when their whole
    /// bucket has expired. A bucket spans at most an eighth of the retention time, which limits that delay.
    /// </summary>
    private const int MinBucketsPerRetention = 8;

    private readonly StoredRow<LastScopeRow> _lastScope = new(tracker, default);
    private readonly RowTable<string, ScopeRow> _scopes = new(tracker);
    private readonly Dictionary<ulong, string> _scopeNames = [];
    private readonly Dictionary<ulong, long> _expiringKeysByScope = [];
    private readonly RowTable<BucketId, UsageBucket> _buckets = new(tracker);
    private readonly SortedSet<BucketId> _bucketsByScope = [];
    private readonly SortedSet<BucketId> _bucketsByExpiry = new(
        Comparer<BucketId>.Create(static (x, y) => (x.Stamp, x).CompareTo((y.Stamp, y)))
    );

    public override string SectionName => "history";

    public HistoryLayers Layers { get; } = new();

    public HistoryCounts Counts { get; private set; }

    /// <summary>
    /// The size in memory of all items that this instance has added. Only its increase is replicated.
    /// </summary>
    public long AddedBytes { get; private set; }

    public long? NextExpiryAtMs => _bucketsByExpiry.Count > 0 ? _bucketsByExpiry.Min.Stamp : null;

    /// <summary>Starts to add records and permanent keys. The caller must have checked the quota.</summary>
    /// <param name="stamp">
    /// The items are deleted when <see cref="Trim"/> raises the watermark above this value. Within a partition, a
    /// record at a higher offset must not have a lower stamp, so that trimming removes records only from the start.
    /// </param>
    /// <returns>A writer, to which the caller must add at least one item before disposing of it.</returns>
    public Writer BeginWriting(string scope, long stamp, ulong owner) =>
        new(this, new BucketId(GetOrCreateScope(scope), stamp, owner));

    /// <summary>Appends messages. The caller must have checked the quota.</summary>
    /// <param name="stamp">
    /// Messages are deleted from the history in groups. This is the first offset of the group to which these messages
    /// belong.
    /// </param>
    /// <param name="values">Where each message is in <paramref name="buffer"/>.</param>
    public void AddMessages(
        string scope,
        long offset,
        long stamp,
        ReadOnlyMemory<byte> buffer,
        ReadOnlySpan<Range> values,
        ulong owner
    )
    {
        var id = new BucketId(GetOrCreateScope(scope), stamp, owner);
        var hashSum = 0UL;
        foreach (var value in values)
        {
            var item = new HistoryItem(new HistoryKey(id.Scope, Partition: 0, (ulong)offset++), stamp, buffer[value]);
            hashSum += AddToTail(HistoryTable.Messages, item);
        }

        tracker.Work.CountBytes(buffer.Length);
        AddToBucket(new UsageBucket(id, new HistoryCounts { Messages = values.Length }, buffer.Length, hashSum));
    }

    /// <summary>Reads a message that must exist.</summary>
    public HistoryItem ReadMessage(string scope, long offset)
    {
        var item = Layers.Reader.Find(HistoryTable.Messages, GetMessageKey(scope, offset))
            ?? throw MissingMessage(scope, offset);
        tracker.Work.CountDiskRead();
        tracker.Work.CountBytes(item.Value.Length);
        return item;
    }

    /// <summary>Lazily reads consecutive messages that must exist.</summary>
    public IEnumerable<HistoryItem> ReadMessages(string scope, long first, long count)
    {
        tracker.Work.CountDiskRead();
        var start = GetMessageKey(scope, first);
        using var items = Layers.Reader.Scan(HistoryTable.Messages, start, isDescending: false).GetEnumerator();
        for (var offset = first; offset < first + count; offset++)
        {
            var isPresent = items.MoveNext() && items.Current.Key.Offset == (ulong)offset;
            yield return isPresent ? items.Current : throw MissingMessage(scope, offset);
        }
    }

    /// <summary>Adds keys that <see cref="FindExpiringKey"/> does not find, and returns when they expire.</summary>
    /// <param name="values">Where the value of each key is in <paramref name="buffer"/>.</param>
    public long AddExpiringKeys(
        string scope,
        ReadOnlySpan<KeyDigest> digests,
        long retentionMs,
        ReadOnlyMemory<byte> buffer,
        ReadOnlySpan<Range> values,
        CommandContext context
    )
    {
        var expiresAtMs = context.ClusterTimeMs + retentionMs;

        var bucketMs = GetBucketMs(retentionMs);
        var bucketEndMs = (expiresAtMs + bucketMs - 1) / bucketMs * bucketMs;
        var id = new BucketId(GetOrCreateScope(scope), bucketEndMs, context.OwnerUserId);
        var hashSum = 0UL;
        for (var i = 0; i < digests.Length; i++)
        {
            var item = new HistoryItem(ToKey(id.Scope, digests[i]), expiresAtMs, buffer[values[i]]);
            hashSum += AddToTail(HistoryTable.ExpiringKeys, item);
        }

        AddToBucket(new UsageBucket(id, new HistoryCounts { ExpiringKeys = digests.Length }, buffer.Length, hashSum));
        return expiresAtMs;
    }

    /// <summary>Checks up to 64 keys at once. Bit i of the result is set if the key at index i is in use.</summary>
    public ulong FindKnownKeys(HistoryTable table, string scope, ReadOnlySpan<KeyDigest> digests, long timeMs)
    {
        if (!_scopes.TryGetValue(scope, out var row))
        {
            return 0;
        }

        Span<HistoryKey> keys = stackalloc HistoryKey[digests.Length];
        for (var i = 0; i < keys.Length; i++)
        {
            keys[i] = ToKey(row.Id, digests[i]);
        }

        tracker.Work.CountRecords(keys.Length);
        var present = Layers.Reader.FindPresent(table, keys);

        // A store may still contain a key that has expired or was trimmed. Members differ in that, so it must not
        // affect the result.
        var known = 0UL;
        for (var i = 0; i < keys.Length; i++)
        {
            if ((present & (1UL << i)) != 0)
            {
                var item =
                    table == HistoryTable.ExpiringKeys
                        ? FindExpiringKey(scope, digests[i], timeMs)
                        : FindPermanentKey(scope, digests[i]);
                known |= item is null ? 0 : 1UL << i;
            }
        }

        return known;
    }

    public HistoryItem? FindPermanentKey(string scope, KeyDigest digest) =>
        FindKey(HistoryTable.PermanentKeys, scope, digest);

    public HistoryItem? FindExpiringKey(string scope, KeyDigest digest, long timeMs)
    {
        var item = FindKey(HistoryTable.ExpiringKeys, scope, digest);
        return item?.Stamp > Math.Max(timeMs, core.Progress.ClusterTimeMs) ? item : null;
    }

    /// <inheritdoc cref="IHistoryReader.Scan"/>
    /// <remarks>The scan ends at the first trimmed record.</remarks>
    public IEnumerable<HistoryItem> Scan(string scope, ulong partition, ulong from, bool isDescending = false)
    {
        if (!_scopes.TryGetValue(scope, out var row))
        {
            yield break;
        }

        tracker.Work.CountDiskRead();
        foreach (
            var record in Layers.Reader.Scan(
                HistoryTable.Records,
                new HistoryKey(row.Id, partition, from),
                isDescending
            )
        )
        {
            if (record.Stamp < row.Watermark)
            {
                yield break;
            }

            tracker.Work.CountRecords(1);
            yield return record;
        }
    }

    /// <summary>
    /// Deletes all items of a scope whose stamps are below a watermark. The caller must not add an item with such a
    /// stamp afterward, because it would count as deleted.
    /// </summary>
    public void Trim(string scope, long watermark)
    {
        if (_scopes.TryGetValue(scope, out var row) && watermark > row.Watermark)
        {
            _scopes.Set(scope, row with { Watermark = watermark });
            Array.ForEach([.. GetBuckets(row.Id).TakeWhile(id => id.Stamp < watermark)], RemoveBucket);
        }
    }

    /// <summary>Deletes all items of a scope. Its name can then be used again.</summary>
    /// <returns>Whether the scope had items.</returns>
    public bool Delete(string scope)
    {
        var hasItems = _scopes.ContainsKey(scope);
        Trim(scope, long.MaxValue);
        return hasItems;
    }

    /// <inheritdoc cref="OrdoState.FindScopeWithMostExpiringKeys"/>
    public string? FindScopeWithMostExpiringKeys() =>
        _expiringKeysByScope.Count > 0
            ? _scopeNames[_expiringKeysByScope.MaxBy(static entry => entry.Value).Key]
            : null;

    public HistoryUpdate Freeze()
    {
        Layers.Freeze();
        return new HistoryUpdate(Layers.Store, [.. Layers.FrozenTails], CaptureRetention(), Counts);
    }

    /// <inheritdoc cref="OrdoState.VerifyHistory"/>
    public void Verify(Action<long>? onProgress)
    {
        var retention = CaptureRetention();
        var (count, hashSum) = (0L, 0UL);
        var readCount = 0L;
        var comparedAfterByScope = _buckets
            .Values.Where(MayHaveExpiredKeys)
            .GroupBy(static bucket => bucket.Id.Scope, static bucket => bucket.Id.Stamp)
            .ToDictionary(static stamps => stamps.Key, static stamps => stamps.Max());
        foreach (var table in Enum.GetValues<HistoryTable>())
        {
            foreach (
                var item in Layers
                    .Reader.ReadAll(table)
                    .Where(item => retention.IsRetained(table, item.Key.Scope, item.Stamp))
            )
            {
                onProgress?.Invoke(++readCount);
                if (IsCompared(item.Key.Scope, item.Stamp))
                {
                    count++;
                    hashSum += item.ComputeHash();
                }
            }
        }

        var (expectedCount, expectedSum) = (0L, 0UL);
        foreach (var bucket in _buckets.Values.Where(bucket => IsCompared(bucket.Id.Scope, bucket.Id.Stamp)))
        {
            expectedCount += Enum.GetValues<HistoryTable>().Sum(bucket.Counts.Get);
            expectedSum += bucket.HashSum;
        }

        if (count != expectedCount || hashSum != expectedSum)
        {
            throw new HistoryReadException(
                $"The history does not match its hash. It has {count} items, and should have {expectedCount}."
            );
        }

        // A bucket's totals include all its keys until the whole bucket expires, but the store may already have dropped
        // the keys that have expired. Such a bucket cannot be compared. For each scope, skip everything up to the end
        // of the last such bucket.
        //
        // This limit never splits a bucket. The time span of each bucket is a power of two and starts at a multiple of
        // its length, so two spans are either nested or disjoint.
        bool IsCompared(ulong scope, long stamp) =>
            !comparedAfterByScope.TryGetValue(scope, out var limit) || stamp > limit;
    }

    public override void Register(ModuleRegistry registry) { }

    public override void RemoveExpired(CommandContext context)
    {
        var remaining = limits.MaxKeyBucketsExpiredPerCommand;
        while (remaining-- > 0 && _bucketsByExpiry.Count > 0 && _bucketsByExpiry.Min.Stamp <= context.ClusterTimeMs)
        {
            RemoveBucket(_bucketsByExpiry.Min);
        }
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        parts.Add(new RowsSnapshotPart<LastScopeRow>([_lastScope.Row]));
        parts.Add(new RowsSnapshotPart<ScopeRow>([.. _scopes.Values], static (x, y) => x.Id.CompareTo(y.Id)));
        parts.Add(new RowsSnapshotPart<UsageBucket>([.. _buckets.Values], static (x, y) => x.Id.CompareTo(y.Id)));
    }

    public override bool CanRecordFollow(byte previousKind, byte kind) =>
        kind > previousKind || (kind == previousKind && kind != (byte)HistoryRecordKind.LastScope);

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
    {
        switch ((HistoryRecordKind)kind)
        {
            case HistoryRecordKind.LastScope:
                _lastScope.Update(new LastScopeRow(fields.ReadVarUInt64()));
                return _lastScope.Row.Id <= StateSnapshot.MaxCounter;
            case HistoryRecordKind.Scope
                when ScopeRow.Read(ref fields) is var scope && !_scopes.ContainsKey(scope.Name):
                _scopes.Set(scope.Name, scope);
                return scope.Id <= _lastScope.Row.Id
                    && scope.Watermark >= 0
                    && _scopeNames.TryAdd(scope.Id, scope.Name);
            case HistoryRecordKind.UsageBucket
                when UsageBucket.Read(ref fields) is var bucket && bucket.Id.CompareTo(_bucketsByScope.Max) > 0:
                AddToBucket(bucket);
                return _scopeNames.TryGetValue(bucket.Id.Scope, out var name)
                    && bucket.Id.Stamp >= _scopes.GetValueOrDefault(name).Watermark
                    && bucket.Id.Stamp <= StateSnapshot.MaxCounter;
            default:
                return false;
        }
    }

    public override bool AreLoadedRecordsConsistent() => _scopeNames.Keys.All(HasBuckets);

    /// <summary>
    /// Returns the time span of the buckets for a retention time. It is rounded down to a power of two, so that similar
    /// retention times share their buckets. Otherwise, each change of the retention would create new ones.
    /// </summary>
    private static long GetBucketMs(long retentionMs) => 1L << (int)long.Log2(retentionMs / MinBucketsPerRetention);

    private static HistoryKey ToKey(ulong scope, KeyDigest digest) =>
        new(scope, (ulong)(digest.Value >> 64), (ulong)digest.Value);

    private static HistoryReadException MissingMessage(string scope, long offset) =>
        new($"The history lacks offset {offset} of '{scope}'.");

    /// <remarks>
    /// A bucket stores when its time span ends, but not when it begins. The length of the span is a power of two that
    /// divides the end. This method assumes the longest such length, so it can return true too early, but never too
    /// late.
    /// </remarks>
    private bool MayHaveExpiredKeys(UsageBucket bucket)
    {
        var endMs = bucket.Id.Stamp;
        var longestMs = Math.Min(endMs & -endMs, GetBucketMs(IdempotencyKeyRules.MaxRetentionMs));
        return bucket.IsExpiring && endMs - longestMs < core.Progress.ClusterTimeMs;
    }

    private HistoryKey GetMessageKey(string scope, long offset) =>
        new(_scopes.GetValueOrDefault(scope).Id, Partition: 0, (ulong)offset);

    private HistoryItem? FindKey(HistoryTable table, string scope, KeyDigest digest)
    {
        if (!_scopes.TryGetValue(scope, out var row))
        {
            return null;
        }

        // A lookup that finds nothing is not counted as a disk read. A store can rule out most unknown keys with the
        // filters that it keeps in memory.
        tracker.Work.CountRecords(1);
        if (Layers.Reader.Find(table, ToKey(row.Id, digest)) is not { } item)
        {
            return null;
        }

        tracker.Work.CountDiskRead();
        return item.Stamp >= row.Watermark ? item : null;
    }

    private ulong GetOrCreateScope(string name)
    {
        if (!_scopes.TryGetValue(name, out var row))
        {
            _lastScope.Update(new LastScopeRow(_lastScope.Row.Id + 1));
            row = new ScopeRow(_lastScope.Row.Id, name, Watermark: 0);
            _scopes.Set(name, row);
            _scopeNames.Add(row.Id, name);
        }

        return row.Id;
    }

    /// <summary>Returns the hash of the item, which the caller must add to its bucket.</summary>
    private ulong AddToTail(HistoryTable table, in HistoryItem item)
    {
        Layers.Tail.Add(table, item);
        AddedBytes += MemoryHistory.BytesPerItem + item.Value.Length;
        tracker.Work.CountRecords(1);
        return item.ComputeHash();
    }

    private void AddToBucket(in UsageBucket added)
    {
        if (!_buckets.TryGetValue(added.Id, out var bucket))
        {
            _bucketsByScope.Add(added.Id);
            if (added.IsExpiring)
            {
                _bucketsByExpiry.Add(added.Id);
            }
        }

        Counts = Counts.Plus(added.Counts);
        CountExpiringKeys(added.Id.Scope, added.Counts.ExpiringKeys);
        _buckets.Set(
            added.Id,
            new UsageBucket(
                added.Id,
                bucket.Counts.Plus(added.Counts),
                bucket.ValueBytes + added.ValueBytes,
                bucket.HashSum + added.HashSum
            )
        );
    }

    private void RemoveBucket(BucketId id)
    {
        var bucket = _buckets.GetValueOrDefault(id);
        Counts = Counts.Minus(bucket.Counts);
        CountExpiringKeys(id.Scope, -bucket.Counts.ExpiringKeys);
        Layers.HasDeletions = true;
        _buckets.Remove(id);
        _bucketsByScope.Remove(id);
        _bucketsByExpiry.Remove(id);
        if (!HasBuckets(id.Scope) && _scopeNames.Remove(id.Scope, out var name))
        {
            _scopes.Remove(name);
        }
    }

    private void CountExpiringKeys(ulong scope, long change)
    {
        var count = _expiringKeysByScope.GetValueOrDefault(scope) + change;
        if (count > 0)
        {
            _expiringKeysByScope[scope] = count;
        }
        else
        {
            _expiringKeysByScope.Remove(scope);
        }
    }

    /// <remarks>
    /// This reads <c>Min</c> instead of <c>Count</c>, because counting a view of a sorted set visits all of its
    /// elements.
    /// </remarks>
    private bool HasBuckets(ulong scope) => GetBuckets(scope).Min != default;

    private SortedSet<BucketId> GetBuckets(ulong scope) =>
        _bucketsByScope.GetViewBetween(new BucketId(scope, 0, 0), new BucketId(scope, long.MaxValue, 0));

    private HistoryRetention CaptureRetention() =>
        new()
        {
            WatermarksByScope = _scopes.Values.ToDictionary(static row => row.Id, static row => row.Watermark),
            MessageBytes = quotas.GetUsage(QuotaResource.Messages).Plus(quotas.GetUsage(QuotaResource.Audit)).DiskBytes,
            LastScope = _lastScope.Row.Id,
            ClusterTimeMs = core.Progress.ClusterTimeMs,
        };

    /// <summary>Adds items to one bucket. It updates the bucket's row only once, when it is disposed.</summary>
    public ref struct Writer(HistoryModule history, BucketId bucket)
    {
        private HistoryCounts _counts;
        private long _valueBytes;
        private ulong _hashSum;

        /// <summary>Adds a record at an offset that has none.</summary>
        public void AddRecord(ulong partition, ulong offset, ReadOnlyMemory<byte> value) =>
            Add(HistoryTable.Records, new HistoryKey(bucket.Scope, partition, offset), value);

        /// <summary>Adds a new idempotency key, which is deleted together with the records of this writer.</summary>
        public void AddPermanentKey(KeyDigest digest, ReadOnlyMemory<byte> value) =>
            Add(HistoryTable.PermanentKeys, ToKey(bucket.Scope, digest), value);

        public readonly void Dispose() => history.AddToBucket(new UsageBucket(bucket, _counts, _valueBytes, _hashSum));

        private void Add(HistoryTable table, HistoryKey key, ReadOnlyMemory<byte> value)
        {
            var item = new HistoryItem(key, bucket.Stamp, value);
            _hashSum += history.AddToTail(table, item);
            _counts = _counts.Plus(HistoryCounts.One(table));
            _valueBytes += value.Length;
        }
    }
}
