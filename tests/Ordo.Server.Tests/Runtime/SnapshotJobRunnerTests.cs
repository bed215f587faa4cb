using Microsoft.Extensions.Logging;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests background snapshot jobs. A full disk must not stop the member.</summary>
public sealed class SnapshotJobRunnerTests : IDisposable
{
    private readonly MemoryDisk _disk = new();
    private readonly MemberInputRecorder _inputRecorder = new();
    private readonly RecordingLogger _logger = new();
    private readonly MemberMetrics _metrics = new();
    private readonly List<Exception> _reportedExceptions = [];
    private readonly CancellationTokenSource _shutdownTokenSource = new();
    private readonly MemberStorage _storage;
    private readonly SnapshotJobRunner _runner;

    public SnapshotJobRunnerTests()
    {
        _storage = TestStorage.OpenMemberStorage(_disk);
        _runner = new SnapshotJobRunner(
            _storage,
            releaseLog: _ => { },
            _metrics,
            _inputRecorder.Record,
            _reportedExceptions.Add,
            _logger,
            _shutdownTokenSource.Token
        );
    }

    [Fact]
    public async Task Transfer_logs_its_progress_and_warns_only_if_it_restarts()
    {
        var abandoned = new ManifestReply(new SnapshotManifest(4, 1, [new SnapshotFile("state", 5000, 1)]));
        await StoreAsync<SnapshotReplyStoredInput>(abandoned);
        await StoreAsync<SnapshotReplyStoredInput>(abandoned);
        Assert.Equal(["Receiving a snapshot: 0% of 5,000 bytes."], _logger.GetMessages(LogLevel.Information));

        var (manifest, chunk) = CreateTransfer(5);
        await StoreAsync<SnapshotReplyStoredInput>(manifest);
        await StoreAsync<SnapshotInstalledInput>(chunk);

        Assert.StartsWith("Restarting", Assert.Single(_logger.GetMessages(LogLevel.Warning)), StringComparison.Ordinal);
        Assert.Equal("Received the snapshot at index 5.", _logger.GetMessages(LogLevel.Information)[^1]);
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
        _disk.FlipBits(_storage.Snapshots.Latest!.StateFile.Path, 6, 1);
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
    public async Task Local_snapshot_aborts_an_incoming_one_only_if_it_covers_it()
    {
        var (manifest, chunk) = CreateTransfer(5);
        await StoreAsync<SnapshotReplyStoredInput>(manifest);

        _storage.SaveSnapshot(CreateSaveSnapshotEffects(4).SnapshotToSave!, _shutdownTokenSource.Token);
        Assert.NotNull(_storage.Snapshots.Incoming);

        _storage.SaveSnapshot(CreateSaveSnapshotEffects(5).SnapshotToSave!, _shutdownTokenSource.Token);
        Assert.False((await StoreAsync<SnapshotDiscardedInput>(chunk)).IsDiskFull);
        Assert.False((await StoreAsync<SnapshotDiscardedInput>(CreateTransfer(4).Manifest)).IsDiskFull);
    }

    [Fact]
    public async Task Full_disk_deletes_the_partial_snapshot_and_the_transfer_can_be_retried()
    {
        var (manifest, chunk) = CreateTransfer(5);
        await StoreAsync<SnapshotReplyStoredInput>(manifest);
        _disk.CapacityBytes = 0;

        Assert.True((await StoreAsync<SnapshotDiscardedInput>(chunk)).IsDiskFull);
        Assert.DoesNotContain(_disk.ListFiles(), IDisk.IsSnapshotFile);

        _disk.CapacityBytes = long.MaxValue;
        await StoreAsync<SnapshotReplyStoredInput>(manifest);
        await StoreAsync<SnapshotInstalledInput>(chunk);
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
        Assert.Null(_storage.Snapshots.Latest);
        Assert.Empty(_inputRecorder.Drain());
        Assert.Empty(_reportedExceptions);
    }

    public void Dispose()
    {
        _storage.Dispose();
        _shutdownTokenSource.Dispose();
    }

    private Task<T> StoreAsync<T>(SnapshotReply reply)
        where T : MemberInput
    {
        _runner.ScheduleJobs(new MemberEffects { SnapshotReplyToStore = reply });
        return _inputRecorder.ExpectNextInputAsync<T>();
    }

    private static (ManifestReply Manifest, ChunkReply Chunk) CreateTransfer(long index)
    {
        var disk = new MemoryDisk();
        var manifest = SnapshotStore
            .Open(disk, default)
            .Save(index, term: 1, writer => new OrdoState().CreateSnapshot().WriteTo(writer.Write));
        var bytes = disk.ReadAllBytes(manifest.StateFile.Path);
        return (
            new ManifestReply(manifest),
            new ChunkReply(new SnapshotChunk(manifest.StateFile, 0, bytes.Length), bytes)
        );
    }

    private static MemberEffects CreateSaveSnapshotEffects(long index) =>
        new() { SnapshotToSave = SnapshotToSave.Capture(new LogIndex(index), new Term(1), new OrdoState()) };
}
