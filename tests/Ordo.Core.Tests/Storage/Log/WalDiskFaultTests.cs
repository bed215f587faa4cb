namespace Ordo.Storage.Tests;

public sealed class WalDiskFaultTests
{
    [Fact]
    public void Every_call_fails_after_a_failed_flush()
    {
        var disk = new MemoryDisk();
        using var log = WalTestHelpers.OpenLog(disk);
        log.Write("a"u8);
        disk.InjectFlushFailure();
        Assert.Throws<WalFailedException>(log.Flush);
        AssertEveryLogOperationFails(log);
    }

    [Fact]
    public void Every_call_fails_after_a_failed_or_short_write()
    {
        foreach (var partialBytes in new[] { 0, 1, 31, 32, 40, 72 })
        {
            var disk = new MemoryDisk();
            using var log = WalTestHelpers.OpenLog(disk);
            WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(1));
            disk.InjectWriteFailure(partialBytes: partialBytes);
            Assert.Throws<WalFailedException>(() => log.Write(WalTestHelpers.CreatePayload(2)));
            AssertEveryLogOperationFails(log);

            disk.SimulateProcessKill();
            WalTestHelpers.AssertRecoveredRecordRange(
                WalTestHelpers.RecoverRecords(disk),
                1,
                partialBytes < 72 ? 1UL : 2UL
            );
        }
    }

    [Fact]
    public void Every_call_fails_after_a_failed_release_or_preallocation()
    {
        var disk = WalTestHelpers.CreateDiskWithRecords(records: 100);
        using var log = WalTestHelpers.OpenLog(disk);
        disk.InjectFlushFailure();
        Assert.Throws<WalFailedException>(() => log.ReleaseSegmentsBefore(log.ActiveSegmentNumber));
        AssertEveryLogOperationFails(log);

        disk = WalTestHelpers.CreateDiskWithRecords(records: 3);
        using var secondLog = WalTestHelpers.OpenLog(disk);
        disk.InjectFailureUntilRestart(0);
        Assert.Throws<WalFailedException>(() => secondLog.PreallocateSpareSegmentChunk());
        AssertEveryLogOperationFails(secondLog);
    }

    [Fact]
    public void Record_from_a_failed_flush_is_durable_once_recovered()
    {
        SeededTestRunner.RunForEachSeed(100, 100, random =>
        {
            var disk = new MemoryDisk();
            using (var log = WalTestHelpers.OpenLog(disk))
            {
                WalTestHelpers.WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(1));
                log.Write(WalTestHelpers.CreatePayload(2));
                disk.InjectFlushFailure(partialFlushRandom: random);
                Assert.Throws<WalFailedException>(log.Flush);
            }

            disk.SimulateProcessKill();
            var recovered = WalTestHelpers.RecoverRecords(disk);
            WalTestHelpers.AssertRecoveredRecordRange(recovered, 1, 2);
            disk.SimulatePowerLoss(random);
            WalTestHelpers.AssertRecoveredRecordRange(WalTestHelpers.RecoverRecords(disk), 1, 2);
        });
    }

    [Fact]
    public void Disk_failure_at_any_operation_loses_no_flushed_records()
    {
        for (var failAfter = 0; failAfter < 2000; failAfter++)
        {
            var disk = new MemoryDisk();
            disk.InjectFailureUntilRestart(failAfter);
            var flushed = WriteUntilFailure(disk, records: 200);
            disk.SimulateProcessKill();
            var recovered = WalTestHelpers.RecoverRecords(disk);
            Assert.InRange((ulong)recovered.Count, flushed, flushed + 1);
            WalTestHelpers.AssertRecoveredRecordRange(recovered, 1, (ulong)recovered.Count);
            if (flushed == 200)
            {
                return;
            }
        }

        Assert.Fail("The log did not flush all 200 records within 2,000 disk operations.");
    }

    private static ulong WriteUntilFailure(MemoryDisk disk, int records)
    {
        var flushed = 0UL;
        try
        {
            using var log = WalTestHelpers.OpenLog(disk);
            while (flushed < (ulong)records)
            {
                flushed = WalTestHelpers
                    .WriteAndFlushRecord(log, WalTestHelpers.CreatePayload(flushed + 1))
                    .RecordNumber;
                log.PreallocateSpareSegmentChunk();
            }
        }
        catch (IOException)
        {
            // The injected disk failure is expected and ends the writes. The caller checks the records that were
            // flushed before the failure.
        }

        return flushed;
    }

    private static void AssertEveryLogOperationFails(WriteAheadLog log)
    {
        Assert.Throws<WalFailedException>(() => log.Write("b"u8));
        Assert.Throws<WalFailedException>(log.Flush);
        Assert.Throws<WalFailedException>(() => log.PreallocateSpareSegmentChunk());
        Assert.Throws<WalFailedException>(() => log.ReleaseSegmentsBefore(2));
        Assert.False(log.HasCapacityFor(1));
    }
}
