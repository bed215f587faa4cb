using Microsoft.Extensions.Logging;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Snapshots beside the loop: what they cover goes from the log, and no room for them is no failure.</summary>
public sealed class SnapshotWorkTests : IDisposable
{
    private readonly MemoryDisk _disk = new();
    private readonly Reports _reports = new();
    private readonly LoggedLines _lines = new();
    private readonly MemberMetrics _metrics = new();
    private readonly List<Exception> _failures = [];
    private readonly List<LogIndex> _released = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly MemberStorage _storage;
    private readonly SnapshotWork _work;

    public SnapshotWorkTests()
    {
        _storage = Storages.Open(_disk);
        _work = new SnapshotWork(_storage, _released.Add, _metrics, _reports.Take, _failures.Add, _lines, _stop.Token);
    }

    [Fact]
    public async Task What_a_snapshot_of_the_leader_covers_goes_from_the_log()
    {
        var last = Storages.FillSegments(_storage, 4);
        using (var log = new StorageThread(_storage, _metrics, "test", _ => { }, _failures.Add))
        {
            var work = new SnapshotWork(
                _storage,
                log.ReleaseUpTo,
                _metrics,
                _reports.Take,
                _failures.Add,
                _lines,
                _stop.Token
            );
            work.Take(Storages.Install(last));
            Assert.Equal(new LogIndex(last), (await _reports.NextAsync<SnapshotInstalledInput>()).Index);
            await work.Idle;
        }

        Assert.Equal(1, _storage.LogSegments);
        Assert.Empty(_failures);
    }

    [Fact]
    public async Task A_snapshot_of_the_leader_that_finds_no_room_is_refused_and_the_member_goes_on()
    {
        _disk.CapacityBytes = 0;
        _work.Take(Storages.Install(5));
        Assert.Equal(
            new SnapshotNotInstalledInput(new LogIndex(5)),
            await _reports.NextAsync<SnapshotNotInstalledInput>()
        );
        _disk.CapacityBytes = long.MaxValue;
        _work.Take(Storages.Install(5));
        await _reports.NextAsync<SnapshotInstalledInput>();
        Assert.Equal([new LogIndex(5)], _released);
        Assert.Empty(_failures);
    }

    [Fact]
    public async Task No_room_for_snapshots_is_one_warning_until_there_is_room_and_counted_each_time()
    {
        _disk.CapacityBytes = 0;
        for (var index = 1; index <= 3; index++)
        {
            _work.Take(Save(index));
            Assert.False((await _reports.NextAsync<SnapshotSavedInput>()).Saved);
        }

        Assert.Empty(_released);
        Assert.Equal(3, _metrics.SnapshotsWithoutRoom);
        Assert.Single(_lines.From(LogLevel.Warning));

        _disk.CapacityBytes = long.MaxValue;
        _work.Take(Save(4));
        Assert.True((await _reports.NextAsync<SnapshotSavedInput>()).Saved);
        await _work.Idle;
        Assert.Equal((1, 3), (_metrics.Snapshots, _metrics.SnapshotsWithoutRoom));
        Assert.Equal(2, _lines.From(LogLevel.Information).Count);
    }

    [Fact]
    public async Task What_has_gone_bad_on_the_disk_is_told_and_written_again_under_the_same_index()
    {
        var save = Save(5).SaveSnapshot!;
        _storage.SaveSnapshot(save, _stop.Token);
        _disk.FlipBits(_disk.List().Single(name => name.StartsWith("snapshot-", StringComparison.Ordinal)), 70, 1);
        _work.Take(new MemberEffects { ReadsAgain = true });
        var damage = await _reports.NextAsync<DamageInput>();
        await _work.Idle;
        Assert.StartsWith(damage.Finding, Assert.Single(_lines.From(LogLevel.Warning)), StringComparison.Ordinal);
        Assert.Equal(1, _metrics.Repairs);

        _storage.SaveSnapshot(save, _stop.Token); // There is one already.
        Assert.Throws<SnapshotDamagedException>(_storage.ReadAgain);
        _storage.SaveSnapshot(save with { Repairs = true }, _stop.Token);
        _storage.ReadAgain();
        Assert.Empty(_failures);
    }

    [Fact]
    public void An_own_snapshot_ends_one_that_comes_in_only_if_it_holds_all_of_it()
    {
        var parts = Storages.Snapshot(5);
        Assert.True(_storage.TryTake(parts[0], out _, _stop.Token));
        _storage.SaveSnapshot(Save(4).SaveSnapshot!, _stop.Token);
        Assert.True(_storage.TryTake(parts[1], out var state, _stop.Token));
        Assert.NotNull(state);

        parts = Storages.Snapshot(7);
        Assert.True(_storage.TryTake(parts[0], out _, _stop.Token));
        _storage.SaveSnapshot(Save(7).SaveSnapshot!, _stop.Token);
        Assert.False(_storage.TryTake(parts[1], out state, _stop.Token));
        Assert.Null(state);
        Assert.Single(_disk.List(), name => name.StartsWith("snapshot-", StringComparison.Ordinal)); // Nothing half written stays.
    }

    [Fact]
    public async Task A_full_disk_in_the_middle_gives_the_room_of_what_came_back()
    {
        var parts = Storages.Snapshot(5);
        var before = _disk.List().Count;
        _storage.TryTake(parts[0], out _, _stop.Token);
        _disk.CapacityBytes = 0;
        var effects = new MemberEffects();
        effects.SnapshotParts.Add(parts[1]);
        _work.Take(effects);
        await _reports.NextAsync<SnapshotNotInstalledInput>();
        Assert.Equal(before, _disk.List().Count);
        Assert.False(_storage.TryTake(parts[1], out _, _stop.Token)); // It begins anew.
    }

    [Fact]
    public async Task After_a_stop_no_snapshot_is_written_any_more_and_that_is_no_failure()
    {
        await _stop.CancelAsync();
        _work.Take(Save(1));
        await _work.Idle;
        Assert.Throws<OperationCanceledException>(() => _storage.SaveSnapshot(Save(1).SaveSnapshot!, _stop.Token));
        Assert.Throws<OperationCanceledException>(() => _storage.TryTake(Storages.Snapshot(1)[0], out _, _stop.Token));
        Assert.Throws<MemberInvariantException>(_storage.OpenSnapshot); // There is none.
        Assert.Empty(_reports.Rest());
        Assert.Empty(_failures);
    }

    public void Dispose()
    {
        _storage.Dispose();
        _stop.Dispose();
    }

    private static MemberEffects Save(long index) =>
        new() { SaveSnapshot = new SnapshotToSave(new LogIndex(index), new Term(1), new OrdoState().Capture()) };
}
