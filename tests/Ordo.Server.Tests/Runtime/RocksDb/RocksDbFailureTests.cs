using Ordo.StateMachine;
using Ordo.Storage;
using Ordo.Storage.RocksDb;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests how the store reports a full disk and damage, and how it recovers.</summary>
public sealed class RocksDbFailureTests : IDisposable
{
    private const HistoryTable Table = HistoryTable.PermanentKeys;
    private const int ValueBytes = 20_000;

    private static readonly HistoryKey SavedKey = new(1, Partition: 0, Offset: 1);

    private readonly RocksDbDriver _driver = new();

    [Theory]
    [InlineData("IO error: While appending to file: 9.sst: No space left on device", typeof(DiskFullException))]
    [InlineData("IO error: While appending to file: 9.sst: Disk quota exceeded", typeof(DiskFullException))]
    [InlineData("IO error: While fsync: 9.sst: Input/output error", typeof(IOException))]
    [InlineData("IO error: While pread offset 0 len 53: 9.sst: Input/output error", typeof(HistoryReadException))]
    [InlineData("IO error: ReadFile failed: 9.sst", typeof(HistoryReadException))]
    [InlineData("IO error: No such file or directory: 9.sst", typeof(HistoryReadException))]
    [InlineData("Corruption: block checksum mismatch", typeof(HistoryReadException))]
    public void Error_of_RocksDB_is_classified_by_its_text(string text, Type type)
    {
        var failure = RocksDbApi.CreateException($"{text}.");

        Assert.IsType(type, failure);
        Assert.Equal($"The history store failed: {text}.", failure.GetBaseException().Message);
    }

    [Fact]
    public void Failure_of_the_file_system_is_classified_by_its_type()
    {
        const int WindowsDiskFull = unchecked((int)0x80070070);
        AddKey(stamp: 1);

        Assert.IsType<HistoryReadException>(SaveWith(new FileNotFoundException()));
        Assert.IsType<HistoryReadException>(SaveWith(new DirectoryNotFoundException()));
        Assert.IsType<DiskFullException>(SaveWith(new IOException("Full.", WindowsDiskFull)));
        Assert.IsType<IOException>(SaveWith(new IOException()));

        Exception? SaveWith(Exception failure)
        {
            _driver.Disk.FailAt(RocksDbStep.CreateDirectory, failure);
            return Record.Exception(Save);
        }
    }

    [Theory]
    [InlineData(ValueBytes)] // RocksDB buffers the file, and fails when it is finished.
    [InlineData(3_000_000)]
    public void Save_succeeds_after_a_real_write_has_found_the_disk_full(int valueBytes)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test needs /dev/full.");
        SaveKey();
        File.CreateSymbolicLink(Path.Combine(_driver.LivePath, "tail-2"), "/dev/full");
        _driver.Add(Table, stamp: 2, count: 3, valueBytes);
        _driver.Freeze();

        Assert.Throws<DiskFullException>(Save);
        Assert.NotNull(_driver.Store.Find(Table, SavedKey));

        Save();
        _driver.Restart();
        Assert.Equal(4, _driver.CountStored(Table));
    }

    [Fact]
    public void Store_is_readable_after_a_real_open_has_found_the_disk_full()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test needs /dev/full.");
        SaveKey();
        _driver.Disk.RunAt(RocksDbStep.Open, () =>
            File.CreateSymbolicLink(Path.Combine(_driver.LivePath, "000000.dbtmp"), "/dev/full")
        );

        _driver.Restart();

        Assert.NotNull(_driver.Store.Find(Table, SavedKey));
        _driver.Disk.OnAnyStep = null;
        _driver.Disk.ReportedFreeBytes = 0;
        Assert.Throws<DiskFullException>(Save);
    }

    [Fact]
    public void First_database_is_not_opened_for_reading_only()
    {
        AddKey(stamp: 1);
        _driver.Disk.FailAt(RocksDbStep.Open, new DiskFullException("test"));

        Assert.Throws<DiskFullException>(Save);

        Assert.False(Path.Exists(_driver.Disk.HistoryPath));
    }

    [Theory]
    [InlineData(nameof(RocksDbStep.Open))]
    [InlineData(nameof(RocksDbStep.EnableCompaction))]
    public void Read_only_database_is_replaced_only_when_the_new_items_fit(string step)
    {
        const int NeededBytes = (256 * 1024) + (2 * (RocksDbItems.KeyBytes + ValueBytes));
        SaveKey();
        _driver.Disk.FailAt(Enum.Parse<RocksDbStep>(step), new DiskFullException("test"));
        _driver.Restart();
        _driver.Disk.OnAnyStep = null;
        AddKey(stamp: 2);
        AddKey(stamp: 3);

        _driver.Disk.ReportedFreeBytes = NeededBytes - 1;
        Assert.Throws<DiskFullException>(Save);

        _driver.Disk.ReportedFreeBytes = NeededBytes;
        Save();
        Assert.Equal(3, _driver.CountStored(Table));
    }

    [Fact]
    public void Files_of_a_failed_save_are_freed_once_even_without_free_space()
    {
        SaveKey();
        AddKey(stamp: 2);
        _driver.Disk.FailAt(RocksDbStep.IngestTable, new DiskFullException("test"));
        Assert.Throws<DiskFullException>(Save);
        _driver.Disk.ReportedFreeBytes = 0;
        var openCount = 0;
        _driver.Disk.RunAt(RocksDbStep.Open, () => throw new DiskFullException($"attempt {++openCount}"));

        Assert.Throws<DiskFullException>(Save);
        Assert.Throws<DiskFullException>(Save);

        Assert.Equal(1, openCount);
        Assert.Single(Directory.GetFiles(_driver.LivePath, "*.sst"));
    }

    [Fact]
    public void Successful_saves_keep_their_database_and_store_each_tail_once()
    {
        SaveKey();
        var path = _driver.LivePath;
        AddKey(stamp: 2);
        _driver.Disk.OnAnyStep = step =>
        {
            if (step == nameof(IDisk.FlushDirectory))
            {
                throw new DiskFullException("test");
            }
        };
        Assert.Throws<DiskFullException>(Save);
        _driver.Disk.OnAnyStep = null;

        Save();

        Assert.Equal(path, _driver.LivePath);
        Assert.Equal(2, _driver.SavedTables.Count);
    }

    [Theory]
    [InlineData(nameof(RocksDbStep.IngestTable), nameof(RocksDbStep.ListFiles))]
    [InlineData(nameof(RocksDbStep.ListFiles), nameof(RocksDbStep.ExportTable))]
    public void Canceled_save_stops_before_the_next_table(string step, string laterStep)
    {
        AddKey(stamp: 1);
        using var stop = new CancellationTokenSource();
        _driver.Disk.OnAnyStep = name =>
        {
            Assert.NotEqual(laterStep, name);
            if (name == step)
            {
                stop.Cancel();
            }
        };

        Assert.Throws<OperationCanceledException>(() => _driver.Save(stop.Token));
    }

    [Theory]
    [InlineData("*.sst", false, "checksum")]
    [InlineData("*.sst", true, "checksum")]
    [InlineData("MANIFEST-*", false, "Corruption")]
    [InlineData("MANIFEST-*", true, "truncated")]
    public void Damaged_live_file_never_reaches_a_snapshot(string pattern, bool isTruncated, string reason)
    {
        AddKey(stamp: 1);
        _driver.Disk.RunAt(RocksDbStep.ListFiles, () =>
            Damage(Directory.GetFiles(_driver.LivePath, pattern).Max()!, isTruncated)
        );

        Assert.Contains(reason, Assert.Throws<HistoryReadException>(Save).Message, StringComparison.Ordinal);

        Assert.Null(_driver.Snapshots.Latest);
    }

    [Fact]
    public void Table_that_is_damaged_before_its_ingestion_is_rejected()
    {
        AddKey(stamp: 1);
        _driver.Disk.RunAt(RocksDbStep.FinishTable, () =>
            Damage(Path.Combine(_driver.LivePath, "tail-1"), isTruncated: false)
        );

        Assert.Throws<HistoryReadException>(Save);
    }

    [Theory]
    [InlineData("MANIFEST-", false)]
    [InlineData(".sst", true)]
    public void Start_names_a_damaged_manifest_or_a_truncated_table(string name, bool isTruncated)
    {
        SaveKey();
        var file = _driver.Snapshots.Latest!.Files.Single(file => file.Name.Contains(name, StringComparison.Ordinal));
        _driver.Store.Dispose();
        Damage(Path.Combine(_driver.Disk.DataPath, file.Path), isTruncated);

        var failure = Assert.Throws<HistoryReadException>(() => _driver.Restart());

        Assert.IsType<CorruptSnapshotException>(failure.InnerException);
        Assert.False(Path.Exists(_driver.Disk.HistoryPath));
    }

    [Fact]
    public void Damaged_block_fails_each_read_but_not_the_start()
    {
        SaveKey();
        Damage(Path.Combine(_driver.Disk.DataPath, Assert.Single(_driver.SavedTables).Path), isTruncated: false);

        _driver.Restart();

        Assert.Throws<HistoryReadException>(() => _driver.Store.Find(Table, SavedKey));
        Assert.Throws<HistoryReadException>(() => _driver.Store.FindPresent(Table, [SavedKey, default]));
        Assert.Throws<HistoryReadException>(() => _driver.Store.FindPresent(Table, [default, SavedKey]));
        Assert.Throws<HistoryReadException>(() => _driver.CountStored(Table));
    }

    [Fact]
    public async Task Damage_that_a_rewrite_finds_is_reported_by_the_next_save()
    {
        _driver.Add(Table, stamp: 1, count: 9, ValueBytes);
        _driver.FreezeAndSave();
        Damage(Path.Combine(_driver.Disk.DataPath, Assert.Single(_driver.SavedTables).Path), isTruncated: false);
        AddKey(stamp: 10);
        _driver.Watermarks[1] = 10;
        _driver.FreezeAndSave();

        Assert.False(await _driver.ReclaimAsync(isUrgent: false));

        Assert.True(await _driver.ReclaimAsync(isUrgent: false));
        Assert.Throws<HistoryReadException>(Save);
    }

    [Fact]
    public void Files_of_another_kind_of_store_are_not_read_as_an_empty_history()
    {
        var file = _driver.Snapshots.AddFile("other-0", writer => writer.Write([1]));

        Assert.Throws<HistoryReadException>(() => new RocksDbHistoryStore(_driver.Disk, _driver.Snapshots, [file]));
    }

    [Theory]
    [InlineData(RocksDbItems.KeyBytes, 1, true)]
    [InlineData(RocksDbItems.KeyBytes, 0, false)]
    [InlineData(RocksDbItems.KeyBytes + 1, 1, false)]
    public void Compaction_never_drops_a_malformed_item(int keyBytes, int valueBytes, bool isDropped) =>
        Assert.Equal(isDropped, RocksDbItems.IsDeleted(new byte[keyBytes], new byte[valueBytes], (_, _) => false));

    [Fact]
    public void Malformed_key_or_value_is_damage()
    {
        Assert.Throws<HistoryReadException>(() => RocksDbItems.ReadKey(new byte[RocksDbItems.KeyBytes + 1]));
        Assert.Throws<HistoryReadException>(() => RocksDbItems.Read(SavedKey, []));
    }

    [Theory]
    [InlineData(HistoryTable.Records, 0, 1, 4)]
    [InlineData(HistoryTable.Records, 0, 5, 4 + 16)]
    [InlineData(HistoryTable.Messages, 0, 1, 1024)]
    [InlineData(HistoryTable.Messages, 0, 1025, 2048)]
    [InlineData(HistoryTable.Messages, (64 * 1024) - 1, 1, 2)] // With their stamps, two fill a batch.
    public void Scan_of_a_closed_store_fails_at_the_end_of_its_batch(
        HistoryTable table,
        int valueBytes,
        int countBeforeClosing,
        int totalCount
    )
    {
        _driver.Add(table, stamp: 1, totalCount + 1, valueBytes);
        _driver.FreezeAndSave();
        var count = 0;

        Assert.Throws<HistoryReadException>(() =>
        {
            foreach (var _ in _driver.Store.Scan(table, SavedKey, isDescending: false))
            {
                if (++count == countBeforeClosing)
                {
                    _driver.Store.Dispose();
                }
            }
        });

        Assert.Equal(totalCount, count);
    }

    [Fact]
    public void Closed_store_cannot_save()
    {
        AddKey(stamp: 1);

        _driver.Store.Dispose();

        Assert.Throws<ObjectDisposedException>(Save);
    }

    public void Dispose() => _driver.Dispose();

    private static void Damage(string path, bool isTruncated)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        var middle = RandomAccess.GetLength(file) / 2;
        if (isTruncated)
        {
            RandomAccess.SetLength(file, middle);
        }
        else
        {
            RandomAccess.Write(file, "damage"u8, middle);
        }
    }

    private void AddKey(long stamp)
    {
        _driver.Add(Table, stamp, count: 1, ValueBytes);
        _driver.Freeze();
    }

    private void SaveKey()
    {
        AddKey(stamp: 1);
        Save();
    }

    private void Save() => _driver.Save(CancellationToken.None);
}
