namespace Ordo.Storage.Tests;

public sealed class TornTailTests
{
    private const string FirstSegmentFileName = "wal-0000000000000001.log";

    [Fact]
    public void Last_record_truncated_at_any_byte_is_dropped()
    {
        var original = TestLog.CreateDiskWithRecords(records: 3).ReadAllBytes(FirstSegmentFileName);
        var last = TestLog.ListRecords(TestLog.CreateDiskWithRecords(records: 3))[^1];
        for (var keptBytes = (int)last.Offset; keptBytes < last.Offset + 32 + 40; keptBytes++)
        {
            var torn = original.ToArray();
            torn.AsSpan(keptBytes).Clear();
            AssertTruncatedToTwoRecords(torn);
        }
    }

    [Fact]
    public void Last_record_with_any_corrupt_byte_is_dropped()
    {
        var original = TestLog.CreateDiskWithRecords(records: 3).ReadAllBytes(FirstSegmentFileName);
        var last = TestLog.ListRecords(TestLog.CreateDiskWithRecords(records: 3))[^1];
        for (var offset = (int)last.Offset; offset < last.Offset + 32 + 40; offset++)
        {
            var torn = original.ToArray();
            torn[offset] ^= 0x40;
            AssertTruncatedToTwoRecords(torn);
        }
    }

    [Fact]
    public void Last_record_with_any_missing_sector_is_dropped()
    {
        var disk = TestLog.CreateDiskWithRecords(records: 3, payloadBytes: 1200);
        var original = disk.ReadAllBytes(FirstSegmentFileName);
        var last = TestLog.ListRecords(disk)[^1];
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

            AssertTruncatedToTwoRecords(torn, payloadBytes: 1200);
        }
    }

    [Fact]
    public void Torn_record_that_embeds_a_later_record_is_still_a_torn_tail()
    {
        var laterRecord = TestLog.CreateDiskWithRecords(records: 3).ReadAllBytes(FirstSegmentFileName)[208..280];
        var disk = TestLog.CreateDiskWithRecords(records: 1);
        using (var log = TestLog.Open(disk))
        {
            TestLog.Append(log, laterRecord);
        }

        disk.FlipBits(FirstSegmentFileName, 64 + 72, 1);
        TestLog.AssertRecords(TestLog.RecoverRecords(disk), 1, 1);
    }

    [Fact]
    public void Segment_is_zeroed_after_the_truncation_point()
    {
        var disk = TestLog.CreateDiskWithRecords(records: 3);
        var last = TestLog.ListRecords(disk)[^1];
        disk.FlipBits(FirstSegmentFileName, last.Offset + 40, 0xFF);
        disk.FlipBits(FirstSegmentFileName, 4000, 0xFF);
        TestLog.RecoverRecords(disk);
        Assert.All(disk.ReadAllBytes(FirstSegmentFileName)[(int)last.Offset..], value => Assert.Equal(0, value));
    }

    [Fact]
    public void Truncation_is_durable_once_the_log_is_open()
    {
        SeededTestRunner.Run(50, 50, random =>
        {
            var disk = TestLog.CreateDiskWithRecords(records: 3);
            disk.FlipBits(FirstSegmentFileName, TestLog.ListRecords(disk)[^1].Offset + 40, 0xFF);
            TestLog.Open(disk);
            disk.SimulatePowerLoss(random);
            Assert.Equal(0, Assert.IsType<LogEndItem>(LogInspector.Read(disk).Last()).TornTailBytes);
        });
    }

    private static void AssertTruncatedToTwoRecords(byte[] torn, int payloadBytes = 40)
    {
        var disk = new MemoryDisk();
        disk.SetFileContent(FirstSegmentFileName, torn);
        using (var log = TestLog.Open(disk, out var recovered))
        {
            TestLog.AssertRecords(recovered, 1, 2, payloadBytes);
            Assert.Equal(3UL, TestLog.Append(log, TestLog.CreatePayload(3, payloadBytes)).RecordNumber);
            Assert.Equal(4UL, TestLog.Append(log, TestLog.CreatePayload(4, payloadBytes)).RecordNumber);
        }

        TestLog.AssertRecords(TestLog.RecoverRecords(disk), 1, 4, payloadBytes);
    }
}
