using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>Owns the storage, the threads and the inbox of a member, from recovery until it has stopped.</summary>
/// <remarks>
/// A process creates another instance if the member reloads its state, or if the member's data is quarantined (moved
/// aside as unusable) and the member then rejoins its cluster.
/// </remarks>
internal sealed class EventLoopRunner(LifecycleDriver lifecycleDriver, RuntimeContext services) : IDisposable
{
    private readonly CancellationTokenSource _stopSource = new();
    private readonly TaskCompletionSource<LifecycleEffect.StartMember> _startSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public EventLoopInbox Inbox { get; } = new();

    /// <summary>Provides backups. It is set before the event loop starts.</summary>
    public BackupSource? Backups { get; private set; }

    /// <summary>The failure that is returned for requests that are still queued when the member stops.</summary>
    private Failure Rejection =>
        new(FailureKind.Unavailable, lifecycleDriver.Lifecycle.Status.Rejection ?? Member.StoppingMessage);

    /// <summary>
    /// Opens the storage, and runs the member between <see cref="StartMember"/> and <see cref="Stop"/>.
    /// </summary>
    /// <returns>
    /// A task that completes when all requests are answered and the storage is closed. It never faults.
    /// </returns>
    public async Task RunAsync()
    {
        await ReportFailureOfAsync(RunMemberAsync());
        Inbox.Close(Rejection);
    }

    public void StartMember(LifecycleEffect.StartMember start) => _startSignal.TrySetResult(start);

    /// <summary>
    /// Signals the member to stop. The cancellation callbacks run on another thread, because the caller holds a lock.
    /// </summary>
    public void Stop() => _ = _stopSource.CancelAsync();

    public void Dispose() => _stopSource.Dispose();

    private async Task RunMemberAsync()
    {
        using var storage = OpenStorage();
        if (storage is null)
        {
            return;
        }

        lifecycleDriver.OnStorageOpened(storage.RecoveredState);
        var (identity, reloadCount) = await _startSignal.Task.WaitAsync(_stopSource.Token);
        var options = services.Options;
        using var storageThread = new StorageThread(
            storage,
            services.Metrics,
            services.Clock,
            $"ordo-log-{options.MemberId}",
            Inbox.Post,
            lifecycleDriver.Fail
        );
        var member = new Member(
            CoreOptions.ForMember(options, identity, services.Directory.Disk) with
            {
                ReloadCount = reloadCount,
            },
            storage.RecoveredState,
            (ulong)Random.Shared.NextInt64(),
            services.ReadStepTime()
        );
        Backups = new BackupSource(storage.Snapshots, Inbox);
        var snapshots = new SnapshotJobRunner(
            storage,
            storageThread.EnqueueLogCompaction,
            services.Metrics,
            Backups.ReportJobResult,
            lifecycleDriver.Fail,
            services.Logger,
            _stopSource.Token
        );
        await using var backendDriver = options.LogBackend.StartDriver(
            new LogBackendContext(
                options,
                lifecycleDriver.Peers.CreateOutgoingHandshake(MemberId.None),
                storageThread,
                lifecycleDriver.Peers.Links,
                services.Directory.Disk,
                Inbox.Post,
                lifecycleDriver.Fail,
                services.Logger
            ),
            storage.RecoveredState
        );
        storage.ReleaseRecoveredState();
        var snapshotClient = new SnapshotClient(
            lifecycleDriver.Peers.Links,
            Inbox.Post,
            services.Clock,
            services.Logger
        );
        using var stopFetching = new CancellationTokenSource();
        var fetching = ReportFailureOfAsync(snapshotClient.RunAsync(stopFetching.Token));
        var eventLoop = new EventLoop(
            member,
            Inbox,
            backendDriver,
            snapshots,
            snapshotClient,
            lifecycleDriver,
            services
        );
        await ReportFailureOfAsync(eventLoop.RunAsync(_stopSource.Token));
        try
        {
            // Fail the pending requests before closing the storage, because closing can hang on a broken disk.
            eventLoop.FailPendingRequests(Rejection);
            Inbox.Close(Rejection);
        }
        finally
        {
            await stopFetching.CancelAsync();
            await Task.WhenAll(snapshots.WhenIdle, fetching);
        }
    }

    private MemberStorage? OpenStorage()
    {
        try
        {
            return services.Directory.OpenStorage(new WalOptions { SegmentBytes = services.Options.SegmentBytes });
        }
        catch (CorruptFileException corruption)
        {
            lifecycleDriver.OnStorageCorrupt(corruption);
            return null;
        }
    }

    private async Task ReportFailureOfAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (OperationCanceledException) when (_stopSource.IsCancellationRequested)
        {
            // Stop was called, so the cancellation is expected and is not reported as a failure.
        }
#pragma warning disable CA1031 // Any failure stops the member, and becomes its stop reason.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            lifecycleDriver.Fail(failure);
        }
    }
}
