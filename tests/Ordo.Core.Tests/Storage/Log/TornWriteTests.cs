using Ordo.Primitives;

namespace Ordo.Storage.Tests;

/// <summary>Tests when recovery reports the last record as corrupt, which keeps a sole voter from starting.</summary>
public sealed class TornWriteTests
{
    private const int SectorBytes = 512;

    private static readonly WalOptions Options = new()
    {
        SegmentBytes = 16 * 1024,
        MaxPayloadBytes = 5000,
        DiskFullReserveBytes = 0,
    };

    /// <remarks>
    /// Each record is random, or a copy of the old bytes below it with one flipped bit. A lost sector then differs
    /// from the written one in exactly that bit. The reused segments are full of records that were once valid.
    /// </remarks>
    [Fact]
    public void No_power_loss_leaves_a_record_that_counts_as_corrupt()
    {
        var (tornCount, tornByOneBitCount, tornOverOldRecordsCount) = (0, 0, 0);
        SeededTestRunner.RunForEachSeed(20, 20, random =>
        {
            var disk = new MemoryDisk();
            var log = Open(disk);
            var last = WalTestHelpers.WriteAndFlushRecord(log, [1]);
            for (var round = 0; round < 60; round++)
            {
                // Recovery has erased the rest of its segment, so only a later segment can have old records.
                var erasedSegment = log.ActiveSegmentNumber;
                for (var count = random.Next(20); count > 0; count--)
                {
                    last = WalTestHelpers.WriteAndFlushRecord(log, CreateRandomPayload(random));
                    log.ReleaseSegmentsBefore(log.ActiveSegmentNumber);
                }

                var payload = CreateRandomPayload(random);
                var isSimilar = !log.NeedsNewSegment(payload.Length) && random.NextBool(0.7);
                if (isSimilar)
                {
                    var old = disk.ReadAllBytes(SegmentFileName.ForSegment(last.SegmentNumber));
                    payload = old.AsSpan(last.EndOffset + RecordHeader.Size, payload.Length).ToArray();
                    payload[random.Next(payload.Length)] ^= (byte)(1 << random.Next(8));
                }

                log.Write(payload);
                disk.SimulatePowerLoss(random);
                if (LogInspector.Read(disk).Last() is LogEndItem { HasPartialRecord: true })
                {
                    tornCount++;
                    tornByOneBitCount += isSimilar ? 1 : 0;
                    tornOverOldRecordsCount += isSimilar && last.SegmentNumber > Math.Max(2, erasedSegment) ? 1 : 0;
                }

                // The power fails again while recovery erases the record.
                disk.InjectFailureUntilRestart(afterOperations: random.Next(8));
                Assert.True(Record.Exception(() => Open(disk)) is null or IOException);
                disk.SimulatePowerLoss(random);

                log = Open(disk);
                Assert.InRange(log.LastRecordNumber, last.RecordNumber, last.RecordNumber + 1);
                last = WalTestHelpers.WriteAndFlushRecord(log, [1]);
            }
        });

        Assert.True(tornCount > 50, $"Only {tornCount} records were torn.");
        Assert.True(tornByOneBitCount > 30, $"Only {tornByOneBitCount} torn records lacked one bit.");
        Assert.True(tornOverOldRecordsCount > 10, $"Only {tornOverOldRecordsCount} of them were in reused segments.");
    }

    [Fact]
    public void Power_loss_while_old_records_are_erased_does_not_make_a_torn_record_corrupt()
    {
        // The third sector holds old bytes that differ in one bit, and the fourth one the last old bytes of the file.
        var torn = CreateDisk(payloadBytes: (3 * SectorBytes) - SegmentHeader.Size - RecordHeader.Size);
        torn.FlipBits(SegmentFileName.ForSegment(1), 2 * SectorBytes, 1);
        torn.FlipBits(SegmentFileName.ForSegment(1), 3 * SectorBytes, 1);
        SeededTestRunner.RunForEachSeed(500, 100, random =>
        {
            var disk = torn.Copy();
            disk.InjectFailureUntilRestart(afterOperations: random.Next(4));
            Assert.ThrowsAny<IOException>(() => Open(disk));
            disk.SimulatePowerLoss(random);

            Assert.Equal(0UL, Open(disk).LastRecordNumber);
        });
    }

    [Theory]
    [InlineData(416, 415, 0xFF, false, true)] // The record ends with its first sector.
    [InlineData(416, 415, 0xFF, true, true)]
    [InlineData(424, 0, 0x03, false, false)] // Two bits, and a second sector that may have been lost.
    [InlineData(424, 415, 0x80, true, true)] // One bit in the first sector.
    [InlineData(424, 416, 0x01, true, false)] // One bit in a sector that may hold old records.
    [InlineData(424, 416, 0x01, false, true)] // One bit in a sector that was written over zeros.
    [InlineData(4064, 4063, 0x10, false, true)] // The record has 4 KiB.
    [InlineData(4072, 0, 0x10, false, false)]
    public void Damage_counts_as_corruption_if_no_lost_sector_explains_it(
        int payloadBytes,
        int damagedByte,
        byte mask,
        bool hasOldRecords,
        bool isCorrupt
    )
    {
        var disk = CreateDisk(payloadBytes);
        disk.FlipBits(SegmentFileName.ForSegment(1), SegmentHeader.Size + RecordHeader.Size + damagedByte, mask);
        if (hasOldRecords)
        {
            disk.FlipBits(SegmentFileName.ForSegment(1), Options.SegmentBytes - 1, 1);
        }

        Assert.Equal(isCorrupt, FindDiscardedRecord(disk)?.IsRecordCorrupt);
    }

    [Fact]
    public void Record_with_any_damaged_byte_in_its_header_is_reported_when_it_is_discarded()
    {
        Assert.Null(FindDiscardedRecord(CreateDisk(payloadBytes: 40)));
        for (var offset = 0; offset < RecordHeader.Size; offset++)
        {
            var disk = CreateDisk(payloadBytes: 40);
            disk.FlipBits(SegmentFileName.ForSegment(1), SegmentHeader.Size + offset, 0xFF);

            Assert.Equal(1UL, FindDiscardedRecord(disk)?.NextRecordNumber);
        }
    }

    [Fact]
    public void Old_record_at_the_end_of_the_log_is_not_reported()
    {
        var disk = new MemoryDisk();
        using var log = Open(disk);
        while (log.ActiveSegmentNumber < 4)
        {
            WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(1, 1000));
            log.ReleaseSegmentsBefore(log.ActiveSegmentNumber);
        }

        Assert.NotEqual(0, Assert.IsType<LogEndItem>(LogInspector.Read(disk).Last()).TornTailBytes);
        Assert.Null(FindDiscardedRecord(disk));
    }

    private static byte[] CreateRandomPayload(SeededRandom random) =>
        WalTestHelpers.CreatePayload(random.NextUInt64(), 8 * (1 + random.Next(Options.MaxPayloadBytes / 8)));

    private static MemoryDisk CreateDisk(int payloadBytes)
    {
        var disk = new MemoryDisk();
        using var log = Open(disk);
        WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(1, payloadBytes));
        return disk;
    }

    private static WriteAheadLog Open(MemoryDisk disk) =>
        Open(disk, end => Assert.False(end.IsRecordCorrupt, $"Record {end.NextRecordNumber} counts as corrupt."));

    private static WriteAheadLog Open(MemoryDisk disk, Action<LogEndItem> onDiscarding) =>
        WriteAheadLog.Open(disk, WalTestHelpers.SampleStorageIdentity, Options, _ => { }, onDiscarding);

    private static LogEndItem? FindDiscardedRecord(MemoryDisk disk)
    {
        LogEndItem? discarded = null;
        Open(disk, end => discarded = end).Dispose();
        return discarded;
    }
}
