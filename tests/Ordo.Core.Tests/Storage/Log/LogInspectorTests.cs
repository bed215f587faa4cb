namespace Ordo.Storage.Tests;

public sealed class LogInspectorTests
{
    [Fact]
    public void Dump_lists_segments_records_and_the_end_without_writing()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        var operationsBefore = disk.MutatingOperationCount;
        var items = LogInspector.Read(disk).ToList();
        Assert.Equal(operationsBefore, disk.MutatingOperationCount);
        Assert.Equal(2, items.OfType<ScannedSegment>().Count());
        Assert.Equal(
            Enumerable.Range(1, 100).Select(i => (ulong)i),
            items.OfType<ScannedRecord>().Select(record => record.RecordNumber)
        );
        Assert.All(items.OfType<ScannedRecord>(), record =>
            Assert.Equal(record.RecordNumber - 1, record.LastFlushedRecordNumber)
        );
        var secondSegment = items.OfType<ScannedSegment>().Last();
        Assert.Equal(
            new ScannedSegment("wal-0000000000000002.log", WalTestHelpers.SampleStorageIdentity, 2, 57, 4096),
            secondSegment
        );
        Assert.Equal(new LogEndItem("wal-0000000000000002.log", 64 + (44 * 72), 101, 0, false), items[^1]);
    }

    [Fact]
    public void Dump_reports_a_corrupt_last_record()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 3);
        disk.FlipBits("wal-0000000000000001.log", 64 + (2 * 72) + 50, 1);
        Assert.Equal(
            new LogEndItem("wal-0000000000000001.log", 64 + (2 * 72), 3, 72, true) { IsRecordCorrupt = true },
            LogInspector.Read(disk).Last()
        );
    }

    [Fact]
    public void Dump_lists_valid_records_and_then_the_corruption()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        disk.FlipBits("wal-0000000000000001.log", 64 + (9 * 72) + 50, 1);
        var items = LogInspector.Read(disk).ToList();
        Assert.Equal(9, items.OfType<ScannedRecord>().Count());
        var errorItem = Assert.IsType<LogErrorItem>(items[^1]);
        Assert.Equal(("wal-0000000000000001.log", 64 + (9 * 72)), (errorItem.FileName, errorItem.Offset));
        Assert.IsType<CorruptLogException>(errorItem.Error);
    }

    [Fact]
    public void Dump_lists_the_segments_before_a_corrupt_header()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        disk.FlipBits("wal-0000000000000002.log", 20, 1);
        var items = LogInspector.Read(disk).ToList();
        Assert.Equal(56, items.OfType<ScannedRecord>().Count());
        Assert.Equal("wal-0000000000000002.log", Assert.IsType<LogErrorItem>(items[^1]).FileName);
    }

    [Fact]
    public void Dump_of_a_directory_without_a_log_is_empty() => Assert.Empty(LogInspector.Read(new MemoryDisk()));
}
