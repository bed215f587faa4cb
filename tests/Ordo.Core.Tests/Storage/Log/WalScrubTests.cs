namespace Ordo.Storage.Tests;

/// <summary>Tests that an open log verifies its files, and stops using a corrupt segment.</summary>
public sealed class WalScrubTests
{
    private const string FirstSegmentFileName = "wal-0000000000000001.log";

    [Theory]
    [InlineData(32)]
    [InlineData(100)]
    [InlineData(10_000)]
    public void Scrub_succeeds_while_records_are_appended(int chunkBytes)
    {
        var disk = new MemoryDisk();
        using var log = WalTestHelpers.OpenLog(disk);
        var (scrub, passes) = (log.Scrub(new byte[chunkBytes]).GetEnumerator(), 0);
        for (var number = 1; number <= 300; number++)
        {
            log.Write(WalTestHelpers.CreatePayload((ulong)number, number % 3 == 0 ? 0 : 10 * (number % 70)));
            AdvanceScrub();
            log.Flush();
            AdvanceScrub();
        }

        Assert.InRange(passes, 1, 600);
        Assert.InRange(log.SegmentCount, 10, 100);

        void AdvanceScrub()
        {
            if (!scrub.MoveNext())
            {
                passes++;
                scrub = log.Scrub(new byte[chunkBytes]).GetEnumerator();
            }
        }
    }

    [Fact]
    public void Scrub_detects_any_changed_byte()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 5);
        using var log = WalTestHelpers.OpenLog(disk);
        var records = WalTestHelpers.ListRecords(disk);
        for (var offset = 0; offset < records[^1].Offset + 72; offset++)
        {
            disk.FlipBits(FirstSegmentFileName, offset, 0x20);
            var exception = Assert.Throws<CorruptLogException>(() => ScrubAll(log));
            Assert.Equal(
                (FirstSegmentFileName, records.LastOrDefault(record => record.Offset <= offset)?.Offset ?? 0),
                (exception.FileName, exception.Offset)
            );
            Assert.EndsWith(".", exception.MessageWithoutAdvice, StringComparison.Ordinal);
            disk.FlipBits(FirstSegmentFileName, offset, 0x20);
        }

        ScrubAll(log);
    }

    [Fact]
    public void Scrub_fails_on_a_segment_released_during_the_scan()
    {
        var disk = new MemoryDisk();
        using var log = WalTestHelpers.OpenLog(disk);
        FillSegments(log, segments: 3);
        using var scrub = log.Scrub(new byte[64]).GetEnumerator();
        Assert.True(scrub.MoveNext());
        log.ReleaseSegmentsBefore(3);
        FillSegments(log, segments: 3);
        Assert.NotNull(
            Record.Exception(() =>
            {
                while (scrub.MoveNext()) { }
            })
        );
        // The scrub failed because the segment file is gone. A caller can rule out corruption by checking for the file.
        Assert.DoesNotContain(FirstSegmentFileName, disk.ListFiles());
    }

    [Fact]
    public void Corrupt_segment_is_rotated_out_and_not_reused()
    {
        var disk = new MemoryDisk();
        using var log = WalTestHelpers.OpenLog(disk);
        WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(1));
        log.MarkSegmentCorrupt(FirstSegmentFileName);
        Assert.True(log.IsActiveSegmentCorrupt);
        // The log keeps using the corrupt segment until a spare segment is ready.
        Assert.Equal(1UL, WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(2)).SegmentNumber);
        while (log.PreallocateSpareSegmentChunk() != SpareSegmentState.Ready) { }

        Assert.Equal(2UL, WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(3)).SegmentNumber);
        Assert.False(log.IsActiveSegmentCorrupt);
        log.ReleaseSegmentsBefore(2);
        Assert.Equal(["wal-0000000000000002.log"], disk.ListFiles());
    }

    private static void ScrubAll(WriteAheadLog log)
    {
        foreach (var _ in log.Scrub(new byte[100])) { }
    }

    private static void FillSegments(WriteAheadLog log, int segments)
    {
        while (log.SegmentCount < segments)
        {
            WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(log.LastRecordNumber + 1, 500));
        }
    }
}
