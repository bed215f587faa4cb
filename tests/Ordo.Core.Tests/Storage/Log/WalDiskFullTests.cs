namespace Ordo.Storage.Tests;

public sealed class WalDiskFullTests
{
    [Fact]
    public void Full_disk_is_reported_early_and_leaves_the_reserve()
    {
        var disk = new MemoryDisk(capacityBytes: 5000);
        using var log = WalTestHelpers.OpenLog(disk);
        var written = WriteUntilFull(log);
        Assert.Equal(SpareSegmentState.DiskFull, log.PreallocateSpareSegmentChunk());
        Assert.False(log.TryEnsureCapacity(40));
        Assert.Equal((4096 - 64 - 256) / 72, written);

        // The log keeps some space in reserve. Writes with useReserve: true succeed until that space is also full.
        while (log.TryEnsureCapacity(40, useReserve: true))
        {
            WalTestHelpers.WriteAndFlushRecord(log, new byte[40]);
            written++;
        }

        Assert.Equal((4096 - 64) / 72, written);
    }

    [Fact]
    public void Record_that_does_not_fit_is_rejected_and_the_log_stays_usable()
    {
        var disk = new MemoryDisk(capacityBytes: 5000);
        using var log = WalTestHelpers.OpenLog(disk);
        WalTestHelpers.WriteAndFlushRecord(log, new byte[2048]);
        Assert.Throws<DiskFullException>(() => log.Write(new byte[2048]));
        var position = WalTestHelpers.WriteAndFlushRecord(log, new byte[100]);
        Assert.Equal((2UL, 1UL), (position.RecordNumber, position.SegmentNumber));
    }

    [Fact]
    public void Capacity_returns_when_disk_space_is_freed()
    {
        var disk = new MemoryDisk(capacityBytes: 5000);
        using var log = WalTestHelpers.OpenLog(disk);
        WriteUntilFull(log);
        Assert.False(log.TryEnsureCapacity(40));
        disk.CapacityBytes = 9000;
        Assert.False(log.HasCapacityFor(40));
        Assert.Equal(SpareSegmentState.Ready, log.PreallocateSpareSegmentChunk());
        Assert.True(log.HasCapacityFor(2048));
        Assert.Equal(2UL, WalTestHelpers.WriteAndFlushRecord(log, new byte[2048]).SegmentNumber);
    }

    [Fact]
    public void Spare_segments_are_deleted_when_the_disk_fills_up()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 10, payloadBytes: 2048);
        using var log = WalTestHelpers.OpenLog(disk);
        log.ReleaseSegmentsBefore(10);
        Assert.InRange(disk.ListFiles().Count, 10, 11);

        disk.CapacityBytes = WalTestHelpers.MeasureFiles(disk) - (6 * 4096);
        log.DeleteSurplusSpares();

        Assert.Equal(log.SegmentCount + 1, disk.ListFiles().Count);
    }

    [Fact]
    public void Capacity_returns_when_segments_are_released()
    {
        var disk = new MemoryDisk(capacityBytes: 2 * 4096);
        using var log = WalTestHelpers.OpenLog(disk);
        WriteUntilFull(log);
        Assert.Equal(2, log.SegmentCount);
        Assert.False(log.TryEnsureCapacity(2048));
        log.ReleaseSegmentsBefore(2);
        Assert.True(log.HasCapacityFor(2048));
    }

    [Fact]
    public void Spare_segment_that_does_not_fit_is_deleted()
    {
        // Another process uses up the space between the free space check and the write.
        var disk = new MemoryDisk();
        using var log = WalTestHelpers.OpenLog(disk, new WalOptions());
        Assert.Equal(SpareSegmentState.Preallocating, log.PreallocateSpareSegmentChunk());
        Assert.Equal(17 * 1024 * 1024, WalTestHelpers.MeasureFiles(disk));
        disk.CapacityBytes = (17 * 1024 * 1024) + 5;
        Assert.Equal(SpareSegmentState.DiskFull, log.PreallocateSpareSegmentChunk());
        Assert.Equal(["wal-0000000000000001.log"], disk.ListFiles());
        Assert.Equal(16 * 1024 * 1024, WalTestHelpers.MeasureFiles(disk));
    }

    [Fact]
    public void Creating_a_log_on_a_full_disk_fails_and_can_be_retried()
    {
        var disk = new MemoryDisk(capacityBytes: 4000);
        Assert.Throws<DiskFullException>(() => WalTestHelpers.OpenLog(disk));
        disk.CapacityBytes = 5000;
        Assert.Empty(WalTestHelpers.RecoverRecords(disk));
    }

    [Fact]
    public void Log_recovers_and_appends_on_a_full_disk()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 3);
        disk.CapacityBytes = 1;
        using var log = WalTestHelpers.OpenLog(disk, out var recovered);
        WalTestHelpers.AssertRecoveredRecordRange(recovered, 1, 3);
        Assert.True(log.HasCapacityFor(40));
        Assert.Equal(4UL, WalTestHelpers.WriteAndFlushRecord(log, new byte[40]).RecordNumber);
    }

    private static int WriteUntilFull(WriteAheadLog log)
    {
        var written = 0;
        while (log.TryEnsureCapacity(40))
        {
            WalTestHelpers.WriteAndFlushRecord(log, new byte[40]);
            written++;
        }

        return written;
    }
}
