using Ordo.Raft;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests the order in which the log worker writes, flushes and compacts.</summary>
public sealed class LogWorkerTests
{
    private readonly MemoryDisk _disk = new();
    private readonly MemberInputRecorder _inputRecorder = new();
    private readonly MemberStorage _storage;
    private readonly LogWorker _worker;

    public LogWorkerTests()
    {
        _storage = TestStorage.OpenMemberStorage(_disk);
        _worker = new LogWorker(_storage, _inputRecorder.Record);
    }

    [Fact]
    public async Task Reports_a_record_as_persisted_only_after_the_flush()
    {
        _worker.AddJob(new LogJob(TestStorage.CreateLogRecord(1), default));
        Assert.Equal(LogWorkerAction.Flush, _worker.Step());
        Assert.Empty(_inputRecorder.Drain());
        _worker.FlushRecord();
        Assert.Equal(
            new LogRecordPersistedInput(1, RecordNumber: 2, HasFreeSpace: true),
            await _inputRecorder.ExpectNextInputAsync<LogRecordPersistedInput>()
        );
    }

    [Fact]
    public void Appends_a_tail_marker_after_an_idle_period()
    {
        _worker.AddJob(new LogJob(TestStorage.CreateLogRecord(1), default));
        _worker.Step();
        _worker.FlushRecord();
        Assert.NotEqual(Timeout.InfiniteTimeSpan, StepUntilIdleAndGetWaitTime());
        var recordCount = CountLogRecordsOnDisk();
        Assert.Equal(LogWorkerAction.Wait, _worker.Step());
        Assert.Equal(Timeout.InfiniteTimeSpan, _worker.WaitTime);
        Assert.Equal(recordCount + 1, CountLogRecordsOnDisk());
    }

    [Fact]
    public void Snapshot_frees_space_for_a_blocked_record()
    {
        var last = TestStorage.AppendUntilSegmentCount(_storage, 2);
        _disk.CapacityBytes = 0;
        _worker.AddJob(new LogJob(TestStorage.CreateLogRecord(++last), default));
        while (_worker.Step() == LogWorkerAction.Flush)
        {
            _worker.FlushRecord();
            _worker.AddJob(new LogJob(TestStorage.CreateLogRecord(++last), default));
        }

        Assert.True(_worker.IsWaitingForDiskSpace);
        Assert.Contains(new FreeSpaceChangedInput(HasFreeSpace: false), _inputRecorder.Drain());
        Assert.Equal(LogWorkerAction.Wait, _worker.Step());

        _worker.AddJob(new LogJob(Record: null, new LogIndex(last - 1)));
        Assert.Equal(LogWorkerAction.Continue, _worker.Step());
        Assert.Equal(LogWorkerAction.Flush, _worker.Step());
        Assert.Equal(last, _worker.FlushRecord().PersistBatch.PersistId);
        Assert.False(_worker.IsWaitingForDiskSpace);
    }

    [Fact]
    public void A_record_waits_for_the_release_of_only_one_segment()
    {
        var last = TestStorage.AppendUntilSegmentCount(_storage, 4);
        _worker.AddJob(new LogJob(Record: null, new LogIndex(last)));
        _worker.AddJob(new LogJob(TestStorage.CreateLogRecord(last + 1), default));

        Assert.Equal(LogWorkerAction.Continue, _worker.Step());
        Assert.Equal(3, _storage.LogSegmentCount);
        Assert.Equal(LogWorkerAction.Flush, _worker.Step());

        _worker.FlushRecord();
        StepUntilIdleAndGetWaitTime();
        Assert.Equal(1, _storage.LogSegmentCount);
    }

    [Fact]
    public void Second_record_before_a_flush_violates_an_invariant()
    {
        _worker.AddJob(new LogJob(TestStorage.CreateLogRecord(1), default));
        Assert.Throws<MemberInvariantException>(() =>
            _worker.AddJob(new LogJob(TestStorage.CreateLogRecord(2), default))
        );
    }

    private TimeSpan StepUntilIdleAndGetWaitTime()
    {
        while (_worker.Step() != LogWorkerAction.Wait) { }

        return _worker.WaitTime;
    }

    private int CountLogRecordsOnDisk() => LogInspector.Read(_disk).OfType<ScannedRecord>().Count();
}
