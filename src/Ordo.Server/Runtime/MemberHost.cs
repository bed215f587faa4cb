using System.Diagnostics;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>
/// The shell around one <see cref="Member"/>: its inbox, its loop, its log's thread, and the connections to its peers.
/// </summary>
/// <remarks>Faces call it from any thread; everything that matters happens in the loop.</remarks>
internal sealed partial class MemberHost : IStateReader, IPeerHost, IAsyncDisposable
{
    private const int InboxCapacityForInternalInputs = 32_768; // Beside commands and reads, which the member refuses first. Peers wait for room.
    private const int MaxInputsPerStep = 4096; // So that no flush waits for a long turn.
    private static readonly TimeSpan FinalSnapshotTimeout = TimeSpan.FromSeconds(20); // For the whole state, where the log is with somebody else.
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1.5); // For what is under way: several elections and flushes.
    private static readonly TimeSpan StorageShutdownTimeout = TimeSpan.FromSeconds(2); // For the disk, after that.

    private readonly MemberHostOptions _options;
    private readonly ILogger<MemberHost> _log;
    private readonly TimeProvider _time;
    private readonly StepClock _stepClock;
    private readonly MemberDirectory _dataDirectory;
    private BootstrapMachine _bootstrapMachine;
    private bool _isNewDirectory; // The directory belonged to no cluster when it was opened.
    private readonly Lock _bootstrapLock = new();
    private readonly Lock _shutdownLock = new();
    private readonly PeerLinks _peerLinks;
    private readonly PeerRejectionTracker _peerRejectionTracker;
    private readonly Channel<MemberInput> _inbox;
    private TaskCompletionSource _bootstrappedOrReplacedSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly HashSet<MemberId> _handshakenPeers = [];
    private readonly TaskCompletionSource _allPeersHandshakenSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _startupFinishedSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _usersRecoveredSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _firstUserAppliedSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _drainedSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _finalSnapshotSavedSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource<string?> _stopReasonSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly CancellationTokenSource _shutdownTokenSource = new();
    private CancellationTokenSource _eventLoopTokenSource; // Ends with _stop, and before it when the directory is found to be of no use any more.
    private readonly PeerConnectionHandler _peerConnectionHandler;
    private Task _memberLifecycleTask = Task.CompletedTask;
    private Task? _shutdownTask;
    private volatile LocalMemberInfo? _memberInfoAtLastRoleChange;
    private volatile MemberMetadata? _memberMetadata;
    private ulong _flushedRecordNumber;
    private volatile string? _corruptionDetail; // What was found when the directory was read, as a sentence.
    private volatile IReadOnlyList<AccessUser> _cachedUsers = [];
    private volatile int _clusterFeatureLevel; // The feature level of the cluster, as far as applied.
    private volatile bool _isDraining;
    private bool _isClosedToPeers;

    /// <summary>
    /// Opens a member's directory, in a cluster that gets older by any clock. Nothing runs before <see cref="Start"/>.
    /// </summary>
    internal MemberHost(
        MemberHostOptions options,
        ILoggerFactory loggerFactory,
        IDisk disk,
        TimeProvider time,
        TimeProvider? clock = null
    )
    {
        _options = options;
        _log = loggerFactory.CreateLogger<MemberHost>();
        _time = time;
        _stepClock = new StepClock(clock);
        _eventLoopTokenSource = CancellationTokenSource.CreateLinkedTokenSource(_shutdownTokenSource.Token);
        _peerRejectionTracker = new PeerRejectionTracker(time);
        _inbox = Channel.CreateBounded<MemberInput>(
            new BoundedChannelOptions((2 * options.MaxPendingRequests) + InboxCapacityForInternalInputs)
            {
                FullMode = BoundedChannelFullMode.Wait,
                SingleReader = true,
            }
        );
        SelfId = new MemberId(options.SelfId);
        List<MemberId> members = [.. options.Members.Select(member => new MemberId(member.Id))];
        _dataDirectory = MemberDirectory.Open(disk, options.DataDirectory, SelfId, options.SettingPrefix);
        _isNewDirectory = _dataDirectory.Identity.Configuration is null;
        try
        {
            EnsureBackendMatchesDirectory();
            if (options.BackendFactory is not null)
            {
                members.Add(BootstrapMachine.ExternalBackendMemberId); // 255, which the list of members may not have then.
            }

            var identity = options.BackendFactory is not null
                ? BootstrapMachine.CreateExternalBackendDirectoryIdentity(
                    options.ClusterName,
                    members,
                    _dataDirectory.Identity
                )
                : _dataDirectory.Identity;
            identity = options.BackendFactory is null
                ? identity
                : identity with
                {
                    Configuration = WithMemberAddresses(identity.Configuration!),
                };
            _bootstrapMachine = new BootstrapMachine(
                members,
                identity,
                options.AllowsBootstrap,
                Guid.NewGuid(),
                options.CertificateProvider is not null,
                options.ClusterName,
                waitForDiscovery: ConfiguredSelf.PeerEndPoint.Port != 0 // No cluster can list a member that has no peer port.
            );
            PersistIdentityAndSignalBootstrap();
        }
        catch
        {
            _dataDirectory.Dispose();
            throw;
        }

        Metrics = new MemberMetrics(options.SelfId);
        _peerLinks = new PeerLinks(SelfId, options.Members, (peer, endpoints) =>
            new PeerLink(peer, endpoints, this, _log, _time)
        );
        _peerConnectionHandler = new PeerConnectionHandler(
            this,
            loggerFactory.CreateLogger<PeerConnectionHandler>(),
            time
        );
    }

    /// <summary>Opens a member's directory for a host that shows one line when that fails.</summary>
    /// <exception cref="MemberStartException">The directory cannot be used, and why.</exception>
    public static MemberHost Open(MemberHostOptions options, ILoggerFactory loggerFactory) => Open(options, () =>
        {
            var disk = PosixDisk.CreateDirectory(options.DataDirectory);
            OwnerOnlyFiles.RestrictDataFilesToOwner(options.DataDirectory);
            return new MemberHost(options, loggerFactory, disk, TimeProvider.System);
        });

    /// <summary>The same over any disk, such as one in memory; its directory is only a name.</summary>
    /// <param name="clock">
    /// The clock by which keys and sessions end; null for the system's. Time-outs keep to the system's.
    /// </param>
    public static MemberHost Open(
        MemberHostOptions options,
        ILoggerFactory loggerFactory,
        IDisk disk,
        TimeProvider? clock = null
    ) => Open(options, () => new MemberHost(options, loggerFactory, disk, TimeProvider.System, clock));

    private static MemberHost Open(MemberHostOptions options, Func<MemberHost> open)
    {
        try
        {
            return open();
        }
        catch (Exception failure) when (failure is StorageException or MemberInvariantException)
        {
            throw new MemberStartException(failure.Message, failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new MemberStartException(
                $"The directory {options.DataDirectory} cannot be used: {failure.Message}",
                failure
            );
        }
    }

    /// <summary>A directory goes on with the order that it began with.</summary>
    private void EnsureBackendMatchesDirectory()
    {
        if (
            _dataDirectory.Identity.Configuration is { } configuration
            && configuration.HasExternalBackend != (_options.BackendFactory is not null)
        )
        {
            throw new MemberInvariantException(
                _options.BackendFactory is null
                    ? $"The order of {_options.DataDirectory} comes from an etcd: start it with {_options.SettingPrefix}backend etcd, or give an empty directory."
                    : $"{_options.DataDirectory} belongs to a cluster whose members order by themselves: leave {_options.SettingPrefix}backend out, or give an empty directory."
            );
        }
    }

    public MemberMetrics Metrics { get; }

    /// <summary>Who may do what, as this member has applied it; empty when everybody may do everything.</summary>
    public IReadOnlyList<AccessUser> Users => _cachedUsers;

    /// <summary>
    /// Completes when <see cref="Users"/> contains every change in this member's own log, or there is no log to read.
    /// </summary>
    public Task UsersRecoveredTask =>
        _bootstrapMachine.State == BootstrapState.Bootstrapped ? _usersRecoveredSignal.Task : Task.CompletedTask;

    /// <summary>Completes when this member has applied a user, or at once if no first admin is configured.</summary>
    public Task FirstAdminCreatedTask => _options.HasFirstAdmin ? _firstUserAppliedSignal.Task : Task.CompletedTask;

    /// <summary>Whether the cluster may have users that this member has not applied yet.</summary>
    public bool MayHaveUsers =>
        _clusterFeatureLevel >= FeatureLevel.MembershipChanges
        || _options.CertificateProvider is not null
        || _options.BackendFactory is not null
        || _bootstrapMachine.Identity.Configuration is { Version: > 0 };

    /// <summary>Whether the directory belonged to no cluster when it was opened.</summary>
    public bool IsNewDirectory => _isNewDirectory;

    public BootstrapState BootstrapState => _bootstrapMachine.State;

    /// <summary>
    /// Completes when the member takes requests, or says why it takes none for now; never, if it ends before.
    /// </summary>
    public Task StartupFinishedTask => _startupFinishedSignal.Task;

    /// <summary>
    /// Completes when the member has stopped: with null when it was asked to, else with one line that says why.
    /// </summary>
    public Task<string?> StopReasonTask => _stopReasonSource.Task;

    /// <summary>Why a peer is refused, in one sentence; null while none is.</summary>
    public string? PeerRejectionReason => _peerRejectionTracker.CurrentReason;

    /// <summary>The longest election time-out: how long a passed barrier shows that the member is ready.</summary>
    public TimeSpan ElectionTimeoutMax => _options.ElectionTimeoutMax;

    /// <summary>Its number.</summary>
    public int Id => SelfId.Value;

    private MemberId SelfId { get; }

    public Task ServePeerAsync(Microsoft.AspNetCore.Connections.ConnectionContext connection) =>
        _peerConnectionHandler.OnConnectedAsync(connection);

    /// <summary>Starts dialing the peers and, once the cluster is formed, the member itself.</summary>
    public void Start()
    {
        lock (_bootstrapLock)
        {
            LogInitialBootstrapState();
            if (_bootstrapMachine.IsDiscoveringCluster)
            {
                _ = EndDiscoveryAfterDelayAsync();
            }

            _peerLinks.ApplyConfiguration(_bootstrapMachine.Identity.Configuration);
        }

        _memberLifecycleTask = Task.Run(RunMemberLifecycleAsync);
    }

    /// <summary>
    /// Has a command ordered, and waits until this member's state has applied it or the deadline passes.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// The command or the session breaks a rule; the face was to see that first.
    /// </exception>
    public Task<CommandOutcome> SubmitAsync(
        Principal principal,
        Command command,
        SessionRequestId? session,
        TimeSpan timeout
    )
    {
        var caller = new CommandCompletionSource();
        return
            TrySubmit(caller, principal, command, session, timeout, Activity.Current?.Context ?? default) is { } error
            ? Task.FromException<CommandOutcome>(new ArgumentException(error, nameof(command)))
            : caller.Task;
    }

    /// <summary>
    /// The same for callers who answer many at once. Gives one line, and does nothing, when a rule is broken.
    /// </summary>
    /// <remarks>
    /// Else the caller hears of the outcome once: in this call, or later from the loop, which it must not hold up.
    /// </remarks>
    /// <param name="trace">The trace that it belongs to; by default none.</param>
    public string? TrySubmit(
        ICommandCallback caller,
        Principal principal,
        Command command,
        SessionRequestId? session,
        TimeSpan timeout,
        ActivityContext trace = default
    )
    {
        if ((command.Validate() ?? session?.Validate()) is { } error)
        {
            return error;
        }

        var now = StepClock.Now;
        caller = Metrics.IsRequestTimingEnabled
            ? new CommandLatencyRecorder(caller, CommandLatencyRecorder.GetOperationName(command), now, Metrics)
            : caller;
        if (trace.TraceFlags.HasFlag(ActivityTraceFlags.Recorded) && MemberTraceTimings.ActivitySource.HasListeners())
        {
            caller = new TracingCommandCallback(
                caller,
                CommandLatencyRecorder.GetOperationName(command),
                trace,
                Id,
                Metrics.TraceTimings
            );
        }

        if (EnqueueRequest(new SubmitCommandInput(caller, command, session, now + timeout, principal)) is { } failure)
        {
            caller.OnFailed(failure);
        }

        return null;
    }

    /// <inheritdoc/>
    public Task<ReadOutcome<T>> ReadAsync<T>(Func<OrdoState, T> read, bool local, TimeSpan timeout)
    {
        var task = new ReadCompletionSource<T>(read);
        var now = StepClock.Now;
        IStateReadCallback caller =
            !local && Metrics.IsRequestTimingEnabled ? new ReadLatencyRecorder(task, now, Metrics) : task;
        if (EnqueueRequest(new ReadInput(caller, local, now + timeout)) is { } failure)
        {
            caller.OnFailed(failure);
        }

        return task.Task;
    }

    /// <inheritdoc/>
    public async Task<ReadOutcome<T>> WaitForValueAsync<T>(
        string name,
        Func<OrdoState, T?> read,
        bool local,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
        where T : class
    {
        var caller = new WaitingReadCompletionSource<T>(name, read, _waitingReads);
        if (EnqueueRequest(new ReadInput(caller, local, StepClock.Now + timeout)) is { } failure)
        {
            caller.OnFailed(failure);
        }

        await using var registration = cancellationToken.UnsafeRegister(
            static (caller, token) => ((WaitingReadCompletionSource<T>)caller!).TrySetCanceled(token),
            caller
        );
        return await caller.Task;
    }

    /// <summary>What the member shows of itself now; null while it does not run.</summary>
    public async Task<LocalMemberInfo?> GetInfoAsync()
    {
        if (_memberInfoAtLastRoleChange is null || _shutdownTokenSource.IsCancellationRequested)
        {
            return null;
        }

        var completion = new TaskCompletionSource<LocalMemberInfo?>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_inbox.Writer.TryWrite(new MemberInfoRequest(completion)))
        {
            return _memberInfoAtLastRoleChange; // Too busy to look: what it last showed.
        }

        await Task.WhenAny(completion.Task, _stopReasonSource.Task);
        return completion.Task.IsCompleted ? await completion.Task : null;
    }

    /// <summary>The id of the cluster that it belongs to; empty before one is formed.</summary>
    public Guid ClusterId => _bootstrapMachine.Identity.Configuration?.ClusterId ?? Guid.Empty;

    public async Task<ClusterStatus> GetClusterStatusAsync() =>
        ClusterStatus.Create(
            _bootstrapMachine.Identity.Configuration,
            _options.Members,
            _peerLinks.GetLastReceivedHandshake,
            await GetInfoAsync(),
            unreachableBefore: StepClock.Now + (-3 * _options.ElectionTimeoutMax)
        );

    /// <summary>
    /// Hands over leadership, lets what is under way be written, and ends. A second call waits for the first.
    /// </summary>
    public Task StopAsync()
    {
        lock (_shutdownLock)
        {
            return _shutdownTask ??= Task.Run(StopCoreAsync);
        }
    }

    private async Task StopCoreAsync()
    {
        _isDraining = true;
        PostInput(new TransferLeadershipInput());
        if (_memberInfoAtLastRoleChange is not null)
        {
            await Task.WhenAny(_drainedSignal.Task, _stopReasonSource.Task, Task.Delay(DrainTimeout));
            if (_options.BackendFactory is not null)
            {
                PostInput(new SnapshotDueInput());
                await Task.WhenAny(
                    _finalSnapshotSavedSignal.Task,
                    _stopReasonSource.Task,
                    Task.Delay(FinalSnapshotTimeout)
                );
            }
        }

        await _shutdownTokenSource.CancelAsync();
        await Task.WhenAny(_memberLifecycleTask, Task.Delay(StorageShutdownTimeout)); // A disk that hangs keeps its thread, and the lock of the directory, until it answers or the process ends.
        _stopReasonSource.TrySetResult(null);
        lock (_bootstrapLock)
        {
            _isClosedToPeers = true; // Nothing is written or dialed any more for what others say.
        }

        await _peerLinks.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        var released = _memberLifecycleTask.ContinueWith(
            _ => ReleaseResources(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        if (_memberLifecycleTask.IsCompleted)
        {
            await released;
        }
    }

    private void ReleaseResources()
    {
        _dataDirectory.Dispose();
        Metrics.Dispose();
        _eventLoopTokenSource.Dispose();
        _shutdownTokenSource.Dispose();
    }

    Handshake IPeerHost.CreateOutgoingHandshake(MemberId peer)
    {
        lock (_bootstrapLock)
        {
            UpdateHandshakeContext();
            return _bootstrapMachine.CreateOutgoingHandshake(peer, _memberMetadata?.GetPeerIncarnationRecord(peer)) with
            {
                PeerAddress = MemberAddress.Format(ConfiguredSelf.PeerEndPoint),
                ApiAddress = ConfiguredSelf.ApiAddress,
                SenderSupportsTls = _options.CertificateProvider is not null,
                ServerVersion = ProductVersion.InformationalVersion,
            };
        }
    }

    private ConfiguredMember ConfiguredSelf => _options.Members.First(member => member.Id == _options.SelfId);

    MemberCertificates? IPeerHost.Certificates => _options.CertificateProvider?.Invoke();

    bool IPeerHost.RequiresTls =>
        _bootstrapMachine.Identity.Configuration is { } configuration
            ? configuration.RequiresPeerTls
            : _options.CertificateProvider is not null; // Nobody forms a cluster with strangers.

    bool IPeerHost.IsBootstrapped => _bootstrapMachine.State == BootstrapState.Bootstrapped;

    string? IPeerHost.HandleHandshake(Handshake handshake)
    {
        HandshakeRejection? rejection;
        lock (_bootstrapLock)
        {
            if (_isClosedToPeers)
            {
                return Member.StoppingMessage;
            }

            var (state, configuration) = (_bootstrapMachine.State, _bootstrapMachine.Identity.Configuration);
            _bootstrapMachine.FlushedRecordNumber = Volatile.Read(ref _flushedRecordNumber);
            UpdateHandshakeContext();
            rejection = _bootstrapMachine.HandleHandshake(handshake);
            rejection =
                handshake.MaxFeatureLevel < _clusterFeatureLevel
                    ? new HandshakeRejection(
                        $"Member {handshake.From} runs a version that knows less than this cluster uses. Update it."
                    )
                    : rejection;
            try
            {
                PersistIdentityAndSignalBootstrap();
            }
            catch (DiskFullException) when (state == BootstrapState.Bootstrapped && _bootstrapMachine.State == state)
            {
                // Only the roster is newer, which the order tells again after a restart. It is written with the next
                // change.
            }
            catch (IOException failure)
            {
                StopWithFailure(failure); // What is not durable is told to nobody.
                return failure.Message;
            }

            if (_bootstrapMachine.State != state)
            {
                OnBootstrapStateChanged();
            }

            var addressChanged = rejection is null && _peerLinks.RecordReceivedHandshake(handshake);
            if (addressChanged || _bootstrapMachine.Identity.Configuration != configuration)
            {
                UpdatePeerConnections();
            }

            MarkPeerHandshaken(handshake.From, rejection);
        }

        if (rejection is null or { ShouldNotifyLeader: true })
        {
            PostInput(new HandshakeReceivedInput(handshake));
        }

        if (handshake.IsSenderRolledBack)
        {
            PostInput(new PeerRolledBackInput(handshake.From));
        }

        if (_peerRejectionTracker.RecordHandshakeResult(handshake.From, rejection))
        {
            LogPeerRejected(handshake.From.Value, rejection!.Reason, SelfId.Value, _options.DataDirectory);
        }

        return rejection?.Reason;
    }

    void IPeerHost.OnOutboundConnectionOpened(MemberId peer) => PostInput(new PeerConnectedInput(peer));

    void IPeerHost.OnInboundConnectionClosed(MemberId peer) => PostInput(new PeerDisconnectedInput(peer));

    ValueTask IPeerHost.HandleMessageAsync(MemberId from, PeerMessage message) =>
        _inbox.Writer.WriteAsync(new PeerMessageInput(from, message), _shutdownTokenSource.Token);

    private void PersistIdentityAndSignalBootstrap()
    {
        if (!ReferenceEquals(_bootstrapMachine.Identity, _dataDirectory.Identity))
        {
            _dataDirectory.UpdateIdentity(_bootstrapMachine.Identity);
        }

        if (_bootstrapMachine.State != BootstrapState.Bootstrapping)
        {
            _bootstrapDecidedSignal.TrySetResult();
        }

        if (
            _bootstrapMachine.State != BootstrapState.Bootstrapped
            || !_bootstrappedOrReplacedSignal.TrySetResult()
            || !_isNewDirectory
            || _options.BackendFactory is not null
        )
        {
            return;
        }

        if (_bootstrapMachine.Identity.Configuration is { Version: > 0, ClusterId: var cluster })
        {
            LogJoined(SelfId.Value, cluster);
        }
        else
        {
            var isExplicitBootstrap = _options.SettingPrefix == "--"; // With --bootstrap somebody has asked for a new cluster; inside a program it just begins.
            LogNewCluster(
                isExplicitBootstrap ? LogLevel.Information : LogLevel.Warning,
                _options.DataDirectory,
                _options.SettingPrefix
            );
        }
    }

    /// <summary>Once every peer has greeted, nobody remembers anything of this directory that is not in it.</summary>
    private void MarkPeerHandshaken(MemberId peer, HandshakeRejection? rejection)
    {
        if (rejection is null && _handshakenPeers.Add(peer) && _handshakenPeers.Count == _peerLinks.Count)
        {
            _allPeersHandshakenSignal.TrySetResult();
        }
    }

    private void OnBootstrapStateChanged()
    {
        switch (_bootstrapMachine.State)
        {
            case BootstrapState.DataLost:
                LogDataLost(_options.DataDirectory, _bootstrapMachine.DiscoveredClusterId, SelfId.Value);
                break;
            case BootstrapState.NotBootstrapped when _options.AllowsBootstrap:
                LogBootstrapSkipped(_bootstrapMachine.DiscoveredClusterId, _options.SettingPrefix);
                break;
            case BootstrapState.DuplicateCluster:
                StopDuplicateCluster();
                break;
            case BootstrapState.Removed:
                LogRemoved(_options.DataDirectory);
                _eventLoopTokenSource.Cancel();
                break;
            case BootstrapState.Replaced:
                _eventLoopTokenSource.Cancel();
                _bootstrappedOrReplacedSignal.TrySetResult(); // An older copy never came that far.
                PostInput(new WakeUpInput());
                break;
            case BootstrapState.RolledBack:
                LogDirectoryRolledBack(_options.DataDirectory);
                _eventLoopTokenSource.Cancel();
                break;
        }
    }

    // A duplicate rejects requests at once, although its event loop stops only after the discovery has been saved.
    private Failure? GetNotRunningFailure() =>
        _memberInfoAtLastRoleChange is not null
        && !_isDraining
        && !_eventLoopTokenSource.IsCancellationRequested
        && _bootstrapMachine.State != BootstrapState.DuplicateCluster
            ? null
            : new Failure(FailureKind.Unavailable, GetNotRunningReason());

    /// <summary>Gives a request to the loop, or says why not.</summary>
    private Failure? EnqueueRequest(MemberInput request) =>
        GetNotRunningFailure()
        ?? (
            _logBackend?.GetUnavailableReason(request) is { } reason ? new Failure(FailureKind.Unavailable, reason)
            : _inbox.Writer.TryWrite(request) ? null
            : (Failure?)GetEnqueueFailure()
        );

    /// <summary>The member has stopped meanwhile, or its inbox is full.</summary>
    private Failure GetEnqueueFailure()
    {
        if (GetNotRunningFailure() is { } stopped)
        {
            return stopped;
        }

        Metrics.RecordBusyRejection();
        return new Failure(FailureKind.Unavailable, "Busy: the inbox of this member is full. Retry after a moment.");
    }

    /// <summary>The loop has ended by itself, which is told in a moment.</summary>
    private bool HasFailed =>
        _eventLoopTokenSource.IsCancellationRequested
        && _bootstrapMachine.State
            is not (
                BootstrapState.RolledBack
                or BootstrapState.Removed
                or BootstrapState.Replaced
                or BootstrapState.DuplicateCluster
            );

    /// <summary>Why the member takes no requests, in one sentence or two.</summary>
    public string GetNotRunningReason() =>
        (
            _bootstrapMachine.State,
            _isDraining
                || _stopReasonSource.Task.IsCompleted
                || _shutdownTokenSource.IsCancellationRequested
                || HasFailed
        ) switch
        {
            (_, true) => "This member is stopping. Send the request to another member.",
            (BootstrapState.Bootstrapped, _) => "This member is starting. Retry after a moment.",
            (BootstrapState.Corrupt or BootstrapState.Replaced, _) =>
                $"{_corruptionDetail} This member takes no part until the others, a majority of them, go on without its directory. Then it begins with an empty one.".TrimStart(),
            (BootstrapState.Bootstrapping, _) => DescribeBootstrapProgress(),
            (BootstrapState.DuplicateCluster, _) => DescribeDuplicateCluster(),
            (BootstrapState.NotBootstrapped, _) when _bootstrapMachine.DiscoveredClusterId != Guid.Empty =>
                $"This member is no member of cluster {_bootstrapMachine.DiscoveredClusterId} yet. Have it join: ordo cluster add {MemberAddress.Format(ConfiguredSelf.PeerEndPoint)}",
            (BootstrapState.Removed, _) =>
                "This member was removed from the cluster, or another directory has its place. To have it join again, start it with an empty directory"
                    + $" and {_options.SettingPrefix}bootstrap off.",
            (BootstrapState.NotBootstrapped, _) =>
                $"No cluster is formed in this directory. Start every member once with {_options.SettingPrefix}bootstrap.",
            (BootstrapState.RolledBack, _) =>
                "The directory of this member is an older copy of the one it had, which had acknowledged more: it does not vote. Give it back its newest directory.",
            _ =>
                $"The directory of this member is empty, but cluster {_bootstrapMachine.DiscoveredClusterId} knows another one: it does not vote. Put its directory back, or, if that is lost: ordo cluster replace {SelfId}",
        };

    private void PostInput(MemberInput input)
    {
        if (!_inbox.Writer.TryWrite(input))
        {
            _ = _inbox.Writer.WriteAsync(input, _shutdownTokenSource.Token).AsTask(); // Full for a moment: it waits for its place.
        }
    }
}
