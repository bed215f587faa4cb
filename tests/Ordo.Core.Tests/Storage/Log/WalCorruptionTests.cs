namespace Ordo.Storage.Tests;

public sealed class WalCorruptionTests
{
    private const string FirstSegmentFileName = "wal-0000000000000001.log";
    private const string SecondSegmentFileName = "wal-0000000000000002.log";

    [Fact]
    public void Flipped_bit_before_the_last_record_is_reported_with_file_and_offset()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 5);
        var records = WalTestHelpers.ListRecords(disk);
        for (var offset = 0; offset < records[^1].Offset; offset++)
        {
            var corruptRecord = records.LastOrDefault(record => record.Offset <= offset);
            for (var bit = 0; bit < 8; bit++)
            {
                disk.FlipBits(FirstSegmentFileName, offset, (byte)(1 << bit));
                var exception = Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk));
                Assert.Equal(
                    (FirstSegmentFileName, corruptRecord?.Offset ?? 0),
                    (exception.FileName, exception.Offset)
                );
                disk.FlipBits(FirstSegmentFileName, offset, (byte)(1 << bit));
            }
        }

        WalTestHelpers.AssertRecoveredRecordRange(WalTestHelpers.RecoverRecords(disk), 1, 5);
    }

    [Fact]
    public void Detects_a_flipped_bit_in_any_record_of_an_earlier_segment()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        foreach (
            var record in WalTestHelpers.ListRecords(disk).Where(record => record.FileName == FirstSegmentFileName)
        )
        {
            for (var offset = record.Offset; offset < record.Offset + 32 + 40; offset++)
            {
                disk.FlipBits(FirstSegmentFileName, offset, 1);
                var exception = Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk));
                Assert.Equal((FirstSegmentFileName, record.Offset), (exception.FileName, exception.Offset));
                disk.FlipBits(FirstSegmentFileName, offset, 1);
            }
        }
    }

    [Fact]
    public void Detects_corruption_even_if_the_next_record_is_torn()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 5);
        var records = WalTestHelpers.ListRecords(disk);
        disk.FlipBits(FirstSegmentFileName, records[3].Offset + 8, 1);
        disk.FlipBits(FirstSegmentFileName, records[4].Offset + 60, 1);
        Assert.Equal(records[3].Offset, Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk)).Offset);
    }

    [Fact]
    public void Detects_a_flipped_bit_in_the_record_before_a_tail_marker()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 5);
        using (var log = WalTestHelpers.OpenLog(disk))
        {
            log.AppendTailMarker();
            log.AppendTailMarker();
            Assert.Equal(6UL, log.LastRecordNumber);
        }

        using (var log = WalTestHelpers.OpenLog(disk, out var recovered))
        {
            WalTestHelpers.AssertRecoveredRecordRange(recovered, 1, 5);
            log.AppendTailMarker();
            Assert.Equal(6UL, log.LastRecordNumber);
        }

        var last = WalTestHelpers.ListRecords(disk)[4];
        for (var offset = last.Offset; offset < last.Offset + 32 + 40; offset++)
        {
            disk.FlipBits(FirstSegmentFileName, offset, 1);
            Assert.Equal(last.Offset, Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk)).Offset);
            disk.FlipBits(FirstSegmentFileName, offset, 1);
        }
    }

    [Fact]
    public void Tail_marker_never_starts_a_new_segment()
    {
        using var log = WalTestHelpers.OpenLog(
            new MemoryDisk(),
            WalTestHelpers.SmallWalOptions with
            {
                MaxPayloadBytes = 4000,
            }
        );
        log.AppendTailMarker();
        Assert.Equal(0UL, log.LastRecordNumber);
        WalTestHelpers.WriteAndFlushRecord(log, new byte[4000]);
        log.AppendTailMarker();
        Assert.Equal((1UL, 1), (log.LastRecordNumber, log.SegmentCount));
    }

    [Fact]
    public void Corruption_message_states_the_cause_and_the_remedy()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 5);
        disk.FlipBits(FirstSegmentFileName, WalTestHelpers.ListRecords(disk)[1].Offset + 50, 1);
        var exception = Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk));
        Assert.Equal(
            "'wal-0000000000000001.log' is damaged at offset 136: record 2 is invalid, but record 3 follows at offset 208. "
                + "Move the data directory aside, and replace this member with 'ordo cluster replace'. "
                + "If it is the only voter, restore a backup instead.",
            exception.Message
        );
    }

    [Fact]
    public void Opening_a_corrupt_log_does_not_modify_it()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        disk.FlipBits(FirstSegmentFileName, 100, 1);
        var operationsBefore = disk.MutatingOperationCount;
        Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk));
        Assert.Equal(operationsBefore, disk.MutatingOperationCount);
    }

    [Fact]
    public void Detects_a_missing_middle_segment()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 200);
        disk.DeleteFile(SecondSegmentFileName);
        var exception = Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk));
        Assert.Equal("wal-0000000000000003.log", exception.FileName);
        Assert.Contains(SecondSegmentFileName, exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Detects_a_renamed_segment()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        disk.RenameFile(SecondSegmentFileName, "wal-0000000000000003.log");
        disk.RenameFile(FirstSegmentFileName, SecondSegmentFileName);
        Assert.Equal(
            SecondSegmentFileName,
            Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk)).FileName
        );
    }

    [Fact]
    public void Detects_a_segment_truncated_at_any_byte()
    {
        var original = WalTestHelpers.CreateDiskWithRecords(records: 5).ReadAllBytes(FirstSegmentFileName);
        for (var length = 0; length < original.Length; length++)
        {
            var disk = new MemoryDisk();
            disk.SetFileContent(FirstSegmentFileName, original.AsSpan(0, length));
            Assert.Equal(
                FirstSegmentFileName,
                Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk)).FileName
            );
        }
    }

    [Fact]
    public void Detects_a_segment_replaced_by_a_stale_copy()
    {
        // Replace a whole segment with an earlier version that has fewer records.
        var staleSegment = WalTestHelpers.CreateDiskWithRecords(records: 20).ReadAllBytes(FirstSegmentFileName);
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        disk.SetFileContent(FirstSegmentFileName, staleSegment);
        var exception = Assert.Throws<CorruptLogException>(() => WalTestHelpers.OpenLog(disk));
        Assert.Contains("record 21 is missing", exception.Message, StringComparison.Ordinal);
    }
}
