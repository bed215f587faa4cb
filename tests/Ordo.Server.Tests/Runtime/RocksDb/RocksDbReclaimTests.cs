using Ordo.StateMachine;
using Ordo.Storage;
using Ordo.Storage.RocksDb;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests when the store rewrites a table, and when it asks for a snapshot.</summary>
public sealed class RocksDbReclaimTests : IDisposable
{
    private const int Mebibyte = 1024 * 1024;
    private const int PauseCalls = 15;

    /// <summary>With its key and a small stamp, an item with a value of this size takes 128 KiB.</summary>
    private const int LargeValueBytes = (Mebibyte / 8) - RocksDbItems.KeyBytes - 1;

    private readonly RocksDbDriver _driver = new();

    [Theory]
    [InlineData(HistoryTable.Records, 1, true)]
    [InlineData(HistoryTable.PermanentKeys, 1, true)]
    [InlineData(HistoryTable.ExpiringKeys, 4, false)]
    [InlineData(HistoryTable.ExpiringKeys, 6, true)]
    [InlineData(HistoryTable.Messages, 4, false)]
    [InlineData(HistoryTable.Messages, 6, true)]
    public async Task Table_is_rewritten_if_enough_was_deleted(HistoryTable table, int deletedCount, bool isRewritten)
    {
        SaveAndDelete(table, deletedCount, retainedCount: 10, valueBytes: 100);

        Assert.Equal(isRewritten, await CountCallsUntilSaveIsDueAsync(isUrgent: false) is not null);

        Assert.Equal(isRewritten ? 10 : 10 + deletedCount, _driver.CountStored(table));
        _driver.FreezeAndSave();
        Assert.Null(await CountCallsUntilSaveIsDueAsync(isUrgent: false));
    }

    [Theory]
    [InlineData(HistoryTable.ExpiringKeys, 7, 20, false)] // Less than 1 MiB.
    [InlineData(HistoryTable.ExpiringKeys, 8, 20, true)]
    [InlineData(HistoryTable.ExpiringKeys, 9, 64, false)] // Less than an eighth.
    [InlineData(HistoryTable.ExpiringKeys, 9, 63, true)]
    [InlineData(HistoryTable.Messages, 7, 20, false)]
    [InlineData(HistoryTable.Messages, 9, 20, true)]
    public async Task Scarce_space_lowers_the_threshold(
        HistoryTable table,
        int deletedCount,
        int retainedCount,
        bool isRewritten
    )
    {
        SaveAndDelete(table, deletedCount, retainedCount, LargeValueBytes);
        Assert.Null(await CountCallsUntilSaveIsDueAsync(isUrgent: false));

        Assert.Equal(isRewritten ? 2 : null, await CountCallsUntilSaveIsDueAsync(isUrgent: true));

        Assert.Equal(isRewritten ? retainedCount : retainedCount + deletedCount, _driver.CountStored(table));
        Assert.False(await _driver.ReclaimAsync(isUrgent: false));
        _driver.FreezeAndSave();
        Assert.Null(await CountCallsUntilSaveIsDueAsync(isUrgent: true));
    }

    [Theory]
    [InlineData(false, PauseCalls + 1)]
    [InlineData(true, 2)]
    public async Task Deleted_messages_count_by_their_size(bool isUrgent, int callCount)
    {
        _driver.Add(HistoryTable.Messages, stamp: 1, count: 9, LargeValueBytes);
        _driver.Add(HistoryTable.Messages, stamp: 10, count: 100);
        _driver.FreezeAndSave();

        DeleteBefore(10);

        Assert.Equal(callCount, await CountCallsUntilSaveIsDueAsync(isUrgent));
    }

    [Theory]
    [InlineData(HistoryTable.Messages)]
    [InlineData(HistoryTable.Records)]
    public async Task Purge_removes_a_single_deleted_item_without_a_pause(HistoryTable table)
    {
        _driver.Add(table, stamp: 1, count: 1);
        _driver.Add(table, stamp: 2, count: 1);
        _driver.Add(table, stamp: 3, count: 100);
        _driver.FreezeAndSave();

        // The first purge leaves the messages on the last level, and starts the pause for the records.
        foreach (var (watermark, retainedCount) in new[] { (2, 101), (3, 100) })
        {
            DeleteBefore(watermark);
            _driver.Store.RequestPurge();
            Assert.Equal(2, await CountCallsUntilSaveIsDueAsync(isUrgent: false));
            _driver.FreezeAndSave();
            Assert.Equal(retainedCount, _driver.CountStored(table));
        }

        _driver.Store.RequestPurge();
        Assert.Null(await CountCallsUntilSaveIsDueAsync(isUrgent: false));
    }

    [Fact]
    public async Task Purge_keeps_the_message_files_that_have_no_deleted_item()
    {
        _driver.LastScope = 2;
        _driver.Watermarks[2] = 0;
        _driver.Add(HistoryTable.Messages, new HistoryItem(new HistoryKey(2, 0, 1), Stamp: 1, new byte[1000]));
        SaveAndDelete(HistoryTable.Messages, deletedCount: 1, retainedCount: 0, valueBytes: 20);
        await PurgeAsync();
        var untouched = Assert.Single(_driver.SavedTables);
        _driver.Add(HistoryTable.Messages, stamp: 2, count: 1);
        _driver.FreezeAndSave();
        DeleteBefore(3);

        await PurgeAsync();

        Assert.Equal(untouched, Assert.Single(_driver.SavedTables));
    }

    [Fact]
    public async Task Purge_is_repeated_if_a_failed_save_loses_its_rewrite()
    {
        SaveAndDelete(HistoryTable.Messages, deletedCount: 1, retainedCount: 100, valueBytes: 20);
        _driver.Store.RequestPurge();
        Assert.Equal(2, await CountCallsUntilSaveIsDueAsync(isUrgent: false));
        _driver.Freeze();
        _driver.FailSave();
        _driver.FreezeAndSave();
        Assert.Equal(101, _driver.CountStored(HistoryTable.Messages));

        Assert.Equal(2, await CountCallsUntilSaveIsDueAsync(isUrgent: false));

        Assert.Equal(100, _driver.CountStored(HistoryTable.Messages));
    }

    [Fact]
    public async Task Stamps_of_small_messages_do_not_count_as_deleted_data()
    {
        // The disk budget does not count the stamps. Here they take more than 1 MiB, and a sixth of the table.
        _driver.Add(HistoryTable.Messages, stamp: 1L << 60, count: 120_000, valueBytes: 20);
        _driver.FreezeAndSave();

        Assert.Null(await CountCallsUntilSaveIsDueAsync(isUrgent: true));
    }

    [Fact]
    public async Task Messages_are_rewritten_only_after_their_surplus_has_lasted_for_a_pause()
    {
        _driver.Add(HistoryTable.Messages, stamp: 1, count: 10);
        _driver.Add(HistoryTable.Messages, stamp: 11, count: 1);
        _driver.FreezeAndSave();
        Assert.Null(await CountCallsUntilSaveIsDueAsync(isUrgent: false));
        _driver.FreezeAndSave();

        DeleteBefore(11);
        Assert.False(await _driver.ReclaimAsync(isUrgent: false));
        _driver.FreezeAndSave(); // Further snapshots do not restart the pause.

        Assert.Equal(PauseCalls, await CountCallsUntilSaveIsDueAsync(isUrgent: false));
    }

    [Theory]
    [InlineData(HistoryTable.PermanentKeys, 17)] // One call for each 5,000 items.
    [InlineData(HistoryTable.ExpiringKeys, PauseCalls)]
    public async Task Pause_grows_only_with_the_permanent_tables(HistoryTable table, int pauseCalls)
    {
        _driver.Add(table, stamp: 200_000, count: 17 * 5000, valueBytes: 0);
        _driver.Add(table, stamp: 1, count: 43_000, valueBytes: 0);
        _driver.FreezeAndSave();
        DeleteBefore(2);
        Assert.Equal(2, await CountCallsUntilSaveIsDueAsync(isUrgent: false));

        _driver.Add(table, stamp: 2, count: 43_000, valueBytes: 0);
        _driver.FreezeAndSave();
        DeleteBefore(3);

        Assert.Equal(pauseCalls, await CountCallsUntilSaveIsDueAsync(isUrgent: false));
    }

    [Theory]
    [InlineData(HistoryTable.Records)]
    [InlineData(HistoryTable.Messages)]
    public async Task Rewrite_waits_until_the_retained_items_fit_on_the_disk(HistoryTable table)
    {
        SaveAndDelete(table, deletedCount: 16, retainedCount: 8, LargeValueBytes);

        _driver.Disk.ReportedFreeBytes = Mebibyte;
        Assert.Null(await CountCallsUntilSaveIsDueAsync(isUrgent: true));

        _driver.Disk.ReportedFreeBytes = Mebibyte + 1000;
        Assert.Equal(2, await CountCallsUntilSaveIsDueAsync(isUrgent: true));
    }

    [Fact]
    public async Task Tables_that_do_not_fit_together_are_rewritten_with_a_snapshot_in_between()
    {
        _driver.Add(HistoryTable.ExpiringKeys, stamp: 1, count: 16, LargeValueBytes);
        _driver.Add(HistoryTable.ExpiringKeys, stamp: 17, count: 8, LargeValueBytes);
        SaveAndDelete(HistoryTable.Messages, deletedCount: 16, retainedCount: 8, LargeValueBytes);
        _driver.Disk.ReportedFreeBytes = 3 * Mebibyte / 2;

        Assert.Equal(2, await CountCallsUntilSaveIsDueAsync(isUrgent: true));
        Assert.Equal(8, _driver.CountStored(HistoryTable.ExpiringKeys));
        Assert.Equal(24, _driver.CountStored(HistoryTable.Messages));

        _driver.FreezeAndSave();
        Assert.Equal(2, await CountCallsUntilSaveIsDueAsync(isUrgent: true));
        Assert.Equal(8, _driver.CountStored(HistoryTable.Messages));
    }

    [Fact]
    public async Task Rewrite_that_fills_the_disk_is_repeated_in_a_new_database_after_a_pause()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test needs /dev/full.");
        SaveAndDelete(HistoryTable.Messages, deletedCount: 9, retainedCount: 20, LargeValueBytes);
        var failedPath = _driver.LivePath;
        var nextTables = Enumerable.Range(1, 100).Select(number => Path.Combine(failedPath, $"{number:D6}.sst"));
        var links = nextTables.Where(path => !File.Exists(path)).ToList();
        links.ForEach(path => File.CreateSymbolicLink(path, "/dev/full"));

        Assert.False(await _driver.ReclaimAsync(isUrgent: true));
        Assert.True(await _driver.ReclaimAsync(isUrgent: true));
        links.ForEach(File.Delete);
        Assert.Equal(29, _driver.CountStored(HistoryTable.Messages));

        // The first save would report any damage that the rewrite has found. The second one replaces the database.
        _driver.FreezeAndSave();
        Assert.True(await _driver.ReclaimAsync(isUrgent: true));
        _driver.FreezeAndSave();

        Assert.NotEqual(failedPath, _driver.LivePath);
        Assert.Equal(PauseCalls, await CountCallsUntilSaveIsDueAsync(isUrgent: true));
        Assert.Equal(20, _driver.CountStored(HistoryTable.Messages));
    }

    [Theory]
    [InlineData(0, true, false)]
    [InlineData(9, false, false)]
    [InlineData(9, true, true)]
    [InlineData(11, false, true)]
    public async Task Read_only_store_asks_for_a_snapshot_if_a_rewrite_is_due(
        int deletedCount,
        bool isUrgent,
        bool isSaveDue
    )
    {
        SaveAndDelete(HistoryTable.Messages, deletedCount, retainedCount: 20, LargeValueBytes);
        _driver.Disk.FailAt(RocksDbStep.Open, new DiskFullException("test"));
        _driver.Restart();

        Assert.Equal(isSaveDue, await _driver.ReclaimAsync(isUrgent));
    }

    [Fact]
    public void Store_without_items_or_in_a_save_has_nothing_to_reclaim()
    {
        Assert.False(_driver.Store.ReclaimSpace(isUrgent: true));
        SaveAndDelete(HistoryTable.Records, deletedCount: 1, retainedCount: 1, valueBytes: 1);
        Exception? failure = null;
        var isSaveDue = true;
        _driver.Disk.RunAt(RocksDbStep.ListFiles, ReclaimOnAnotherThread);

        _driver.FreezeAndSave();

        Assert.Null(failure);
        Assert.False(isSaveDue);

        void ReclaimOnAnotherThread()
        {
            var thread = new Thread(() =>
                failure = Record.Exception(() => isSaveDue = _driver.Store.ReclaimSpace(isUrgent: true))
            );
            thread.Start();
            thread.Join();
        }
    }

    [Fact]
    public async Task Small_files_are_merged_although_their_keys_do_not_overlap()
    {
        for (var stamp = 1; stamp <= 6; stamp++)
        {
            _driver.Add(HistoryTable.Records, stamp, count: 1);
            _driver.FreezeAndSave();
        }

        await Eventually.TrueAsync("a compaction", () =>
            _driver.SavedTables.Count < 6 || _driver.Store.ReclaimSpace(isUrgent: true)
        );
        _driver.FreezeAndSave();

        Assert.InRange(_driver.SavedTables.Count, 1, 5);
        Assert.Equal(6, _driver.CountStored(HistoryTable.Records));
    }

    [Fact]
    public async Task Rewrite_deletes_the_old_files_of_the_live_database()
    {
        SaveAndDelete(HistoryTable.Records, deletedCount: 1, retainedCount: 1, valueBytes: 1);
        var oldTable = Assert.Single(Directory.GetFiles(_driver.LivePath, "*.sst"));

        await _driver.ReclaimAsync(isUrgent: false);

        await Eventually.TrueAsync("the old table is deleted", () => !File.Exists(oldTable));
    }

    [Fact]
    public void Items_that_are_deleted_before_their_first_snapshot_are_never_written()
    {
        _driver.Add(HistoryTable.Records, stamp: 1, count: 5);
        _driver.Add(HistoryTable.Records, stamp: 6, count: 1);

        DeleteBefore(6);

        Assert.Equal(1, _driver.CountStored(HistoryTable.Records));
    }

    public void Dispose() => _driver.Dispose();

    private void SaveAndDelete(HistoryTable table, int deletedCount, int retainedCount, int valueBytes)
    {
        _driver.Add(table, stamp: 1, deletedCount, valueBytes);
        _driver.Add(table, stamp: 1 + deletedCount, retainedCount, valueBytes);
        _driver.FreezeAndSave();
        DeleteBefore(1 + deletedCount);
    }

    private async Task PurgeAsync()
    {
        _driver.Store.RequestPurge();
        Assert.NotNull(await CountCallsUntilSaveIsDueAsync(isUrgent: false));
        _driver.FreezeAndSave();
    }

    private void DeleteBefore(long stamp)
    {
        _driver.Watermarks[1] = stamp;
        _driver.FreezeAndSave();
    }

    /// <summary>Returns null if no snapshot becomes due. One call starts a rewrite, and the next reports it.</summary>
    private async Task<int?> CountCallsUntilSaveIsDueAsync(bool isUrgent)
    {
        for (var count = 1; count <= 2 * PauseCalls; count++)
        {
            if (await _driver.ReclaimAsync(isUrgent))
            {
                return count;
            }
        }

        return null;
    }
}
