using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>
/// Runs the <see cref="LifecycleMachine"/>, which decides when a member starts and stops. This class passes events to
/// that state machine one at a time, and carries out the effects that it requests.
/// </summary>
/// <remarks>
/// <see cref="LifecycleMachine"/> writes to the disk while this class holds its lock, so acquiring the lock can be
/// slow. The event loop acquires it only when the member starts or stops, and no client request does except
/// initialization. A shutdown or a failure is reported even if such a write hangs.
/// </remarks>
internal sealed class LifecycleDriver : IAsyncDisposable
{
    private static readonly TimeSpan HungDiskCheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly RuntimeContext _services;
    private readonly ITimer _timer;
    private volatile EventLoopRunner? _runner;
    private Task _runnerTask = Task.CompletedTask;
    private Task _shutdownTask = Task.CompletedTask;
    private IExternalLog? _externalLog;
    private Task _closeExternalLogTask = Task.CompletedTask;
    private bool _isDisposed;

    public LifecycleDriver(LifecycleMachine lifecycle, RuntimeContext services, ILoggerFactory loggerFactory)
    {
        Lifecycle = lifecycle;
        _services = services;
        _timer = services.Clock.CreateStoppedTimer(() => UpdateOrFail(lifecycle.Tick));
        Peers = new PeerHost(this, services, loggerFactory);
        Milestones.OnStatusChanged(lifecycle.Status);
    }

    /// <summary>
    /// The state machine that decides when the member starts and stops. Change it only through <see cref="Update"/>.
    /// </summary>
    public LifecycleMachine Lifecycle { get; }

    public LifecycleMilestones Milestones { get; } = new();

    public PeerHost Peers { get; }

    /// <summary>The inbox of the current <see cref="EventLoopRunner"/>, or null if the storage is not open.</summary>
    public EventLoopInbox? Inbox => _runner?.Inbox;

    /// <inheritdoc cref="EventLoopRunner.Backups"/>
    public BackupSource? Backups => _runner?.Backups;

    /// <summary>
    /// Whether the data directory is still in use. After <see cref="ShutDownAsync"/>, true means that a disk operation
    /// is hung.
    /// </summary>
    public bool IsDirectoryInUse => !_shutdownTask.IsCompleted || _runner is not null;

    /// <summary>Waits until nothing uses the data directory. Call it after <see cref="ShutDownAsync"/>.</summary>
    public async Task WaitUntilDirectoryIsUnusedAsync()
    {
        await _shutdownTask;
        await _runnerTask;
    }

    /// <summary>
    /// Passes an event and the current time to <see cref="Lifecycle"/>, and performs the actions that it requests.
    /// </summary>
    public void Update(Action<Instant> report)
    {
        lock (_lock)
        {
            report(_services.Clock.GetInstant());
            while (Lifecycle.Effects.TryDequeue(out var effect))
            {
                Execute(effect);
            }

            UpdateExternalLog();
            Milestones.OnStatusChanged(Lifecycle.Status);
            if (!_isDisposed && Lifecycle.NextTickAt < Instant.DistantFuture)
            {
                _services.Clock.Schedule(_timer, Lifecycle.NextTickAt);
            }
        }
    }

    /// <summary>Stops the member and closes the peer connections. Call it only once.</summary>
    /// <remarks>
    /// If a disk write of <see cref="LifecycleMachine"/> hangs, it keeps the lock, and the shutdown timeouts cannot
    /// fire. In that case, this method stops the event loop directly and returns. The remaining shutdown steps run in
    /// the background if the write ever completes.
    /// </remarks>
    public async Task ShutDownAsync()
    {
        _shutdownTask = Task.Run(async () =>
        {
            Update(Lifecycle.BeginShutdown);
            await Milestones.Stopped;
            await DisposeAsync();
        });
        while (await Task.WhenAny(_shutdownTask, Task.Delay(HungDiskCheckInterval, _services.Clock)) != _shutdownTask)
        {
            if (!WaitForLifecycleWrite())
            {
                Milestones.OnStopped();
                _runner?.Stop();
                return;
            }
        }

        await _shutdownTask;
    }

    public void Fail(Exception failure)
    {
        if (!WaitForLifecycleWrite())
        {
            // A hung disk write holds the lock, so Update below will block. Report the failure now, so that the code
            // that hosts the member can shut it down.
            Milestones.OnFailed(failure);
        }

        Update(now => Lifecycle.Fail(failure, now));
    }

    public void OnStorageOpened(RecoveredState recovered) => Update(now => Lifecycle.OnStorageOpened(recovered, now));

    public void OnStorageCorrupt(CorruptFileException corruption) =>
        Update(now => Lifecycle.OnStorageCorrupt(corruption, now));

    public void OnMemberStarted() => Update(_ => Lifecycle.OnMemberStarted());

    public void OnFilesReadableAgain() => Update(_ => Lifecycle.OnFilesReadableAgain());

    public void OnShutdownProgress(ShutdownProgress progress) =>
        Update(now => Lifecycle.OnShutdownProgress(progress, now));

    /// <summary>
    /// Reports a new cluster configuration to <see cref="LifecycleMachine"/>, which writes it to disk. This runs on the
    /// thread pool, so that the write does not block the event loop.
    /// </summary>
    public void OnConfigurationApplied(ClusterConfiguration configuration) =>
        _ = Task.Run(() => UpdateOrFail(now => Lifecycle.OnConfigurationApplied(configuration, now)));

    /// <summary>
    /// Closes the timer and the peer connections. Call it once the <see cref="LifecycleMachine"/> has stopped.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        await _timer.DisposeAsync();
        await Peers.DisposeAsync();
        await _closeExternalLogTask;
    }

    /// <summary>Keeps the external log open for as long as the member waits for its first cluster.</summary>
    private void UpdateExternalLog()
    {
        if (Lifecycle.Status is { Phase: LifecyclePhase.WaitingForCluster, Identity.Configuration: null })
        {
            _externalLog ??= _services.Options.LogBackend.OpenExternalLog(
                new ExternalLogContext(
                    Lifecycle.Status.Identity.Member,
                    state => UpdateOrFail(now => Lifecycle.OnExternalLogRead(state, now)),
                    Fail,
                    _services.Clock,
                    _services.Logger
                )
            );
        }
        else if (_externalLog is { } log)
        {
            _externalLog = null;
            _closeExternalLogTask = log.DisposeAsync().AsTask();
        }
    }

    /// <summary>Waits until the lock is free. Returns false if it is held so long that the disk must be hung.</summary>
    private bool WaitForLifecycleWrite()
    {
        var startedAt = _services.Clock.GetTimestamp();
#pragma warning disable RS0030 // Waiting for a lock cannot be canceled, so this loop polls the member's clock.
        while (!_lock.TryEnter(HungDiskCheckInterval))
#pragma warning restore RS0030
        {
            if (_services.Clock.GetElapsedTime(startedAt) >= LifecycleMachine.StorageCloseTimeout)
            {
                return false;
            }
        }

        _lock.Exit();
        return true;
    }

    private void UpdateOrFail(Action<Instant> report)
    {
        try
        {
            Update(report);
        }
#pragma warning disable CA1031 // A background task has no caller, so any failure stops the member.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Fail(failure);
        }
    }

    private void Execute(LifecycleEffect effect)
    {
        switch (effect)
        {
            case LifecycleEffect.ConnectToPeers connect:
                Peers.ConnectTo(connect.Configuration);
                break;
            case LifecycleEffect.ReconnectToPeers reconnect:
                Peers.Reconnect(reconnect.ClosesInboundConnections);
                break;
            case LifecycleEffect.ProbePeer probe:
                _ = Task.Run(() => ProbeAsync(probe));
                break;
            case LifecycleEffect.OpenStorage:
                var runner = _runner = new EventLoopRunner(this, _services);
                _runnerTask = Task.Run(() => RunUntilClosedAsync(runner));
                break;
            case LifecycleEffect.CreateExternalLog create:
                _externalLog!.BeginCreate(create.Proposal);
                break;
            case LifecycleEffect.StartMember start:
                _runner!.StartMember(start);
                break;
            case LifecycleEffect.PostInput post:
                Inbox?.Post(post.Input);
                break;
            case LifecycleEffect.StopMember:
                _runner!.Stop();
                break;
            case LifecycleEffect.Notify notice:
                Log(notice);
                break;
            case LifecycleEffect.ReportFailure report:
                Milestones.OnFailed(report.Failure);
                break;
            default:
                throw new MemberInvariantException($"The host does not support the effect {effect.GetType().Name}.");
        }
    }

    private async Task ProbeAsync(LifecycleEffect.ProbePeer probe)
    {
        var (peer, request) = probe;
        var address = _services.Options.Members.First(member => member.Id == peer.Value).PeerEndPoint;
        var (reply, error) = await PeerLink.ProbeAsync(address, request, Peers.Certificates, _services.Clock);
        UpdateOrFail(now => Lifecycle.OnProbeCompleted(probe, reply, error, now));
    }

    private async Task RunUntilClosedAsync(EventLoopRunner runner)
    {
        using (runner)
        {
            await runner.RunAsync();
            UpdateOrFail(now =>
            {
                _runner = null;
                Lifecycle.OnStorageClosed(now);
            });
        }
    }

    private void Log(LifecycleEffect.Notify notice)
    {
        var level = notice.Event switch
        {
            LifecycleEvent.Joined or LifecycleEvent.ClusterCreated => LogLevel.Information,
            LifecycleEvent.Uninitialized when _services.Options.IsInitializedByHost => LogLevel.Debug,
            LifecycleEvent.Uninitialized or LifecycleEvent.Quarantined or LifecycleEvent.Reloading => LogLevel.Warning,
            LifecycleEvent.RecordDiscarded => LogLevel.Warning,
            _ => LogLevel.Error,
        };
        var eventId = new EventId((int)notice.Event, notice.Event.ToString());
        _services.Logger.Log(level, eventId, notice.Message, exception: null, static (message, _) => message);
    }
}
