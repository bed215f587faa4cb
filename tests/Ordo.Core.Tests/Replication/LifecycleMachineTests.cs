using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Replication.Tests;

/// <summary>
/// Tests a member's decisions about startup, readiness and shutdown, without using threads or a real clock.
/// </summary>
public sealed class LifecycleMachineTests : IDisposable
{
    private static readonly Instant StartTime = new(1_000_000);
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromMilliseconds(300);
    private static readonly MemberId Self = new(1);
    private static readonly MemberEnvironment Environment = new(
        Guid.NewGuid,
        () => 7,
        () => DateTimeOffset.UnixEpoch,
        SimpleHistoryStore.Open
    );

    private readonly MemoryDisk _disk = new();
    private readonly MemberDirectory _directory;
    private MemberStorage? _storage;

    public LifecycleMachineTests() => _directory = MemberDirectory.Open(_disk, "data", Self, Environment);

    public void Dispose()
    {
        _storage?.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public void Corrupt_member_survives_a_newer_configuration_on_a_full_disk()
    {
        var lifecycle = Recover(memberCount: 3);
        lifecycle.OnStorageCorrupt(new CorruptSnapshotException("snapshot", 0, "wrong checksum"), StartTime);
        lifecycle.OnStorageClosed(StartTime);
        var newer = _directory.Identity.Configuration! with { Version = 5 };
        _disk.CapacityBytes = 0;

        lifecycle.HandleHandshake(CreatePeerHandshake(2) with { SenderConfiguration = newer }, StartTime);
        Assert.Equal(LifecyclePhase.WaitingForCluster, lifecycle.Status.Phase);
        Assert.Equal(newer.Version, lifecycle.Status.Identity.Configuration!.Version);
        Assert.NotEqual(newer.Version, _directory.Identity.Configuration!.Version);
    }

    [Fact]
    public void Member_starts_as_soon_as_all_peers_have_completed_a_handshake()
    {
        var lifecycle = Recover(memberCount: 3);
        Assert.Null(lifecycle.HandleHandshake(CreatePeerHandshake(2), StartTime).Rejection);
        Assert.Equal(LifecyclePhase.WaitingForPeers, lifecycle.Status.Phase);

        Assert.Null(lifecycle.HandleHandshake(CreatePeerHandshake(3), StartTime).Rejection);
        Assert.Contains(TakeEffects(lifecycle), effect => effect is LifecycleEffect.StartMember);
        Assert.NotNull(lifecycle.Status.Rejection);

        lifecycle.OnMemberStarted();
        Assert.Null(lifecycle.Status.Rejection);
    }

    [Fact]
    public void Member_starts_without_its_peers_after_the_timeout()
    {
        var lifecycle = Recover(memberCount: 3);
        Assert.Equal(StartTime + HandshakeTimeout, lifecycle.NextTickAt);
        lifecycle.Tick(lifecycle.NextTickAt);
        Assert.IsType<LifecycleEffect.StartMember>(Assert.Single(TakeEffects(lifecycle)));
    }

    [Fact]
    public void Rolled_back_directory_is_marked_and_its_member_never_starts()
    {
        var lifecycle = Recover(memberCount: 3);
        var remembered = new IncarnationRecord(ulong.MaxValue, RecordNumber: 1);
        var handshake = CreatePeerHandshake(2) with { LastSeenReceiverIncarnation = remembered };
        Assert.NotNull(lifecycle.HandleHandshake(handshake, StartTime).Rejection);
        Assert.True(MemberDirectory.LoadIdentity(_disk)!.IsRolledBack);
        Assert.Contains(TakeEffects(lifecycle), effect => effect is LifecycleEffect.StopMember);

        lifecycle.OnStorageClosed(StartTime);
        lifecycle.Tick(StartTime + HandshakeTimeout);
        Assert.Empty(TakeEffects(lifecycle));
        Assert.Equal(LifecyclePhase.WaitingForCluster, lifecycle.Status.Phase);
    }

    [Fact]
    public void Reload_stops_the_member_and_starts_another_from_the_same_directory()
    {
        var lifecycle = Run();
        lifecycle.OnFilesReadableAgain();
        Assert.NotNull(lifecycle.Status.Rejection);
        Assert.IsType<LifecycleEffect.StopMember>(TakeEffects(lifecycle)[^1]);

        _storage!.Dispose();
        lifecycle.OnStorageClosed(StartTime);
        Assert.IsType<LifecycleEffect.OpenStorage>(TakeEffects(lifecycle)[^1]);
        _storage = _directory.OpenStorage(new WalOptions());
        lifecycle.OnStorageOpened(_storage.RecoveredState, StartTime);

        Assert.Equal(1, Assert.IsType<LifecycleEffect.StartMember>(TakeEffects(lifecycle)[^1]).ReloadCount);
        lifecycle.OnMemberStarted();
        Assert.Null(lifecycle.Status.Rejection);
    }

    [Fact]
    public void Read_fault_during_a_reload_is_retried_and_does_not_condemn_the_directory()
    {
        var lifecycle = Run();
        lifecycle.OnFilesReadableAgain();
        lifecycle.OnStorageClosed(StartTime);
        lifecycle.Effects.Clear();

        lifecycle.OnStorageCorrupt(new CorruptSnapshotException("snapshot", 0, "wrong checksum"), StartTime);
        lifecycle.OnStorageClosed(StartTime);
        Assert.IsType<LifecycleEffect.Notify>(Assert.Single(TakeEffects(lifecycle)));

        lifecycle.Tick(lifecycle.NextTickAt);
        Assert.IsType<LifecycleEffect.OpenStorage>(Assert.Single(TakeEffects(lifecycle)));
    }

    [Fact]
    public void Shutdown_during_a_reload_starts_no_member()
    {
        var lifecycle = Run();
        lifecycle.OnFilesReadableAgain();
        lifecycle.BeginShutdown(StartTime);
        lifecycle.OnStorageClosed(StartTime);

        Assert.Equal(LifecyclePhase.Stopped, lifecycle.Status.Phase);
        Assert.DoesNotContain(TakeEffects(lifecycle), effect => effect is LifecycleEffect.OpenStorage);
    }

    [Fact]
    public void Shutdown_rejects_requests_at_once_and_stops_the_member_when_it_has_drained()
    {
        var lifecycle = Run();
        lifecycle.BeginShutdown(StartTime);
        Assert.Equal(Member.StoppingMessage, lifecycle.Status.Rejection);
        Assert.Equal([new LifecycleEffect.PostInput(new DrainInput())], TakeEffects(lifecycle));

        lifecycle.OnShutdownProgress(ShutdownProgress.Drained, StartTime);
        Assert.Equal([new LifecycleEffect.StopMember()], TakeEffects(lifecycle));
        lifecycle.OnStorageClosed(StartTime);
        Assert.Equal(LifecyclePhase.Stopped, lifecycle.Status.Phase);
    }

    [Fact]
    public void Shutdown_ends_by_its_deadlines_if_the_member_and_the_disk_hang()
    {
        var lifecycle = Run();
        lifecycle.BeginShutdown(StartTime);
        lifecycle.Tick(lifecycle.NextTickAt);
        Assert.Equal(LifecyclePhase.Stopping, lifecycle.Status.Phase);
        Assert.Equal(
            StartTime + LifecycleMachine.DrainTimeout + LifecycleMachine.StorageCloseTimeout,
            lifecycle.NextTickAt
        );

        lifecycle.Tick(lifecycle.NextTickAt);
        Assert.Equal(LifecyclePhase.Stopped, lifecycle.Status.Phase);
    }

    [Fact]
    public void Only_the_first_failure_is_reported_and_peers_are_then_turned_away()
    {
        var lifecycle = Recover(memberCount: 3);
        var failure = new IOException("first");
        lifecycle.Fail(failure, StartTime);
        lifecycle.Fail(new IOException("second"), StartTime);
        Assert.Equal(
            [new LifecycleEffect.StopMember(), new LifecycleEffect.ReportFailure(failure)],
            TakeEffects(lifecycle)
        );
        Assert.True(lifecycle.HandleHandshake(CreatePeerHandshake(2), StartTime).IsStopping);
    }

    [Fact]
    public void Member_is_not_ready_if_its_barrier_passes_after_the_shutdown_has_begun()
    {
        var lifecycle = Run();
        List<string?> reasons = [];
        var state = _storage!.RecoveredState.StateMachineState;
        CreateProbe().OnReadReady(state);
        var probeInProgress = CreateProbe();
        lifecycle.BeginShutdown(StartTime);
        probeInProgress.OnReadReady(state);
        Assert.Equal([null, Member.StoppingMessage], reasons);

        ReadinessProbe CreateProbe() =>
            new(lifecycle, () => StartTime, HandshakeTimeout, result => reasons.Add(result.NotReadyReason));
    }

    private static List<LifecycleEffect> TakeEffects(LifecycleMachine lifecycle)
    {
        List<LifecycleEffect> effects = [.. lifecycle.Effects];
        lifecycle.Effects.Clear();
        return effects;
    }

    /// <summary>Returns the life cycle of a joined member whose storage has just been opened.</summary>
    private LifecycleMachine Recover(int memberCount)
    {
        List<MemberId> members = [.. Enumerable.Range(1, memberCount).Select(number => new MemberId(number))];
        _directory.UpdateIdentity(DirectoryIdentity.CreateForNewCluster(Guid.NewGuid(), members, Guid.NewGuid)[0]);
        var options = new LifecycleOptions
        {
            Members = [.. members.Select(member => new MemberEntry(member, DirectoryId: default))],
            LogBackend = RaftLogBackendFactory.Instance,
            PeerHandshakeTimeout = HandshakeTimeout,
        };
        var lifecycle = new LifecycleMachine(options, _directory, Environment);
        lifecycle.Start(StartTime);
        Assert.IsType<LifecycleEffect.OpenStorage>(TakeEffects(lifecycle)[^1]);
        _storage = _directory.OpenStorage(new WalOptions());
        lifecycle.OnStorageOpened(_storage.RecoveredState, StartTime);
        return lifecycle;
    }

    private LifecycleMachine Run()
    {
        var lifecycle = Recover(memberCount: 1);
        lifecycle.OnMemberStarted();
        lifecycle.Effects.Clear();
        return lifecycle;
    }

    private Handshake CreatePeerHandshake(int peer)
    {
        var configuration = _directory.Identity.Configuration!;
        return new Handshake(
            new MemberId(peer),
            Self,
            configuration[peer]!.DirectoryId,
            configuration,
            default(IncarnationRecord)
        );
    }
}
