using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.FlowControl;
using Ordo.Server.Options;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>
/// Runs a member, and is the entry point for the REST, gRPC and in-process APIs. All methods can be called from any
/// thread.
/// </summary>
/// <remarks>
/// This class only assembles the runtime and forwards to it. <see cref="LifecycleMachine"/> and <see cref="Member"/>
/// make the decisions, and <see cref="LifecycleDriver"/> and <see cref="EventLoop"/> drive them.
/// </remarks>
internal sealed class MemberHost : IAsyncDisposable
{
    private readonly OrdoMemberOptions _options;
    private readonly ILogBackendProvider _logBackend;
    private readonly RuntimeContext _services;
    private readonly LifecycleMachine _lifecycle;
    private readonly LifecycleDriver _lifecycleDriver;
    private readonly RequestGateway _gateway;
    private readonly SharedRead<Readiness> _readiness;
    private readonly Lazy<Task> _shutdown;

    /// <summary>Opens a member's data directory. Nothing runs before <see cref="Start"/>.</summary>
    /// <param name="options">The settings of the member.</param>
    /// <param name="loggerFactory">Creates the loggers.</param>
    /// <param name="disk">The data directory.</param>
    internal MemberHost(OrdoMemberOptions options, ILoggerFactory loggerFactory, IDisk disk)
    {
        _options = options;
        _logBackend = options.LogBackend;
        var environment = DataDirectories.SystemEnvironment with { GetUtcNow = Clock.GetUtcNow };
        var directory = MemberDirectory.Open(
            disk,
            options.DataDirectory,
            new MemberId(options.MemberId),
            environment,
            options.SettingNamePrefixInMessages
        );
        try
        {
            (disk as PosixDisk)?.VerifyHardLinks(MemberDirectory.IdentityFileName);
            _lifecycle = new LifecycleMachine(CoreOptions.ForLifecycle(options, disk), directory, environment);
        }
        catch
        {
            directory.Dispose();
            throw;
        }

        Metrics = new MemberMetrics(options.MemberId);
        TreeFeed = new TreeFeed(options.EffectiveMemoryBytes);
        LeaseCountdown = new LeaseCountdown(Clock);
        var log = loggerFactory.CreateLogger<MemberHost>();
#pragma warning disable RS0030 // CPU time and garbage are real even if a test has stopped the member's clock.
        var reads = new ReadScheduler(TimeProvider.System, options.EffectiveMemoryBytes, () =>
            _gateway!.Post(new EventLoop.WakeUpInput())
        );
#pragma warning restore RS0030
        _services = new RuntimeContext(options, directory, Metrics, new WaitingReads(), reads, log)
        {
            OnRoleChanged = LeaseCountdown.RestartAll,
        };

        // Listeners are notified in this order. RecentTreeChanges must precede TreeFeed, so that it already has all
        // changes that led to a tree when the feed publishes that tree.
        AddStateListener(RecentTreeChanges);
        AddStateListener(TreeFeed);
        AddStateListener(LeaseCountdown);
        SecurityLog = new SecurityLog(loggerFactory.CreateLogger(SecurityLog.Category), Clock);
        _lifecycleDriver = new LifecycleDriver(_lifecycle, _services, loggerFactory);
        _gateway = new RequestGateway(_lifecycleDriver, Metrics);
        _readiness = new SharedRead<Readiness>(ProbeReadinessAsync);
        Peers.Membership = new MembershipRequests(_gateway, Peers, options);
        Metrics.RegisterClusterHealth(CreateClusterStatus);
#pragma warning disable VSTHRD011 // Task.Run avoids a deadlock on the caller's synchronization context.
        _shutdown = new Lazy<Task>(() => Task.Run(_lifecycleDriver.ShutDownAsync));
#pragma warning restore VSTHRD011
    }

    /// <summary>The ID of this member.</summary>
    public int Id => _options.MemberId;

    /// <summary>The ID of the cluster, or an empty ID before the member belongs to one.</summary>
    public Guid ClusterId => _lifecycle.Status.Identity.Configuration?.ClusterId ?? Guid.Empty;

    /// <inheritdoc cref="OrdoMemberOptions.ClusterName"/>
    public string ClusterName => _options.ClusterName;

    /// <inheritdoc cref="OrdoMemberOptions.Clock"/>
    public TimeProvider Clock => _options.Clock;

    public MemberMetrics Metrics { get; }

    public RecentTreeChanges RecentTreeChanges { get; } = new();

    public TreeFeed TreeFeed { get; }

    public PeerHost Peers => _lifecycleDriver.Peers;

    /// <inheritdoc cref="EventLoopRunner.Backups"/>
    public BackupSource? Backups => _lifecycleDriver.Backups;

    public MembershipRequests Membership => Peers.Membership;

    public LeaseCountdown LeaseCountdown { get; }

    public SecurityLog SecurityLog { get; }

    /// <summary>
    /// The users in this member's copy of the replicated state. If the list is empty, access control is disabled.
    /// </summary>
    public IReadOnlyList<AccessUser> Users => _lifecycle.Progress.Users;

    /// <inheritdoc cref="PublishedProgress.RejectsBulkData"/>
    public bool RejectsBulkData => _lifecycle.Progress.RejectsBulkData;

    /// <summary>
    /// Whether the cluster may have users, even if <see cref="Users"/> is empty. An empty list disables access control,
    /// so a member that may only be behind must catch up before it relies on that list. It does so if it uses TLS, if
    /// its log is external, or if the cluster's configuration has ever changed, as it has for a member that joined
    /// later.
    /// </summary>
    public bool MayHaveUsers =>
        Users.Count > 0
        || _options.SupportsPeerTls
        || !_logBackend.Factory.StoresLogLocally
        || _lifecycle.Status.Identity.Configuration is { Version: > 0 };

    public DirectoryState DirectoryState => _lifecycle.Status.DirectoryState;

    /// <summary>Why this member currently rejects a peer's handshake, or null if it rejects no peer.</summary>
    public string? PeerRejectionReason => Peers.RejectionReason;

    /// <summary>
    /// The reason why the log backend does not support leadership transfers, or null if it supports them.
    /// </summary>
    public string? LeaderTransferRejection => _logBackend.Factory.LeaderTransferRejection;

    /// <summary>The longest election timeout. A readiness check waits this long for a linearizable read.</summary>
    public TimeSpan ElectionTimeoutMax => _options.ElectionTimeoutMax;

    /// <summary>
    /// Completes when the member accepts requests. It also completes if the member opens its storage and finds that it
    /// cannot participate in the cluster. It never completes if the member fails first.
    /// </summary>
    public Task StartupFinishedTask => _lifecycleDriver.Milestones.StartupFinished;

    /// <summary>
    /// Completes when the member has replayed all user changes from its local log into <see cref="Users"/>. Also
    /// completes if the member has no log to replay.
    /// </summary>
    public Task UsersRecoveredTask =>
        DirectoryState == DirectoryState.Joined ? _lifecycleDriver.Milestones.UsersRecovered : Task.CompletedTask;

    /// <inheritdoc cref="LifecycleMilestones.StopReason"/>
    public Task<string?> StopReasonTask => _lifecycleDriver.Milestones.StopReason;

    /// <inheritdoc cref="LifecycleMilestones.IsClusterTerminated"/>
    public bool IsClusterTerminated => _lifecycleDriver.Milestones.IsClusterTerminated;

    /// <summary>After disposal, completes when the data directory is unlocked. A hung disk delays that.</summary>
    public Task DirectoryReleasedTask { get; private set; } = Task.CompletedTask;

    /// <summary>Opens a member's data directory, and creates it if necessary.</summary>
    /// <exception cref="ServerStartException">The directory cannot be used, or an optional part is missing.</exception>
    public static MemberHost Open(OrdoMemberOptions options, ILoggerFactory loggerFactory)
    {
        var host = OpenOrExplain(options, () =>
        {
            var disk = PosixDisk.CreateDirectory(options.DataDirectory);
            OwnerOnlyFiles.RestrictDataFilesToOwner(options.DataDirectory);
            return new MemberHost(options, loggerFactory, disk);
        });
        HostStatusReporter.Start(host, options);
        return host;
    }

    /// <summary>Opens a member on any disk, such as one in memory. Its free space is not measured.</summary>
    /// <param name="options">The member's options. The data directory path in them is used only in messages.</param>
    /// <param name="loggerFactory">Creates the loggers.</param>
    /// <param name="disk">The data directory.</param>
    /// <exception cref="ServerStartException">The directory cannot be used.</exception>
    public static MemberHost Open(OrdoMemberOptions options, ILoggerFactory loggerFactory, IDisk disk) =>
        OpenOrExplain(options, () => new MemberHost(options, loggerFactory, disk));

    /// <summary>
    /// Adds a listener for the events of the state. Call this method only before <see cref="Start"/>.
    /// </summary>
    /// <remarks>The first event is a <see cref="SnapshotInstalled"/> for the recovered state.</remarks>
    public void AddStateListener(IStateListener listener) => _services.AddedListeners.Add(listener);

    /// <inheritdoc cref="LifecycleMachine.Start"/>
    public void Start()
    {
        _lifecycleDriver.Update(_lifecycle.Start);
        _ = StateSweeper.RunAsync(this, _options.TreeSweepInterval);
    }

    /// <summary>Creates a new cluster, and waits until it serves requests. Call <see cref="Start"/> first.</summary>
    public Task<InitializationResult> InitializeClusterAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        InitializeClusterAsync(Guid.NewGuid(), timeout, cancellationToken);

    /// <inheritdoc cref="InitializeClusterAsync(TimeSpan, CancellationToken)"/>
    /// <remarks>A retry with the same attempt ID succeeds even if an earlier call has created the cluster.</remarks>
    public Task<InitializationResult> InitializeClusterAsync(
        Guid attemptId,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        new InitializationCall(this, _lifecycleDriver, Clock.GetInstant() + timeout).RunAsync(
            attemptId,
            cancellationToken
        );

    /// <summary>
    /// Waits while <see cref="DiskPressure.ShouldDelayMessages"/> is true, but for at most two seconds.
    /// </summary>
    /// <remarks>
    /// Call this before submitting a message. The delay gives a voter time to save its history, so that it need not
    /// pause all commands. The wait is limited, so that one voter's hung disk cannot block messages forever.
    /// </remarks>
    public async ValueTask DelayMessagesAsync()
    {
        for (var count = 0; count < 100 && _lifecycle.Progress.ShouldDelayMessages; count++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), Clock);
        }
    }

    /// <summary>Submits a command, and waits until this member has applied it or the timeout has passed.</summary>
    /// <exception cref="ArgumentException">The command or the session is invalid.</exception>
    public Task<CommandOutcome> SubmitAsync(
        Principal principal,
        Command command,
        SessionRequestId? session,
        TimeSpan timeout
    )
    {
        var caller = new CommandCompletionSource();
        var error = TrySubmit(caller, principal, command, session, timeout, Activity.Current?.Context ?? default);
        return error is null
            ? caller.Task
            : Task.FromException<CommandOutcome>(new ArgumentException(error, nameof(command)));
    }

    /// <summary>Submits a command without allocating a task.</summary>
    /// <remarks>
    /// If the command is valid, <paramref name="caller"/> is invoked exactly once, either during this call or later on
    /// the event loop. The callback must not block.
    /// </remarks>
    /// <returns>Why the command or the session is invalid, or null if it was submitted.</returns>
    public string? TrySubmit(
        ICommandCallback caller,
        Principal principal,
        Command command,
        SessionRequestId? session,
        TimeSpan timeout,
        ActivityContext trace = default
    )
    {
        if ((command.Validate() ?? command.Fence?.Validate() ?? session?.Validate()) is { } error)
        {
            return error;
        }

        var isTraced = TracingCommandCallback.IsRecorded(trace) && TracingCommandCallback.HasListeners;
        SubmitValidated(caller, principal, command, session, timeout, isTraced ? [trace] : null);
        return null;
    }

    /// <summary>Works like <see cref="TrySubmit"/>, for a command and a session that are known to be valid.</summary>
    /// <param name="traces">The trace context of each request in the command, or null to record no spans.</param>
    public void SubmitValidated(
        ICommandCallback caller,
        Principal principal,
        Command command,
        SessionRequestId? session,
        TimeSpan timeout,
        ActivityContext[]? traces
    )
    {
        var now = Clock.GetInstant();
        if (Metrics.IsRequestTimingEnabled)
        {
            caller = new CommandLatencyRecorder(caller, command, now, Metrics);
        }

        if (traces is not null)
        {
            caller = new TracingCommandCallback(caller, command, traces, Id, Clock);
        }

        _gateway.Submit(new SubmitCommandInput(caller, command, session, now + timeout, principal));
    }

    /// <summary>Reads the state, either locally or linearizably.</summary>
    /// <remarks>The function runs on the event loop, so it must be quick.</remarks>
    public Task<ReadOutcome<T>> ReadAsync<T>(Func<IStateView, T> read, bool local, TimeSpan timeout)
    {
        var task = new ReadCompletionSource<T>(read);
        var now = Clock.GetInstant();
        IStateReadCallback caller =
            !local && Metrics.IsRequestTimingEnabled ? new ReadLatencyRecorder(task, now, Metrics) : task;
        _gateway.Submit(new ReadInput(_services.Reads.BindToCurrentFlow(caller), local, now + timeout));
        return task.Task;
    }

    /// <summary>
    /// Runs a read function until it returns a non-null value. The function runs again after each event whose
    /// <see cref="StateEvent.WaitKey"/> is <paramref name="name"/>, such as a new message in the topic of that name.
    /// </summary>
    /// <remarks>
    /// The timeout applies only to the first read. Use the cancellation token to limit the wait after that.
    /// </remarks>
    public async Task<ReadOutcome<T>> WaitForValueAsync<T>(
        string name,
        Func<IStateView, T?> read,
        bool local,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
        where T : class
    {
        var caller = new WaitingReadCompletionSource<T>(name, read, _services);
        _gateway.Submit(new ReadInput(caller.Callback, local, Clock.GetInstant() + timeout));
        await using var registration = cancellationToken.UnsafeRegister(
            static (caller, token) => ((WaitingReadCompletionSource<T>)caller!).Cancel(token),
            caller
        );
        return await caller.Task;
    }

    /// <summary>Runs a <see cref="ReadinessProbe"/>. Returns why the member is not ready, or null if it is.</summary>
    public async Task<string?> GetNotReadyReasonAsync()
    {
        var (reason, hasTimedOut) = await _readiness.ReadAsync();

        // After a timeout, also say why a peer's handshake was rejected. That is often why the quorum is missing.
        return hasTimedOut ? $"{reason} {PeerRejectionReason}".TrimEnd() : reason;
    }

    /// <summary>
    /// Returns why the member rejects requests. Call this method only when the member is not running.
    /// </summary>
    public string GetNotRunningReason() => _gateway.GetRejection() ?? Member.StoppingMessage;

    public void ReportStatus(HostStatus status) => _gateway.Post(new HostStatusInput(status));

    public async Task<ClusterStatus> GetClusterStatusAsync() => CreateClusterStatus(await _gateway.GetInfoAsync());

    private ClusterStatus CreateClusterStatus(LocalMemberInfo? info)
    {
        var problem = info is null ? GetNotRunningReason() : info.BackendHealth.Problem;
        var backend = _logBackend;
        var status = ClusterStatus.Create(
            _lifecycle.Status.Identity.Configuration,
            _options.Members,
            Peers.Links.GetLastReceivedHandshake,
            info,
            unreachableBefore: Clock.GetInstant() + (-3 * _options.ElectionTimeoutMax),
            new LogBackendStatus(backend.Factory.Name, backend.Endpoints, IsHealthy: problem is null, problem ?? "")
        );
        var members = status.Members.Select(member =>
            member with
            {
                AddressConflict = Peers.Links.Find(member.Id)?.AddressConflict,
            }
        );
        return status with { Members = [.. members] };
    }

    /// <summary>Shuts the member down gracefully. A second call waits for the first.</summary>
    public Task StopAsync() => _shutdown.Value;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();

        // Do not wait for the directory to be unlocked if a disk operation hangs. The directory then stays locked until
        // that operation returns or the process ends.
        DirectoryReleasedTask = ReleaseDirectoryAsync();
        if (!_lifecycleDriver.IsDirectoryInUse)
        {
            await DirectoryReleasedTask;
        }
    }

    private static MemberHost OpenOrExplain(OrdoMemberOptions options, Func<MemberHost> open)
    {
        options.ThrowIfOptionalPartIsMissing();
        try
        {
            return open();
        }
        catch (Exception failure) when (failure is StorageException or MemberInvariantException)
        {
            throw new ServerStartException(failure.Message, failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ServerStartException(
                $"The directory {options.DataDirectory} cannot be used: {failure.Message}",
                failure
            );
        }
    }

    private async Task ReleaseDirectoryAsync()
    {
        await _lifecycleDriver.WaitUntilDirectoryIsUnusedAsync();
        _services.Directory.Dispose();
        Metrics.Dispose();
    }

    private Task<Readiness> ProbeReadinessAsync()
    {
        var result = new TaskCompletionSource<Readiness>(TaskCreationOptions.RunContinuationsAsynchronously);
        var probe = new ReadinessProbe(_lifecycle, Clock.GetInstant, ElectionTimeoutMax, result.SetResult);
        _gateway.Submit(probe.CreateInput());
        return result.Task;
    }
}
