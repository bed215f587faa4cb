namespace Ordo.Storage.Tests;

/// <summary>A running log reads again what it has written, and gives up a segment that has lost something.</summary>
public sealed class LogReadingTests
{
    private const string First = "wal-0000000000000001.log";

    [Theory]
    [InlineData(32)]
    [InlineData(100)]
    [InlineData(10_000)]
    public void What_is_flushed_is_read_while_more_is_written(int pieceBytes)
    {
        var disk = new MemoryDisk();
        using var log = TestLog.Open(disk);
        var (reading, passes) = (log.ReadAgain(new byte[pieceBytes]).GetEnumerator(), 0);
        for (var number = 1; number <= 300; number++)
        {
            log.Write(TestLog.Payload((ulong)number, number % 3 == 0 ? 0 : 10 * (number % 70)));
            Step();
            log.Flush();
            Step();
        }

        Assert.InRange(passes, 1, 600);
        Assert.InRange(log.SegmentCount, 10, 100);

        void Step()
        {
            if (!reading.MoveNext())
            {
                passes++;
                reading = log.ReadAgain(new byte[pieceBytes]).GetEnumerator();
            }
        }
    }

    [Fact]
    public void Every_byte_that_is_not_as_it_was_written_is_found()
    {
        var disk = TestLog.DiskWith(records: 5);
        using var log = TestLog.Open(disk);
        var records = TestLog.RecordsIn(disk);
        for (var at = 0; at < records[^1].Offset + 72; at++)
        {
            disk.FlipBits(First, at, 0x20);
            var damage = Assert.Throws<LogDamagedException>(() => ReadAll(log));
            Assert.Equal(
                (First, records.LastOrDefault(record => record.Offset <= at)?.Offset ?? 0),
                (damage.File, damage.Offset)
            );
            Assert.EndsWith(".", damage.Finding, StringComparison.Ordinal);
            disk.FlipBits(First, at, 0x20);
        }

        ReadAll(log);
    }

    [Fact]
    public void A_segment_that_is_released_meanwhile_may_be_anything()
    {
        var disk = new MemoryDisk();
        using var log = TestLog.Open(disk);
        Fill(log, segments: 3);
        using var reading = log.ReadAgain(new byte[64]).GetEnumerator();
        Assert.True(reading.MoveNext());
        log.ReleaseBefore(3);
        Fill(log, segments: 3);
        Assert.NotNull(
            Record.Exception(() =>
            {
                while (reading.MoveNext()) { }
            })
        );
        Assert.DoesNotContain(First, disk.List()); // By which its reader knows that nothing is wrong.
    }

    [Fact]
    public void A_damaged_segment_is_left_with_the_next_record_and_not_used_again()
    {
        var disk = new MemoryDisk();
        using var log = TestLog.Open(disk);
        TestLog.Append(log, TestLog.Payload(1));
        log.Distrust(First);
        Assert.True(log.IsDamaged);
        Assert.Equal(1UL, TestLog.Append(log, TestLog.Payload(2)).Generation); // No other one is ready.
        while (log.Prepare() != SpareState.Ready) { }

        Assert.Equal(2UL, TestLog.Append(log, TestLog.Payload(3)).Generation);
        Assert.False(log.IsDamaged);
        log.ReleaseBefore(2);
        Assert.Equal(["wal-0000000000000002.log"], disk.List());
    }

    private static void ReadAll(WriteAheadLog log)
    {
        foreach (var _ in log.ReadAgain(new byte[100])) { }
    }

    private static void Fill(WriteAheadLog log, int segments)
    {
        while (log.SegmentCount < segments)
        {
            TestLog.Append(log, TestLog.Payload(log.LastRecord + 1, 500));
        }
    }
}
