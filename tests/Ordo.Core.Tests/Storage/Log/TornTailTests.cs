namespace Ordo.Storage.Tests;

public sealed class TornTailTests
{
    private const string FirstSegmentFileName = "wal-0000000000000001.log";

    [Fact]
    public void Last_record_truncated_at_any_byte_is_dropped()
    {
        var original = WalTestHelpers.CreateDiskWithRecords(records: 3).ReadAllBytes(FirstSegmentFileName);
        var last = WalTestHelpers.ListRecords(WalTestHelpers.CreateDiskWithRecords(records: 3))[^1];
        for (var keptBytes = (int)last.Offset; keptBytes < last.Offset + 32 + 40; keptBytes++)
        {
            var torn = original.ToArray();
            torn.AsSpan(keptBytes).Clear();
            AssertRecoversTwoRecordsAndCanAppend(torn);
        }
    }

    [Fact]
    public void Last_record_with_any_corrupt_byte_is_dropped()
    {
        var original = WalTestHelpers.CreateDiskWithRecords(records: 3).ReadAllBytes(FirstSegmentFileName);
        var last = WalTestHelpers.ListRecords(WalTestHelpers.CreateDiskWithRecords(records: 3))[^1];
        for (var offset = (int)last.Offset; offset < last.Offset + 32 + 40; offset++)
        {
            var torn = original.ToArray();
            torn[offset] ^= 0x40;
            AssertRecoversTwoRecordsAndCanAppend(torn);
        }
    }

    [Fact]
    public void Last_record_with_any_missing_sector_is_dropped()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 3, payloadBytes: 1200);
        var original = disk.ReadAllBytes(FirstSegmentFileName);
        var last = WalTestHelpers.ListRecords(disk)[^1];
        var firstSector = (int)last.Offset / 512;
        var sectors = ((int)last.Offset + 32 + 1200 + 511) / 512 - firstSector;
        for (var keptSectorMask = 0; keptSectorMask < (1 << sectors) - 1; keptSectorMask++)
        {
            var torn = original.ToArray();
            for (var i = 0; i < sectors; i++)
            {
                var start = Math.Max((int)last.Offset, (firstSector + i) * 512);
                var end = Math.Min(torn.Length, (firstSector + i + 1) * 512);
                if ((keptSectorMask & (1 << i)) == 0)
                {
                    torn.AsSpan(start..end).Clear();
                }
            }

            AssertRecoversTwoRecordsAndCanAppend(torn, payloadBytes: 1200);
        }
    }

    [Fact]
    public void Torn_record_that_embeds_a_later_record_is_still_a_torn_tail()
    {
        var laterRecord = WalTestHelpers.CreateDiskWithRecords(records: 3).ReadAllBytes(FirstSegmentFileName)[208..280];
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 1);
        using (var log = WalTestHelpers.OpenLog(disk))
        {
            WalTestHelpers.WriteAndFlushRecord(log, laterRecord);
        }

        disk.FlipBits(FirstSegmentFileName, 64 + 72, 1);
        WalTestHelpers.AssertRecoveredRecordRange(WalTestHelpers.RecoverRecords(disk), 1, 1);
    }

    [Fact]
    public void Segment_is_zeroed_after_the_truncation_point()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 3);
        var last = WalTestHelpers.ListRecords(disk)[^1];
        disk.FlipBits(FirstSegmentFileName, last.Offset + 40, 0xFF);
        disk.FlipBits(FirstSegmentFileName, 4000, 0xFF);
        WalTestHelpers.RecoverRecords(disk);
        Assert.All(disk.ReadAllBytes(FirstSegmentFileName)[(int)last.Offset..], value => Assert.Equal(0, value));
    }

    [Fact]
    public void Truncation_is_durable_once_the_log_is_open()
    {
        SeededTestRunner.RunForEachSeed(50, 50, random =>
        {
            var disk = WalTestHelpers.CreateDiskWithRecords(records: 3);
            disk.FlipBits(FirstSegmentFileName, WalTestHelpers.ListRecords(disk)[^1].Offset + 40, 0xFF);
            WalTestHelpers.OpenLog(disk);
            disk.SimulatePowerLoss(random);
            Assert.Equal(0, Assert.IsType<LogEndItem>(LogInspector.Read(disk).Last()).TornTailBytes);
        });
    }

    private static void AssertRecoversTwoRecordsAndCanAppend(byte[] torn, int payloadBytes = 40)
    {
        var disk = new MemoryDisk();
        disk.SetFileContent(FirstSegmentFileName, torn);
        using (var log = WalTestHelpers.OpenLog(disk, out var recovered))
        {
            WalTestHelpers.AssertRecoveredRecordRange(recovered, 1, 2, payloadBytes);
            Assert.Equal(
                3UL,
                WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(3, payloadBytes)).RecordNumber
            );
            Assert.Equal(
                4UL,
                WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(4, payloadBytes)).RecordNumber
            );
        }

        WalTestHelpers.AssertRecoveredRecordRange(WalTestHelpers.RecoverRecords(disk), 1, 4, payloadBytes);
    }
}
