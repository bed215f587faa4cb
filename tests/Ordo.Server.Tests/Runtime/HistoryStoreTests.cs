using System.Security.Cryptography;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;
using Ordo.Storage.RocksDb;

namespace Ordo.Server.Tests.Runtime;

public sealed class SimpleHistoryStoreTests() : HistoryStoreTests(_ => new MemoryDisk());

public sealed class RocksDbHistoryStoreTests() : HistoryStoreTests(path => PosixDisk.CreateDirectory(path))
{
    [Fact]
    public async Task Second_rewrite_of_a_table_waits_for_a_pause()
    {
        AddItems(stamp: 1, count: 100);
        AddItems(stamp: 3, count: 10);
        AddItems(stamp: 5, count: 1);
        Save();
        var callCount = 0;

        await DeleteAndReclaimAsync(stamp: 2);
        Assert.Equal(2, callCount); // One call starts the rewrite, and the next one reports it.

        await DeleteAndReclaimAsync(stamp: 4);
        Assert.Equal(2 + 15, callCount);

        async Task DeleteAndReclaimAsync(long stamp)
        {
            DeleteBefore(stamp);
            Save();
            while (++callCount < 100 && !Store.ReclaimSpace(isUrgent: false))
            {
                await Eventually.TrueAsync("no rewrite is running", () => !((RocksDbHistoryStore)Store).IsRewriting);
            }
        }
    }

    [Fact]
    public void Files_that_do_not_form_one_database_are_never_read_as_a_shorter_history()
    {
        AddItems(stamp: 1, count: 5);
        var older = SaveWithoutPublishing();
        AddItems(stamp: 2, count: 5);
        var tables = SaveWithoutPublishing().Where(file => RocksDbDirectory.IsTable(file.Name)).ToList();

        // RocksDB itself accepts both an outdated manifest and a directory without one.
        Assert.Throws<HistoryReadException>(() => Open([.. older.UnionBy(tables, file => file.Name)]));
        Assert.Throws<HistoryReadException>(() => Open(tables));
    }

    [Fact]
    public void Closed_store_never_reports_an_item_as_absent()
    {
        var store = Open([]);

        store.Dispose();

        Assert.Throws<HistoryReadException>(() => store.Find(HistoryTable.PermanentKeys, default));
    }
}

/// <summary>The contract of <see cref="IHistoryStore"/>. Each store is compared with a history in memory.</summary>
public abstract class HistoryStoreTests : IDisposable
{
    /// <summary>The tables that accept any key and stamp.</summary>
    private static readonly HistoryTable[] Tables =
    [
        HistoryTable.Records,
        HistoryTable.PermanentKeys,
        HistoryTable.ExpiringKeys,
    ];

    private readonly TemporaryFolder _folder = new();
    private readonly MemoryHistory _model = new();
    private readonly SnapshotStore _snapshots;
    private MemoryHistory _tail = new();
    private HistoryRetention _retention = HistoryRetention.All;

    protected HistoryStoreTests(Func<string, IDisk> createDisk)
    {
        _snapshots = SnapshotStore.Open(createDisk(_folder.Path), default);
        Store = DataDirectories.OpenHistoryStore(_snapshots, []);
    }

    protected IHistoryStore Store { get; private set; }

    private long SavedBytes => _snapshots.Latest!.TotalBytes;

    private HistoryCounts Counts =>
        new(
            Count(HistoryTable.Records),
            Count(HistoryTable.PermanentKeys),
            Count(HistoryTable.ExpiringKeys),
            Count(HistoryTable.Messages)
        );

    [Theory]
    [Tier(TestTier.Integration)]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void Random_operations_match_the_model(ulong seed)
    {
        var random = new SeededRandom(seed);
        for (var round = 1; round <= 20; round++)
        {
            for (var count = random.Next(200); count > 0; count--)
            {
                Add(Tables[random.Next(Tables.Length)], NextKey(), stamp: round, valueBytes: random.Next(40));
            }

            DeleteBefore(Math.Max(0, round - 8));
            Save();
            Store.ReclaimSpace(isUrgent: false);
            if (random.NextBool(0.15))
            {
                Restart();
            }

            foreach (var table in Tables)
            {
                AssertMatches(table, reader => reader.ReadAll(table));
                var keys = Enumerable.Range(0, 50).Select(_ => NextKey()).ToList();
                AssertMatches(table, reader => keys.Select(key => reader.Find(table, key)).OfType<HistoryItem>());
                AssertMatches(table, reader =>
                {
                    var present = reader.FindPresent(table, [.. keys]);
                    var presentKeys = keys.Where((_, index) => (present & (1UL << index)) != 0);
                    return presentKeys.Select(key => reader.Find(table, key)).OfType<HistoryItem>();
                });
                AssertMatches(HistoryTable.Records, reader =>
                    reader.Scan(HistoryTable.Records, keys[0], isDescending: false)
                );
                AssertMatches(HistoryTable.Records, reader =>
                    reader.Scan(HistoryTable.Records, keys[0], isDescending: true)
                );
            }
        }

        // The offsets include 0 and the largest value.
        HistoryKey NextKey() =>
            new((ulong)random.Next(2) + 1, (ulong)random.Next(2), unchecked((ulong)(random.Next(60) - 30)));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Messages_of_any_size_match_the_model()
    {
        const HistoryTable Table = HistoryTable.Messages;
        const int SegmentLength = 3;
        var random = new SeededRandom(1);
        for (var round = 0; round < 20; round++)
        {
            var offset = round * SegmentLength;
            AddSegment(scope: 1, offset, SegmentLength, valueBytes: round % 8 == 0 ? 1_000_000 : random.Next(70_000));
            AddSegment(scope: 2, offset, SegmentLength, valueBytes: random.Next(40));
            AddSegment(scope: 3, offset, SegmentLength, valueBytes: random.Next(2000));
            RetainMessages(
                new()
                {
                    [1] = Math.Max(0, offset - SegmentLength),
                    [2] = 0,
                    [3] = offset,
                }
            );
            Save();
            Store.ReclaimSpace(isUrgent: false);
            if (round % 7 == 1)
            {
                Restart();
            }

            AssertMatches(Table, reader => reader.ReadAll(Table));
            var middle = new HistoryKey(1, Partition: 0, (ulong)offset + 1);
            HistoryKey[] keys = [middle, middle with { Offset = 1000 }, new(2, 0, 0), middle with { Scope = 3 }];
            AssertMatches(Table, reader => keys.Select(key => reader.Find(Table, key)).OfType<HistoryItem>());
            AssertMatches(Table, reader => keys.SelectMany(key => reader.Scan(Table, key, isDescending: false)));
        }
    }

    [Theory]
    [InlineData(1UL, 30)] // The first message after the trimmed ones.
    [InlineData(3UL, 0)] // The first message after deleted scopes.
    public async Task Saving_frees_a_file_of_trimmed_messages_but_keeps_one_at_the_boundary(ulong scope, int offset)
    {
        const int MessageBytes = 200_000;
        AddSegment(scope: 1, offset: 0, count: 20, MessageBytes);
        AddSegment(scope: 1, offset: 20, count: 10, MessageBytes);
        AddSegment(scope, offset, count: 1, MessageBytes);
        Save();

        // RocksDB deletes only compacted files by range. This rewrite leaves one, and no other rewrite follows.
        RetainMessages(new() { [1] = 20, [3] = 0 });
        Save();
        await ReclaimUntilAsync(12 * MessageBytes);
        Restart();
        Assert.False(Store.ReclaimSpace(isUrgent: false));

        RetainMessages(new() { [scope] = offset });
        Save();
        Restart();
        var kept = Store.Find(HistoryTable.Messages, new HistoryKey(scope, Partition: 0, (ulong)offset));
        Assert.Equal(MessageBytes, kept?.Value.Length);

        AddSegment(scope, offset + 1, count: 1, valueBytes: 10);
        RetainMessages(new() { [scope] = offset + 1 });
        Save();
        Assert.InRange(SavedBytes, 0, MessageBytes);
        Restart();
        Assert.Equal(10, Assert.Single(Store.ReadAll(HistoryTable.Messages)).Value.Length);
    }

    [Fact]
    public void Restart_forgets_what_no_snapshot_lists()
    {
        AddItems(stamp: 1, count: 5);
        Save();
        AddItems(stamp: 2, count: 7);
        Store.Save(Freeze(), _snapshots, CancellationToken.None);
        Assert.Equal(12, Store.ReadAll(HistoryTable.Records).Count());

        Restart();

        Assert.Equal(5, Store.ReadAll(HistoryTable.Records).Count());
    }

    [Fact]
    public void Failed_save_can_be_repeated_after_an_unpublished_one()
    {
        AddItems(stamp: 1, count: 5);
        Store.Save(Freeze(), _snapshots, CancellationToken.None);
        _snapshots.DeleteUnusedFiles();
        AddItems(stamp: 2, count: 5);
        var update = Freeze();

        Assert.Throws<OperationCanceledException>(() =>
            Store.Save(update, _snapshots, new CancellationToken(canceled: true))
        );
        Assert.False(update.Tails[0].IsStored);
        Store.Save(update, _snapshots, CancellationToken.None);

        Assert.True(update.Tails[0].IsStored);
        Assert.All(Tables, table => AssertMatches(table, reader => reader.ReadAll(table)));
    }

    [Fact]
    public async Task Deleted_items_leave_the_snapshot_of_an_idle_member()
    {
        AddItems(stamp: 1, count: 5000);
        AddItems(stamp: 5, count: 3);
        Save();
        var bytesBefore = SavedBytes;
        DeleteBefore(2);
        Save();
        Restart();

        await ReclaimUntilAsync(bytesBefore / 10);

        Restart();
        Assert.All(Tables, table => Assert.Equal(3, Store.ReadAll(table).Count()));
        Assert.False(Store.ReclaimSpace(isUrgent: false));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Damaged_or_missing_item_is_never_reported_as_absent(bool isMissing)
    {
        var key = new HistoryKey(1, 2, 3);
        Add(HistoryTable.PermanentKeys, key, stamp: 1, valueBytes: 20_000);
        Save();
        var path = _snapshots.Latest!.HistoryFiles.MaxBy(file => file.SizeBytes)!.Path;
        if (isMissing)
        {
            _snapshots.Disk.DeleteFile(path);
        }
        else
        {
            using var handle = _snapshots.Disk.OpenFile(path);
            handle.Write(1000, "damage"u8);
        }

        Assert.True(Assert.Throws<CorruptSnapshotException>(() => _snapshots.Scrub().Sum()).IsHistory);
        Assert.Throws<HistoryReadException>(() =>
        {
            Restart();
            Store.Find(HistoryTable.PermanentKeys, key);
        });
        Assert.Throws<HistoryReadException>(() =>
        {
            Restart();
            Store.FindPresent(HistoryTable.PermanentKeys, [default, key, key]);
        });
        Assert.Throws<HistoryReadException>(() =>
        {
            Restart();
            return Store.ReadAll(HistoryTable.PermanentKeys).Count();
        });
    }

    public void Dispose()
    {
        Store.Dispose();
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    protected void AddItems(long stamp, int count)
    {
        for (var offset = 0; offset < count; offset++)
        {
            var key = new HistoryKey(1, (ulong)stamp, (ulong)offset);
            Array.ForEach(Tables, table => Add(table, key, stamp, valueBytes: 20));
        }
    }

    protected void DeleteBefore(long stamp) =>
        _retention = new HistoryRetention
        {
            WatermarksByScope = new Dictionary<ulong, long> { [1] = stamp },
            LastScope = 1,
            ClusterTimeMs = stamp,
        };

    protected void Save() =>
        _snapshots.Save(
            index: 1,
            term: 1,
            writer => writer.Write([1]),
            () => Store.Save(Freeze(), _snapshots, CancellationToken.None)
        );

    protected IReadOnlyList<SnapshotFile> SaveWithoutPublishing() =>
        Store.Save(Freeze(), _snapshots, CancellationToken.None);

    protected IHistoryStore Open(IReadOnlyList<SnapshotFile> files) =>
        DataDirectories.OpenHistoryStore(_snapshots, files);

    private void AddSegment(ulong scope, int offset, int count, int valueBytes)
    {
        foreach (var next in Enumerable.Range(offset, count))
        {
            Add(HistoryTable.Messages, new HistoryKey(scope, Partition: 0, (ulong)next), stamp: offset, valueBytes);
        }
    }

    /// <summary>Trims the scopes 1 to 3, and deletes those that have no watermark.</summary>
    private void RetainMessages(Dictionary<ulong, long> watermarks) =>
        _retention = new HistoryRetention
        {
            WatermarksByScope = watermarks,
            LastScope = 3,
            MessageBytes = _model
                .ReadAll(HistoryTable.Messages)
                .Where(item => item.Stamp >= watermarks.GetValueOrDefault(item.Key.Scope, long.MaxValue))
                .Sum(item => item.Value.Length + RocksDbItems.KeyBytes),
        };

    /// <remarks>The store counts its pauses in calls, so a limited number of calls must be enough.</remarks>
    private async Task ReclaimUntilAsync(long maxBytes)
    {
        for (var callCount = 0; callCount < 100 && SavedBytes >= maxBytes; callCount++)
        {
            if (Store.ReclaimSpace(isUrgent: false))
            {
                Save();
            }

            await Eventually.TrueAsync("no rewrite is running", () =>
                Store is not RocksDbHistoryStore { IsRewriting: true }
            );
        }

        Assert.InRange(SavedBytes, 0, maxBytes - 1);
    }

    private void Add(HistoryTable table, HistoryKey key, long stamp, int valueBytes)
    {
        var item = new HistoryItem(key, stamp, Enumerable.Repeat((byte)stamp, valueBytes).ToArray());
        _model.Add(table, item);
        _tail.Add(table, item);
    }

    private HistoryUpdate Freeze()
    {
        var update = new HistoryUpdate(Store, [new FrozenTail(_tail)], _retention, Counts);
        _tail = new MemoryHistory();
        return update;
    }

    private void Restart()
    {
        Store.Dispose();
        Store = DataDirectories.OpenHistoryStore(_snapshots, _snapshots.Latest!.HistoryFiles);
        Store.SetRetention(_retention, Counts);
    }

    private int Count(HistoryTable table) => DescribeRetained(table, _model.ReadAll(table)).Count;

    private void AssertMatches(HistoryTable table, Func<IHistoryReader, IEnumerable<HistoryItem>> read) =>
        Assert.Equal(DescribeRetained(table, read(_model)), DescribeRetained(table, read(Store)));

    private List<string> DescribeRetained(HistoryTable table, IEnumerable<HistoryItem> items) =>
        [
            .. items
                .Where(item => _retention.IsRetained(table, item.Key.Scope, item.Stamp))
                .Select(item => $"{item.Key} {item.Stamp} {Convert.ToHexString(SHA256.HashData(item.Value.Span))}"),
        ];
}
