using Microsoft.Extensions.Logging;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Snapshots beside the loop: what they cover goes from the log, and no room for them is no failure.</summary>
public sealed class SnapshotJobRunnerTests : IDisposable
{
    private readonly MemoryDisk _disk = new();
    private readonly MemberInputRecorder _inputs = new();
    private readonly RecordingLogger _logs = new();
    private readonly MemberMetrics _metrics = new();
    private readonly List<Exception> _failures = [];
    private readonly List<LogIndex> _compactedLogIndexes = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly MemberStorage _storage;
    private readonly SnapshotJobRunner _runner;

    public SnapshotJobRunnerTests()
    {
        _storage = TestStorage.Open(_disk);
        _runner = new SnapshotJobRunner(
            _storage,
            _compactedLogIndexes.Add,
            _metrics,
            _inputs.Record,
            _failures.Add,
            _logs,
            _stop.Token
        );
    }

    [Fact]
    public async Task Installing_a_snapshot_compacts_the_log()
    {
        var last = TestStorage.FillSegments(_storage, 4);
        using (var log = new StorageThread(_storage, _metrics, "test", _ => { }, _failures.Add))
        {
            var runner = new SnapshotJobRunner(
                _storage,
                log.EnqueueLogCompaction,
                _metrics,
                _inputs.Record,
                _failures.Add,
                _logs,
                _stop.Token
            );
            runner.ScheduleJobs(TestStorage.CreateInstallEffects(last));
            Assert.Equal(new LogIndex(last), (await _inputs.ExpectNextAsync<SnapshotInstalledInput>()).Index);
            await runner.WhenIdle;
        }

        Assert.Equal(1, _storage.LogSegmentCount);
        Assert.Empty(_failures);
    }

    [Fact]
    public async Task Snapshot_install_fails_on_a_full_disk_and_can_be_retried()
    {
        _disk.CapacityBytes = 0;
        _runner.ScheduleJobs(TestStorage.CreateInstallEffects(5));
        Assert.Equal(
            new SnapshotInstallFailedInput(new LogIndex(5)),
            await _inputs.ExpectNextAsync<SnapshotInstallFailedInput>()
        );
        _disk.CapacityBytes = long.MaxValue;
        _runner.ScheduleJobs(TestStorage.CreateInstallEffects(5));
        await _inputs.ExpectNextAsync<SnapshotInstalledInput>();
        Assert.Equal([new LogIndex(5)], _compactedLogIndexes);
        Assert.Empty(_failures);
    }

    [Fact]
    public async Task Full_disk_warns_once_and_counts_every_failed_snapshot()
    {
        _disk.CapacityBytes = 0;
        for (var index = 1; index <= 3; index++)
        {
            _runner.ScheduleJobs(CreateSaveEffects(index));
            Assert.False((await _inputs.ExpectNextAsync<SnapshotSavedInput>()).Succeeded);
        }

        Assert.Empty(_compactedLogIndexes);
        Assert.Equal(3, _metrics.SnapshotDiskFullCount);
        Assert.Single(_logs.GetMessages(LogLevel.Warning));

        _disk.CapacityBytes = long.MaxValue;
        _runner.ScheduleJobs(CreateSaveEffects(4));
        Assert.True((await _inputs.ExpectNextAsync<SnapshotSavedInput>()).Succeeded);
        await _runner.WhenIdle;
        Assert.Equal((1, 3), (_metrics.SnapshotCount, _metrics.SnapshotDiskFullCount));
        Assert.Equal(2, _logs.GetMessages(LogLevel.Information).Count);
    }

    [Fact]
    public async Task Corrupt_snapshot_is_reported_and_rewritten_at_the_same_index()
    {
        var snapshot = CreateSaveEffects(5).SnapshotToSave!;
        _storage.SaveSnapshot(snapshot, _stop.Token);
        _disk.FlipBits(_disk.ListFiles().Single(name => name.StartsWith("snapshot-", StringComparison.Ordinal)), 70, 1);
        _runner.ScheduleJobs(new MemberEffects { ShouldScrub = true });
        var corruption = await _inputs.ExpectNextAsync<CorruptionInput>();
        await _runner.WhenIdle;
        Assert.StartsWith(
            corruption.Summary,
            Assert.Single(_logs.GetMessages(LogLevel.Warning)),
            StringComparison.Ordinal
        );
        Assert.Equal(1, _metrics.CorruptionRepairCount);

        _storage.SaveSnapshot(snapshot, _stop.Token); // There is one already.
        Assert.Throws<CorruptSnapshotException>(_storage.Scrub);
        _storage.SaveSnapshot(snapshot with { IsRepair = true }, _stop.Token);
        _storage.Scrub();
        Assert.Empty(_failures);
    }

    [Fact]
    public void Local_snapshot_aborts_an_incoming_one_only_if_it_covers_it()
    {
        var parts = TestStorage.CreateSnapshotParts(5);
        Assert.True(_storage.TryWriteSnapshotPart(parts[0], out _, _stop.Token));
        _storage.SaveSnapshot(CreateSaveEffects(4).SnapshotToSave!, _stop.Token);
        Assert.True(_storage.TryWriteSnapshotPart(parts[1], out var state, _stop.Token));
        Assert.NotNull(state);

        parts = TestStorage.CreateSnapshotParts(7);
        Assert.True(_storage.TryWriteSnapshotPart(parts[0], out _, _stop.Token));
        _storage.SaveSnapshot(CreateSaveEffects(7).SnapshotToSave!, _stop.Token);
        Assert.False(_storage.TryWriteSnapshotPart(parts[1], out state, _stop.Token));
        Assert.Null(state);
        Assert.Single(_disk.ListFiles(), name => name.StartsWith("snapshot-", StringComparison.Ordinal)); // Nothing half written stays.
    }

    [Fact]
    public async Task Full_disk_during_a_transfer_deletes_the_partial_snapshot()
    {
        var parts = TestStorage.CreateSnapshotParts(5);
        var fileCountBefore = _disk.ListFiles().Count;
        _storage.TryWriteSnapshotPart(parts[0], out _, _stop.Token);
        _disk.CapacityBytes = 0;
        var effects = new MemberEffects();
        effects.SnapshotPartsToWrite.Add(parts[1]);
        _runner.ScheduleJobs(effects);
        await _inputs.ExpectNextAsync<SnapshotInstallFailedInput>();
        Assert.Equal(fileCountBefore, _disk.ListFiles().Count);
        Assert.False(_storage.TryWriteSnapshotPart(parts[1], out _, _stop.Token)); // It begins anew.
    }

    [Fact]
    public async Task Stopping_cancels_snapshot_writes_without_a_failure()
    {
        await _stop.CancelAsync();
        _runner.ScheduleJobs(CreateSaveEffects(1));
        await _runner.WhenIdle;
        Assert.Throws<OperationCanceledException>(() =>
            _storage.SaveSnapshot(CreateSaveEffects(1).SnapshotToSave!, _stop.Token)
        );
        Assert.Throws<OperationCanceledException>(() =>
            _storage.TryWriteSnapshotPart(TestStorage.CreateSnapshotParts(1)[0], out _, _stop.Token)
        );
        Assert.Throws<MemberInvariantException>(_storage.OpenSnapshot); // There is none.
        Assert.Empty(_inputs.Drain());
        Assert.Empty(_failures);
    }

    public void Dispose()
    {
        _storage.Dispose();
        _stop.Dispose();
    }

    private static MemberEffects CreateSaveEffects(long index) =>
        new()
        {
            SnapshotToSave = new SnapshotToSave(new LogIndex(index), new Term(1), new OrdoState().CreateSnapshot()),
        };
}
