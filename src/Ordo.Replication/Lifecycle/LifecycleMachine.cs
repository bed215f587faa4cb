using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// Decides when a member joins a cluster, recovers, starts, is suspended, quarantines unusable data and stops.
/// </summary>
/// <remarks>
/// <para>
/// The server and the simulator drive this state machine in the same way. They report an event by calling a method,
/// carry out the queued <see cref="Effects"/>, and call <see cref="Tick"/> at <see cref="NextTickAt"/>. Calls must not
/// overlap. <see cref="Status"/> and <see cref="Progress"/> can be read at any time from any thread.
/// </para>
/// <para>
/// The directory's identity records which member and cluster the data belongs to. A method that changes the identity
/// saves it through <see cref="MemberDirectory"/> before returning. A peer therefore never learns of an identity that a
/// crash could undo.
/// </para>
/// </remarks>
public sealed partial class LifecycleMachine
{
    /// <summary>
    /// How long a shutdown waits for accepted requests to complete. The time allows for several elections and flushes.
    /// </summary>
    public static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>
    /// How long a shutdown waits for the final snapshot. The limit is high, because the whole state is written.
    /// </summary>
    public static readonly TimeSpan FinalSnapshotTimeout = TimeSpan.FromSeconds(20);

    /// <summary>How long a stopping process waits for its disk. A hung disk must not prevent the exit.</summary>
    public static readonly TimeSpan StorageCloseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How often a write to a full disk is retried. No event signals that the disk has space again.</summary>
    private static readonly TimeSpan DiskFullRetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long the member waits before it tries again, if its files were unreadable during a reload.
    /// </summary>
    private static readonly TimeSpan ReloadRetryDelay = TimeSpan.FromSeconds(10);

    private readonly MemberDirectory _directory;
    private readonly MemberEnvironment _environment;
    private readonly MemberEntry _self;
    private readonly LifecycleMessages _messages;
    private readonly HashSet<MemberId> _handshakenPeers = [];

    private JoinMachine _joinMachine;
    private LifecyclePhase _phase;
    private Instant _phaseDeadline = Instant.DistantFuture;
    private volatile LifecycleStatus _status;
    private RecoveredState? _stateAwaitingIncarnation;
    private string? _corruption;
    private bool _isNewDirectory;
    private bool _isStorageInUse;
    private bool _hasFinishedStartup;
    private bool _hasFailed;
    private int _reloadCount;
    private bool _isReloading;

    /// <summary>When a reload that has failed may open the storage again.</summary>
    private Instant _reloadRetryAt = Instant.DistantPast;

    /// <exception cref="MemberInvariantException">
    /// The directory conflicts with <paramref name="options"/>. For example, it was created for another log backend.
    /// </exception>
    public LifecycleMachine(LifecycleOptions options, MemberDirectory directory, MemberEnvironment environment)
    {
        Options = options;
        _directory = directory;
        _environment = environment;
        _self = options.Members.First(member => member.Id == directory.Identity.Member);
        _messages = new LifecycleMessages(options, _self);

        var identity = directory.Identity;
        if (identity.Configuration is { LogBackendName: var backendName } && backendName != options.LogBackend.Name)
        {
            throw new MemberInvariantException(_messages.DescribeBackendMismatch(backendName));
        }

        _isNewDirectory = identity.Configuration is null;
        _isListeningForCluster = _isNewDirectory && options.DiscoveryPeriod > TimeSpan.Zero;
        _externalLog = options.LogBackend.StoresLogLocally
            ? null
            : new ExternalLogState.Unavailable($"{options.LogBackend.Name} has not answered yet.");
        _joinMachine = CreateJoinMachine();
        _status = CreateStatus();
    }

    public LifecycleOptions Options { get; }

    public LifecycleStatus Status => _status;

    /// <summary>
    /// The progress of the running member, such as its last flushed log record. The host updates it in every step.
    /// </summary>
    public PublishedProgress Progress { get; } = new();

    /// <summary>What the host must do, in this order.</summary>
    public Queue<LifecycleEffect> Effects { get; } = new();

    public Instant NextTickAt =>
        _initializations.Select(pending => pending.NextTickAt).Aggregate(_phaseDeadline, Instant.Min);

    private List<MemberId> MemberIds => [.. Options.Members.Select(member => member.Id)];

    private bool IsShuttingDown => _phase >= LifecyclePhase.Draining;

    /// <summary>
    /// Whether the member is stopping or has stopped. A handshake then causes no disk write and no new connection.
    /// </summary>
    private bool IsClosedToPeers => _phase >= LifecyclePhase.Stopping;

    /// <summary>
    /// Starts to dial the peers. If the directory belongs to a cluster, also starts the member's recovery.
    /// </summary>
    public void Start(Instant now)
    {
        if (_phase != LifecyclePhase.Created)
        {
            return;
        }

        NotifyOfDirectoryState();
        Effects.Enqueue(new LifecycleEffect.ConnectToPeers(_joinMachine.Identity.Configuration));
        EnterPhase(LifecyclePhase.WaitingForCluster, _isListeningForCluster ? now + Options.DiscoveryPeriod : null);
        FollowDirectoryState(now);
    }

    /// <summary>Handles the deadlines that have passed.</summary>
    public void Tick(Instant now)
    {
        if (now >= _phaseDeadline)
        {
            OnPhaseDeadline(now);
        }

        TickInitializations(now);
    }

    private void OnPhaseDeadline(Instant now)
    {
        _phaseDeadline = Instant.DistantFuture;
        switch (_phase)
        {
            case LifecyclePhase.WaitingForCluster:
                _isListeningForCluster = false;
                if (_isReloading)
                {
                    FollowDirectoryState(now);
                }

                break;
            case LifecyclePhase.WaitingForDiskSpace:
                SaveIncarnation(now);
                break;
            case LifecyclePhase.WaitingForPeers:
                StartMember();
                break;
            case LifecyclePhase.Draining:
                FinishDraining(now);
                break;
            case LifecyclePhase.SavingSnapshot:
                Stop(now);
                break;
            case LifecyclePhase.Stopping:
                EnterPhase(LifecyclePhase.Stopped);
                break;
        }
    }

    /// <summary>Creates the handshake that the host is about to send to a peer.</summary>
    public Handshake CreateHandshake(MemberId peer)
    {
        var handshake = _joinMachine.CreateOutgoingHandshake(peer, Progress.Metadata?.GetPeerIncarnationRecord(peer));
        return handshake with
        {
            // After a failure, the newest configuration may not be durable, so no peer may adopt it.
            SenderConfiguration = _hasFailed ? _directory.Identity.Configuration : handshake.SenderConfiguration,
            PeerAddress = _self.PeerAddress,
            ApiAddress = _self.ApiAddress,
            SenderSupportsTls = Options.SupportsPeerTls,
            ServerVersion = Options.ServerVersion,
            MaxFeatureLevel = Options.MaxFeatureLevel,
            MaxBudgetBytes = Options.MaxBudgetBytes,
            MaxDiskBudgetBytes = Options.MaxDiskBudgetBytes,
            Exposure = Options.Exposure,
            InitializationReport = CreateInitializationReport(),
        };
    }

    public HandshakeResult HandleHandshake(Handshake handshake, Instant now)
    {
        HandshakeRejection? rejection = null;
        _joinMachine.FlushedRecordNumber = Progress.FlushedRecordNumber;
        UpdateJoinState(now, () => rejection = _joinMachine.HandleHandshake(handshake));
        AcceptProposal(handshake.OfferedProposal, now);
        if (IsClosedToPeers)
        {
            return new HandshakeResult(new HandshakeRejection(Member.StoppingMessage), IsStopping: true);
        }

        if (handshake.MaxFeatureLevel < Progress.ClusterFeatureLevel)
        {
            rejection = new HandshakeRejection(
                $"Member {handshake.From} runs a version of Ordo that is too old. Its highest feature level is "
                    + $"{handshake.MaxFeatureLevel}, but this cluster uses level "
                    + $"{Progress.ClusterFeatureLevel}. Update Ordo on that member."
            );
        }

        if (rejection is null or { ShouldNotifyMember: true })
        {
            Effects.Enqueue(new LifecycleEffect.PostInput(new HandshakeReceivedInput(handshake)));
        }

        var clusterId = _joinMachine.Identity.Configuration?.ClusterId;
        if (handshake.IsSenderRolledBack && handshake.SenderConfiguration?.ClusterId == clusterId)
        {
            Effects.Enqueue(new LifecycleEffect.PostInput(new PeerRolledBackInput(handshake.From)));
        }

        if (rejection is null)
        {
            _handshakenPeers.Add(handshake.From);
            StartMemberIfAllPeersAgree();
        }

        return new HandshakeResult(rejection);
    }

    /// <summary>
    /// Reports that the member has applied a new cluster configuration. See
    /// <see cref="MemberEffects.NewConfiguration"/>.
    /// </summary>
    public void OnConfigurationApplied(ClusterConfiguration configuration, Instant now)
    {
        // Ignore a report that arrives after the data directory was reset. A reset directory belongs to no cluster.
        if (_joinMachine.Identity.Configuration is not null)
        {
            UpdateJoinState(now, () => _joinMachine.ApplyNewerConfiguration(configuration));
        }
    }

    /// <summary>Reports that <see cref="LifecycleEffect.OpenStorage"/> has succeeded.</summary>
    public void OnStorageOpened(RecoveredState recovered, Instant now)
    {
        if (recovered.DiscardedRecord is { } discarded)
        {
            Effects.Enqueue(_messages.DescribeDiscardedRecord(discarded));
        }

        if (_phase == LifecyclePhase.Recovering)
        {
            _stateAwaitingIncarnation = recovered;
            SaveIncarnation(now);
        }
    }

    /// <summary>Reports that <see cref="LifecycleEffect.OpenStorage"/> has found a corrupt file.</summary>
    /// <remarks>
    /// If the other voters form a quorum, this member asks them to continue without its data (Alagappan et al.,
    /// "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018). If they do not, the process stops, and an
    /// operator must recover the cluster.
    /// </remarks>
    public void OnStorageCorrupt(CorruptFileException corruption, Instant now)
    {
        if (_isReloading)
        {
            // The member reloads only after its files have passed a check, so they were intact a moment ago. The cause
            // is probably the same temporary read error as before, such as an outage of network storage. Try again
            // later instead of asking the cluster to replace this member.
            _reloadRetryAt = now + ReloadRetryDelay;
            Effects.Enqueue(_messages.DescribeFailedReload(corruption.MessageWithoutAdvice));
            return;
        }

        if (!_joinMachine.TryMarkCorruptForReplacement())
        {
            Fail(corruption, now);
            return;
        }

        _corruption = corruption.MessageWithoutAdvice;
        Effects.Enqueue(_messages.DescribeCorruption(_corruption));
        FollowDirectoryState(now);
    }

    /// <summary>Reports that the member is ready to process requests.</summary>
    public void OnMemberStarted()
    {
        if (_phase == LifecyclePhase.Starting)
        {
            _hasFinishedStartup = true;
            _isReloading = false;
            EnterPhase(LifecyclePhase.Running);
        }
    }

    /// <summary>Reports <see cref="MemberEffects.ShouldReload"/>, and restarts the member within its process.</summary>
    /// <remarks>
    /// A failed read may have left a command half applied, so the state in memory cannot be used again. The member
    /// stops, and <see cref="OnStorageClosed"/> starts a new one from the snapshot and the log.
    /// </remarks>
    public void OnFilesReadableAgain()
    {
        if (_phase == LifecyclePhase.Running)
        {
            _reloadCount++;
            _isReloading = true;
            EnterPhase(LifecyclePhase.Suspending);
            Effects.Enqueue(_messages.DescribeReload());
            Effects.Enqueue(new LifecycleEffect.StopMember());
        }
    }

    /// <summary>Reports a change of <see cref="Member.ShutdownProgress"/>.</summary>
    public void OnShutdownProgress(ShutdownProgress progress, Instant now)
    {
        switch (_phase, progress)
        {
            case (LifecyclePhase.Draining, ShutdownProgress.Drained):
                FinishDraining(now);
                break;
            case (LifecyclePhase.SavingSnapshot, ShutdownProgress.FinalSnapshotEnded):
                Stop(now);
                break;
        }
    }

    /// <summary>
    /// Reports that all requests are answered and that nothing uses the log or the snapshots any more.
    /// </summary>
    public void OnStorageClosed(Instant now)
    {
        _isStorageInUse = false;
        _stateAwaitingIncarnation = null;
        _hasFinishedStartup |= !_hasFailed;
        EnterPhase(IsShuttingDown ? LifecyclePhase.Stopped : LifecyclePhase.WaitingForCluster);
        FollowDirectoryState(now);
    }

    /// <summary>Begins a graceful shutdown. From now on, new requests are rejected.</summary>
    public void BeginShutdown(Instant now)
    {
        if (_phase == LifecyclePhase.Running)
        {
            EnterPhase(LifecyclePhase.Draining, now + DrainTimeout);
            Effects.Enqueue(new LifecycleEffect.PostInput(new DrainInput()));
        }
        else if (!IsShuttingDown)
        {
            Stop(now);
        }
    }

    /// <summary>Stops the process after a fatal error, without waiting for pending requests to complete.</summary>
    public void Fail(Exception failure, Instant now)
    {
        if (_hasFailed || _phase == LifecyclePhase.Stopped)
        {
            return;
        }

        _hasFailed = true;
        Stop(now);
        Effects.Enqueue(new LifecycleEffect.ReportFailure(failure));
    }

    /// <summary>
    /// Passes an event to the join state machine. Saves any change to the directory's identity, and then acts on
    /// the new state.
    /// </summary>
    private void UpdateJoinState(Instant now, Action update)
    {
        if (IsClosedToPeers)
        {
            return;
        }

        var previousState = _joinMachine.State;
        var previousConfiguration = _joinMachine.Identity.Configuration;
        update();
        try
        {
            SaveIdentityIfChanged();
        }
        catch (DiskFullException) when (HasEverJoined(previousState) && _joinMachine.State != DirectoryState.RolledBack)
        {
            // The disk is full, but the member can continue without this write, because only the cluster configuration
            // has changed. The next update tries to save it again. After a restart, the member learns the configuration
            // from its log or a peer.
            //
            // A detected rollback is not handled here. It must be saved, because the member might not detect it again
            // after a restart.
        }
        catch (IOException failure)
        {
            Fail(failure, now);
            return;
        }

        // The state Uninitialized was already logged at startup.
        if (_joinMachine.State != previousState && _joinMachine.State != DirectoryState.Uninitialized)
        {
            NotifyOfDirectoryState();
        }

        if (_joinMachine.Identity.Configuration != previousConfiguration)
        {
            Effects.Enqueue(new LifecycleEffect.ConnectToPeers(_joinMachine.Identity.Configuration));
        }

        FollowDirectoryState(now);
        if (previousConfiguration is null && _joinMachine.Identity.Configuration is not null)
        {
            CompleteInitializations(DescribeOwnCluster(isNew: _joinMachine.Identity.AcceptedProposal is not null));
        }
    }

    /// <summary>Whether a member in this state has already recorded on disk that it joined a cluster.</summary>
    private static bool HasEverJoined(DirectoryState state) =>
        state is DirectoryState.Joined or DirectoryState.Corrupt or DirectoryState.Replaced or DirectoryState.Removed;

    /// <summary>
    /// Starts the member when its directory belongs to the cluster, and stops the member when that is no longer true.
    /// </summary>
    private void FollowDirectoryState(Instant now)
    {
        var belongsToCluster = _joinMachine.State == DirectoryState.Joined;
        switch (_phase)
        {
            case LifecyclePhase.WaitingForCluster when belongsToCluster && now < _reloadRetryAt:
                _phaseDeadline = _reloadRetryAt;
                break;
            case LifecyclePhase.WaitingForCluster when belongsToCluster:
                OpenStorage();
                break;
            case LifecyclePhase.WaitingForCluster when _joinMachine.State == DirectoryState.Replaced:
                QuarantineDirectory(now);
                break;
            case >= LifecyclePhase.Recovering and <= LifecyclePhase.Running when !belongsToCluster:
                EnterPhase(LifecyclePhase.Suspending);
                Effects.Enqueue(new LifecycleEffect.StopMember());
                break;
            case LifecyclePhase.Draining or LifecyclePhase.SavingSnapshot when !belongsToCluster:
                Stop(now);
                break;
        }

        _status = CreateStatus();
    }

    private void OpenStorage()
    {
        if (_isNewDirectory)
        {
            _isNewDirectory = false;
            Effects.Enqueue(_messages.DescribeJoin(_joinMachine.Identity));
        }

        _isStorageInUse = true;
        EnterPhase(LifecyclePhase.Recovering);
        Effects.Enqueue(new LifecycleEffect.OpenStorage());
    }

    /// <summary>
    /// Records this process start in the directory's identity file. This must happen before the member checks for an
    /// outdated directory. That check compares the starts in the file with the starts that the peers remember.
    /// </summary>
    private void SaveIncarnation(Instant now)
    {
        var recovered = _stateAwaitingIncarnation!;
        var identity = _joinMachine.CreateIdentityForStart(recovered.IncarnationRecord);
        try
        {
            _directory.UpdateIdentity(identity);
        }
        catch (DiskFullException)
        {
            EnterPhase(LifecyclePhase.WaitingForDiskSpace, now + DiskFullRetryDelay);
            return;
        }
        catch (IOException failure)
        {
            Fail(failure, now);
            return;
        }

        _stateAwaitingIncarnation = null;
        _joinMachine.OnStorageOpened(identity);
        Progress.OnStorageRecovered(recovered);
        _handshakenPeers.Clear();
        if (_reloadCount > 0)
        {
            // The member was stopped during the reload, so messages from its peers were lost. Peers resend messages
            // when a connection is reopened, as they do after a real restart.
            Effects.Enqueue(new LifecycleEffect.ReconnectToPeers(ClosesInboundConnections: true));
            Effects.Enqueue(new LifecycleEffect.ConnectToPeers(identity.Configuration));
        }

        EnterPhase(LifecyclePhase.WaitingForPeers, now + Options.PeerHandshakeTimeout);
        StartMemberIfAllPeersAgree();
    }

    /// <summary>
    /// Starts the member once the handshakes with all peers have succeeded. A handshake can reveal that the data
    /// directory is an outdated copy. The wait keeps the member from serving requests from such a copy, unless the
    /// peers that could reveal it are unreachable.
    /// </summary>
    private void StartMemberIfAllPeersAgree()
    {
        if (
            _phase == LifecyclePhase.WaitingForPeers
            && _joinMachine.Identity.Configuration!.GetPeersOf(_self.Id).All(peer => _handshakenPeers.Contains(peer.Id))
        )
        {
            StartMember();
        }
    }

    private void StartMember()
    {
        var identity = _joinMachine.Identity;
        var configuration = identity.Configuration!.WithDefaultAddresses(Options.Members);
        EnterPhase(LifecyclePhase.Starting);
        Effects.Enqueue(new LifecycleEffect.StartMember(identity with { Configuration = configuration }, _reloadCount));
    }

    /// <summary>
    /// Moves the directory's files into a quarantine folder, because the cluster no longer relies on them. The member
    /// then waits to join with the empty directory.
    /// </summary>
    private void QuarantineDirectory(Instant now)
    {
        try
        {
            Effects.Enqueue(_messages.DescribeQuarantine(_directory.Quarantine()));
        }
        catch (IOException failure)
        {
            Fail(failure, now);
            return;
        }

        _joinMachine = CreateJoinMachine();
        _isNewDirectory = true;
        _corruption = null;
        Progress.OnDirectoryReset();

        // The reset gave the data directory a new ID. Peers learn that ID from the handshake of a new connection, so
        // close all connections and reconnect.
        Effects.Enqueue(new LifecycleEffect.ReconnectToPeers(ClosesInboundConnections: true));
    }

    private void FinishDraining(Instant now)
    {
        if (Options.LogBackend.StoresLogLocally)
        {
            Stop(now);
            return;
        }

        EnterPhase(LifecyclePhase.SavingSnapshot, now + FinalSnapshotTimeout);
        Effects.Enqueue(new LifecycleEffect.PostInput(new SaveFinalSnapshotInput()));
    }

    private void Stop(Instant now)
    {
        CompleteInitializations(new(InitializationOutcome.Unavailable, Member.StoppingMessage));
        if (!_isStorageInUse)
        {
            EnterPhase(LifecyclePhase.Stopped);
        }
        else if (_phase < LifecyclePhase.Stopping)
        {
            EnterPhase(LifecyclePhase.Stopping, now + StorageCloseTimeout);
            Effects.Enqueue(new LifecycleEffect.StopMember());
        }
    }

    private void EnterPhase(LifecyclePhase phase, Instant? deadline = null)
    {
        _phase = phase;
        _phaseDeadline = deadline ?? Instant.DistantFuture;
        _status = CreateStatus();
    }

    private LifecycleStatus CreateStatus()
    {
        string? rejection = null;
        if (IsShuttingDown)
        {
            rejection = Member.StoppingMessage;
        }
        else if (_phase != LifecyclePhase.Running || _joinMachine.State != DirectoryState.Joined)
        {
            rejection = _messages.DescribeRejection(_joinMachine, _corruption, _externalLog);
        }

        return new LifecycleStatus(_phase, _joinMachine.State, _joinMachine.Identity, rejection, _hasFinishedStartup);
    }

    private void NotifyOfDirectoryState()
    {
        if (_messages.DescribeState(_joinMachine) is { } notice)
        {
            Effects.Enqueue(notice);
        }
    }

    private void SaveIdentityIfChanged()
    {
        if (!ReferenceEquals(_joinMachine.Identity, _directory.Identity))
        {
            _directory.UpdateIdentity(_joinMachine.Identity);
        }
    }

    private JoinMachine CreateJoinMachine() =>
        new(MemberIds, _directory.Identity) { LogBackendName = Options.LogBackend.Name };
}
