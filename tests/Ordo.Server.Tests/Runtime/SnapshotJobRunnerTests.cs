using Microsoft.Extensions.Logging;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>
/// Tests background snapshot jobs. After saving a snapshot, the member compacts its log up to the snapshot's index. A
/// full disk must not stop the member.
/// </summary>
public sealed class SnapshotJobRunnerTests : IDisposable
{
    private readonly MemoryDisk _disk = new();
    private readonly MemberInputRecorder _inputRecorder = new();
    private readonly RecordingLogger _logger = new();
    private readonly MemberMetrics _metrics = new();
    private readonly List<Exception> _reportedExceptions = [];
    private readonly List<LogIndex> _compactedLogIndexes = [];
    private readonly CancellationTokenSource _shutdownTokenSource = new();
    private readonly MemberStorage _storage;
    private readonly SnapshotJobRunner _runner;

    public SnapshotJobRunnerTests()
    {
        _storage = TestStorage.OpenMemberStorage(_disk);
        _runner = new SnapshotJobRunner(
            _storage,
            _compactedLogIndexes.Add,
            _metrics,
            _inputRecorder.Record,
            _reportedExceptions.Add,
            _logger,
            _shutdownTokenSource.Token
        );
    }

    [Fact]
    public async Task Installing_a_snapshot_compacts_the_log()
    {
        var last = TestStorage.AppendUntilSegmentCount(_storage, 4);
        using (
            var log = new StorageThread(_storage, _metrics, new TestClock(), "test", _ => { }, _reportedExceptions.Add)
        )
        {
            var runner = new SnapshotJobRunner(
                _storage,
                log.EnqueueLogCompaction,
                _metrics,
                _inputRecorder.Record,
                _reportedExceptions.Add,
                _logger,
                _shutdownTokenSource.Token
            );
            runner.ScheduleJobs(TestStorage.CreateInstallSnapshotEffects(last));
            Assert.Equal(
                new LogIndex(last),
                (await _inputRecorder.ExpectNextInputAsync<SnapshotInstalledInput>()).Index
            );
            await runner.WhenIdle;
        }

        Assert.Equal(1, _storage.LogSegmentCount);
        Assert.Empty(_reportedExceptions);
    }

    [Fact]
    public async Task Snapshot_install_fails_on_a_full_disk_and_can_be_retried()
    {
        _disk.CapacityBytes = 0;
        _runner.ScheduleJobs(TestStorage.CreateInstallSnapshotEffects(5));
        Assert.Equal(
            new SnapshotInstallFailedInput(new LogIndex(5)),
            await _inputRecorder.ExpectNextInputAsync<SnapshotInstallFailedInput>()
        );
        _disk.CapacityBytes = long.MaxValue;
        _runner.ScheduleJobs(TestStorage.CreateInstallSnapshotEffects(5));
        await _inputRecorder.ExpectNextInputAsync<SnapshotInstalledInput>();
        Assert.Equal([new LogIndex(5)], _compactedLogIndexes);
        Assert.Empty(_reportedExceptions);
    }

    [Fact]
    public async Task Full_disk_warns_once_and_counts_every_failed_snapshot()
    {
        _disk.CapacityBytes = 0;
        for (var index = 1; index <= 3; index++)
        {
            _runner.ScheduleJobs(CreateSaveSnapshotEffects(index));
            Assert.False((await _inputRecorder.ExpectNextInputAsync<SnapshotSavedInput>()).Succeeded);
        }

        Assert.Empty(_compactedLogIndexes);
        Assert.Equal(3, _metrics.SnapshotDiskFullCount);
        Assert.Single(_logger.GetMessages(LogLevel.Warning));

        _disk.CapacityBytes = long.MaxValue;
        _runner.ScheduleJobs(CreateSaveSnapshotEffects(4));
        Assert.True((await _inputRecorder.ExpectNextInputAsync<SnapshotSavedInput>()).Succeeded);
        await _runner.WhenIdle;
        Assert.Equal((1, 3), (_metrics.SavedSnapshotCount, _metrics.SnapshotDiskFullCount));
        Assert.Equal(2, _logger.GetMessages(LogLevel.Information).Count);
    }

    [Fact]
    public async Task Corrupt_snapshot_is_reported_and_rewritten_at_the_same_index()
    {
        var snapshot = CreateSaveSnapshotEffects(5).SnapshotToSave!;
        _storage.SaveSnapshot(snapshot, _shutdownTokenSource.Token);
        _disk.FlipBits(_disk.ListFiles().Single(name => name.StartsWith("snapshot-", StringComparison.Ordinal)), 70, 1);
        _runner.ScheduleJobs(new MemberEffects { ShouldScrub = true });
        var corruption = await _inputRecorder.ExpectNextInputAsync<DiskCorruptionFoundInput>();
        await _runner.WhenIdle;
        Assert.StartsWith(
            $"Found a corrupt file. {corruption.Summary}",
            Assert.Single(_logger.GetMessages(LogLevel.Warning)),
            StringComparison.Ordinal
        );
        Assert.Equal(1, _metrics.CorruptionRepairCount);

        // This save is skipped, because a snapshot with the same index exists.
        _storage.SaveSnapshot(snapshot, _shutdownTokenSource.Token);
        Assert.Throws<CorruptSnapshotException>(_storage.ScrubNextBatch);
        _storage.SaveSnapshot(snapshot with { IsRepair = true }, _shutdownTokenSource.Token);
        _storage.ScrubNextBatch();
        Assert.Empty(_reportedExceptions);
    }

    [Fact]
    public void Local_snapshot_aborts_an_incoming_one_only_if_it_covers_it()
    {
        var parts = TestStorage.CreateSnapshotParts(5);
        Assert.True(_storage.TryWriteIncomingSnapshotPart(parts[0], out _, _shutdownTokenSource.Token));
        _storage.SaveSnapshot(CreateSaveSnapshotEffects(4).SnapshotToSave!, _shutdownTokenSource.Token);
        Assert.True(_storage.TryWriteIncomingSnapshotPart(parts[1], out var state, _shutdownTokenSource.Token));
        Assert.NotNull(state);

        parts = TestStorage.CreateSnapshotParts(7);
        Assert.True(_storage.TryWriteIncomingSnapshotPart(parts[0], out _, _shutdownTokenSource.Token));
        _storage.SaveSnapshot(CreateSaveSnapshotEffects(7).SnapshotToSave!, _shutdownTokenSource.Token);
        Assert.False(_storage.TryWriteIncomingSnapshotPart(parts[1], out state, _shutdownTokenSource.Token));
        Assert.Null(state);
        // The partial snapshot has been deleted.
        Assert.Single(_disk.ListFiles(), name => name.StartsWith("snapshot-", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Full_disk_during_a_transfer_deletes_the_partial_snapshot()
    {
        var parts = TestStorage.CreateSnapshotParts(5);
        var fileCountBefore = _disk.ListFiles().Count;
        _storage.TryWriteIncomingSnapshotPart(parts[0], out _, _shutdownTokenSource.Token);
        _disk.CapacityBytes = 0;
        var effects = new MemberEffects();
        effects.SnapshotPartsToWrite.Add(parts[1]);
        _runner.ScheduleJobs(effects);
        await _inputRecorder.ExpectNextInputAsync<SnapshotInstallFailedInput>();
        Assert.Equal(fileCountBefore, _disk.ListFiles().Count);
        // The transfer must restart from the first part.
        Assert.False(_storage.TryWriteIncomingSnapshotPart(parts[1], out _, _shutdownTokenSource.Token));
    }

    [Fact]
    public async Task Stopping_cancels_snapshot_writes_without_a_failure()
    {
        await _shutdownTokenSource.CancelAsync();
        _runner.ScheduleJobs(CreateSaveSnapshotEffects(1));
        await _runner.WhenIdle;
        Assert.Throws<OperationCanceledException>(() =>
            _storage.SaveSnapshot(CreateSaveSnapshotEffects(1).SnapshotToSave!, _shutdownTokenSource.Token)
        );
        Assert.Throws<OperationCanceledException>(() =>
            _storage.TryWriteIncomingSnapshotPart(
                TestStorage.CreateSnapshotParts(1)[0],
                out _,
                _shutdownTokenSource.Token
            )
        );
        Assert.Throws<MemberInvariantException>(_storage.OpenLatestSnapshot); // No snapshot was saved.
        Assert.Empty(_inputRecorder.Drain());
        Assert.Empty(_reportedExceptions);
    }

    public void Dispose()
    {
        _storage.Dispose();
        _shutdownTokenSource.Dispose();
    }

    private static MemberEffects CreateSaveSnapshotEffects(long index) =>
        new()
        {
            SnapshotToSave = new SnapshotToSave(new LogIndex(index), new Term(1), new OrdoState().CreateSnapshot()),
        };
}
