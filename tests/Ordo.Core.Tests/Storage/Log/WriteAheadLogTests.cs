using Ordo.Primitives;

namespace Ordo.Storage.Tests;

public sealed class WriteAheadLogTests
{
    [Fact]
    public void Flushed_records_are_recovered_in_order()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 200);
        WalTestHelpers.AssertRecoveredRecordRange(WalTestHelpers.RecoverRecords(disk), 1, 200);
    }

    [Fact]
    public void New_log_stays_empty_across_restarts()
    {
        var disk = new MemoryDisk();
        Assert.Empty(WalTestHelpers.RecoverRecords(disk));
        Assert.Empty(WalTestHelpers.RecoverRecords(disk));
        Assert.Equal(["wal-0000000000000001.log"], disk.ListFiles());
    }

    [Fact]
    public void Records_of_every_allowed_size_round_trip()
    {
        var options = WalTestHelpers.SmallWalOptions with { MaxPayloadBytes = 4096 - 64 - 32 };

        // Use several logs, because a MemoryDisk with thousands of segment files is slow.
        foreach (var lengths in Enumerable.Range(1, options.MaxPayloadBytes).Chunk(100))
        {
            var disk = new MemoryDisk();
            var payloads = lengths.Select(length => WalTestHelpers.CreatePayload((ulong)length, length)).ToList();
            using (var log = WalTestHelpers.OpenLog(disk, options))
            {
                payloads.ForEach(payload => WalTestHelpers.WriteAndFlushRecord(log, payload));
            }

            var recovered = WalTestHelpers.RecoverRecords(disk, options);
            Assert.Equal(payloads.Count, recovered.Count);
            Assert.All(recovered, (record, index) => Assert.Equal(payloads[index], record.Payload));
        }
    }

    [Fact]
    public void Record_encoded_in_place_equals_a_copied_record()
    {
        var disk = new MemoryDisk();
        var record = new ByteWriter();
        using (var log = WalTestHelpers.OpenLog(disk))
        {
            for (ulong number = 1; number <= 100; number++)
            {
                WriteAheadLog.BeginRecord(record);
                record.WriteBytes(WalTestHelpers.CreatePayload(number));
                Assert.Equal(number, log.Write(record).RecordNumber);
                log.Flush();
            }
        }

        var copied = WalTestHelpers.CreateDiskWithRecords(records: 100);
        Assert.Equal(copied.ListFiles(), disk.ListFiles());
        Assert.All(copied.ListFiles(), name => Assert.Equal(copied.ReadAllBytes(name), disk.ReadAllBytes(name)));
        WalTestHelpers.AssertRecoveredRecordRange(WalTestHelpers.RecoverRecords(disk), 1, 100);
    }

    [Fact]
    public void Rejects_an_oversized_payload_without_side_effects()
    {
        using var log = WalTestHelpers.OpenLog(new MemoryDisk());
        Assert.Throws<ArgumentOutOfRangeException>(() =>
            log.Write(new byte[WalTestHelpers.SmallWalOptions.MaxPayloadBytes + 1])
        );
        Assert.Equal(1UL, WalTestHelpers.WriteAndFlushRecord(log, "a"u8).RecordNumber);
    }

    [Fact]
    public void Rejects_a_second_write_before_the_first_is_flushed()
    {
        using var log = WalTestHelpers.OpenLog(new MemoryDisk());
        Assert.Throws<InvalidOperationException>(log.Flush);
        log.Write("a"u8);
        Assert.Throws<InvalidOperationException>(() => log.Write("b"u8));
        log.Flush();
        Assert.Throws<InvalidOperationException>(log.Flush);
        Assert.Equal((1UL, 1UL), (log.LastRecordNumber, log.FlushedRecordNumber));
        Assert.Equal(RecordHeader.GetTotalRecordLength(payloadBytes: 1), log.FlushedBytes);
    }

    [Fact]
    public void Record_that_does_not_fit_starts_a_new_segment()
    {
        using var log = WalTestHelpers.OpenLog(new MemoryDisk());
        Assert.Equal(new WalPosition(1, 1, 64, 2096), WalTestHelpers.WriteAndFlushRecord(log, new byte[2000]));
        Assert.False(log.NeedsNewSegment(1900));
        Assert.True(log.NeedsNewSegment(2000));
        Assert.Equal(new WalPosition(2, 2, 64, 2096), WalTestHelpers.WriteAndFlushRecord(log, new byte[2000]));
        Assert.Equal((2, 2UL), (log.SegmentCount, log.ActiveSegmentNumber));
    }

    [Fact]
    public void Restart_continues_in_the_same_segment_with_the_next_number()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 3);
        for (ulong number = 4; number <= 100; number++)
        {
            using var log = WalTestHelpers.OpenLog(disk);
            Assert.Equal(
                number,
                WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(number)).RecordNumber
            );
        }

        WalTestHelpers.AssertRecoveredRecordRange(WalTestHelpers.RecoverRecords(disk), 1, 100);
        Assert.Equal(2, disk.ListFiles().Count(name => name.StartsWith("wal-", StringComparison.Ordinal)));
    }

    [Fact]
    public void Options_can_change_between_restarts()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        var largerOptions = new WalOptions
        {
            SegmentBytes = 16384,
            MaxPayloadBytes = 10_000,
            DiskFullReserveBytes = 256,
        };
        using (var log = WalTestHelpers.OpenLog(disk, largerOptions))
        {
            WalTestHelpers.WriteAndFlushRecord(log, new byte[10_000]);
            log.ReleaseSegmentsBefore(log.ActiveSegmentNumber);
        }

        Assert.Equal(101UL, Assert.Single(WalTestHelpers.RecoverRecords(disk, largerOptions)).RecordNumber);
        Assert.Equal(101UL, Assert.Single(WalTestHelpers.RecoverRecords(disk)).RecordNumber);
    }

    [Fact]
    public void Rejects_invalid_options_and_names_the_option()
    {
        foreach (
            var (options, name) in new[]
            {
                (WalTestHelpers.SmallWalOptions with { SegmentBytes = 100 }, "SegmentBytes"),
                (WalTestHelpers.SmallWalOptions with { SegmentBytes = 4097 }, "SegmentBytes"),
                (WalTestHelpers.SmallWalOptions with { MaxPayloadBytes = 4096 }, "MaxPayloadBytes"),
                (WalTestHelpers.SmallWalOptions with { DiskFullReserveBytes = 4000 }, "DiskFullReserveBytes"),
            }
        )
        {
            Assert.StartsWith(
                name,
                Assert.Throws<ArgumentException>(() => WalTestHelpers.OpenLog(new MemoryDisk(), options)).Message
            );
        }
    }

    [Fact]
    public void Empty_record_consumes_a_number_but_is_not_replayed()
    {
        var disk = new MemoryDisk();
        using (var log = WalTestHelpers.OpenLog(disk))
        {
            WalTestHelpers.WriteAndFlushRecord(log, "a"u8);
            WalTestHelpers.WriteAndFlushRecord(log, []);
            WalTestHelpers.WriteAndFlushRecord(log, "b"u8);
        }

        Assert.Equal([1UL, 3UL], WalTestHelpers.RecoverRecords(disk).Select(record => record.RecordNumber));
    }

    [Fact]
    public void Released_segments_are_reused_and_disk_usage_stays_bounded()
    {
        var disk = new MemoryDisk();
        using var log = WalTestHelpers.OpenLog(disk);
        for (ulong number = 1; number <= 5000; number++)
        {
            var position = WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(number));
            if (number % 100 == 0)
            {
                log.ReleaseSegmentsBefore(position.SegmentNumber);
                Assert.Equal(1, log.SegmentCount);
                Assert.InRange(WalTestHelpers.MeasureFiles(disk), 4096, 3 * 4096);
            }
        }

        Assert.True(log.ActiveSegmentNumber > 50);
    }

    [Fact]
    public void Segment_with_the_newest_record_is_never_released()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        using (var log = WalTestHelpers.OpenLog(disk))
        {
            log.ReleaseSegmentsBefore(ulong.MaxValue);
        }

        Assert.Equal(100UL, WalTestHelpers.RecoverRecords(disk)[^1].RecordNumber);
    }

    [Fact]
    public void Stale_records_in_a_reused_segment_are_not_recovered()
    {
        // All records have the same size and payload, so the stale records in a reused segment are at the exact offsets
        // where recovery looks for the next record.
        var disk = new MemoryDisk();
        var written = 0UL;
        for (var run = 0; run < 300; run++)
        {
            using var log = WalTestHelpers.OpenLog(disk, out var recovered);
            Assert.Equal(written, recovered.Count == 0 ? 0 : recovered[^1].RecordNumber);
            log.ReleaseSegmentsBefore(log.ActiveSegmentNumber);
            for (var i = 0; i < run % 7; i++)
            {
                written = WalTestHelpers.WriteAndFlushRecord(log, new byte[500]).RecordNumber;
            }

            while (log.PreallocateSpareSegmentChunk() != SpareSegmentState.Ready) { }
        }

        Assert.Contains(disk.ListFiles(), name => name.StartsWith("spare-", StringComparison.Ordinal));
    }

    [Fact]
    public void Generation_in_the_checksum_invalidates_stale_records()
    {
        // A reused segment file still contains its old records. Here even their record numbers match the new header.
        // Only the header's segment number, which changes on reuse, shows that the records are stale.
        var staleSegment = WalTestHelpers.CreateDiskWithRecords(records: 20).ReadAllBytes("wal-0000000000000001.log");
        foreach (var (segmentNumber, records) in new[] { (1UL, 20), (2UL, 0) })
        {
            var disk = new MemoryDisk();
            new SegmentHeader(WalTestHelpers.SampleStorageIdentity, segmentNumber, FirstRecordNumber: 1, 4096).Write(
                staleSegment
            );
            disk.SetFileContent(SegmentFileName.ForSegment(segmentNumber), staleSegment);
            Assert.Equal(records, WalTestHelpers.RecoverRecords(disk).Count);
        }
    }

    [Fact]
    public void Rejects_the_log_of_another_cluster_or_member()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 3);
        var otherMember = WalTestHelpers.SampleStorageIdentity with { Member = new MemberId(3) };
        var otherCluster = WalTestHelpers.SampleStorageIdentity with
        {
            ClusterId = Guid.Parse("99999999-0000-0000-0000-000000000000"),
        };
        var exception = Assert.Throws<IdentityMismatchException>(() =>
            WalTestHelpers.OpenLog(disk, identity: otherMember)
        );
        Assert.Contains(
            $"belongs to {WalTestHelpers.SampleStorageIdentity}, not to {otherMember}.",
            exception.Message,
            StringComparison.Ordinal
        );
        Assert.Equal("wal-0000000000000001.log", exception.FileName);
        Assert.Throws<IdentityMismatchException>(() => WalTestHelpers.OpenLog(disk, identity: otherCluster));
    }

    [Fact]
    public void Rejects_a_newer_segment_format_without_modifying_it()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        var name = disk.ListFiles()[1];
        var bytes = disk.ReadAllBytes(name);
        new FileFormatHeader(FileFormatHeader.WalSegmentFormat.Magic, 1000).Write(bytes);
        disk.SetFileContent(name, bytes);
        var operationsBefore = disk.MutatingOperationCount;
        var exception = Assert.Throws<FormatTooNewException>(() => WalTestHelpers.OpenLog(disk));
        Assert.Equal(name, exception.FileName);
        Assert.Contains(
            "has format 1000, but this version supports formats only up to 21.",
            exception.Message,
            StringComparison.Ordinal
        );
        Assert.Equal(operationsBefore, disk.MutatingOperationCount);
    }
}
