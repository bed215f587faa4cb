using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>The storage thread loses no records when the disk is full or when the thread stops.</summary>
public sealed class StorageThreadTests
{
    private readonly TestClock _clock = new();
    private readonly MemoryDisk _disk = new();
    private readonly MemberInputRecorder _inputRecorder = new();
    private readonly List<Exception> _reportedExceptions = [];

    [Fact]
    public async Task Record_blocked_by_a_full_disk_is_written_when_space_is_freed()
    {
        var observableDisk = new ObservableDisk(_disk);
        using var storage = TestStorage.OpenMemberStorage(observableDisk);
        _disk.CapacityBytes = 0;
        var last = 1L;
        for (; storage.TryWriteRecord(TestStorage.CreateLogRecord(last)); last++)
        {
            storage.FlushLog();
        }

        using (var thread = StartStorageThread(storage))
        {
            thread.EnqueueRecord(TestStorage.CreateLogRecord(last));
            // Wait until the thread has checked the free space three times. Check 1 may have started before the record
            // was queued. Check 2 is certain to see the record. When check 3 starts, the thread has reported the result
            // of check 2.
            await _clock.SkipUntilAsync(WaitForFreeSpaceCheckAsync(observableDisk));
            await _clock.SkipUntilAsync(WaitForFreeSpaceCheckAsync(observableDisk));
            await _clock.SkipUntilAsync(WaitForFreeSpaceCheckAsync(observableDisk));
            Assert.Equal([new FreeSpaceChangedInput(HasFreeSpace: false)], _inputRecorder.Drain());
            _disk.CapacityBytes = long.MaxValue;
            Assert.Equal(
                last,
                (await _clock.SkipUntilAsync(_inputRecorder.ExpectNextInputAsync<LogRecordPersistedInput>())).PersistId
            );
        }

        Assert.Empty(_reportedExceptions);
    }

    [Fact]
    public void Disposal_writes_pending_records_and_a_tail_marker()
    {
        using var storage = TestStorage.OpenMemberStorage(_disk);
        using (var thread = StartStorageThread(storage))
        {
            thread.EnqueueRecord(TestStorage.CreateLogRecord(1));
        }

        var records = LogInspector.Read(_disk).OfType<ScannedRecord>().ToList();
        Assert.Equal([false, false, true], records.Select(record => record.Payload.IsEmpty));
        Assert.Empty(_reportedExceptions);
    }

    [Fact]
    public async Task Failed_flush_is_reported_and_nothing_is_acknowledged()
    {
        using var storage = TestStorage.OpenMemberStorage(_disk);
        var failed = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        using (
            var thread = new StorageThread(
                storage,
                new MemberMetrics(),
                _clock,
                "test",
                _inputRecorder.Record,
                failed.SetResult
            )
        )
        {
            _disk.InjectFailureUntilRestart(0);
            thread.EnqueueRecord(TestStorage.CreateLogRecord(1));
            Assert.IsType<WalFailedException>(await failed.Task.WaitOrTimeoutAsync());
        }

        Assert.Empty(_inputRecorder.Drain());
    }

    private StorageThread StartStorageThread(MemberStorage storage) =>
        new(storage, new MemberMetrics(), _clock, "test", _inputRecorder.Record, _reportedExceptions.Add);

    private static async Task WaitForFreeSpaceCheckAsync(ObservableDisk disk)
    {
        var freeSpaceChecked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        disk.OnFreeSpaceCheck = () => freeSpaceChecked.TrySetResult();
        await freeSpaceChecked.Task.WaitOrTimeoutAsync();
    }
}
