using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// Decides when a member bootstraps, recovers, starts, is suspended, moves unusable data aside (quarantine) and stops.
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
public sealed class MemberLifecycle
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

    private readonly MemberDirectory _directory;
    private readonly MemberEnvironment _environment;
    private readonly MemberEntry _self;
    private readonly LifecycleMessages _messages;
    private readonly HashSet<MemberId> _handshakenPeers = [];

    private BootstrapMachine _bootstrap;
    private MemberPhase _phase;
    private Instant _phaseDeadline = Instant.DistantFuture;
    private volatile LifecycleStatus _status;
    private RecoveredState? _stateAwaitingIncarnation;
    private string? _corruption;
    private bool _isNewDirectory;
    private bool _isStorageInUse;
    private bool _hasFinishedStartup;
    private bool _hasFailed;

    /// <exception cref="MemberInvariantException">
    /// The directory conflicts with <paramref name="options"/>. For example, it was created for another log backend.
    /// </exception>
    /// <exception cref="IOException">The directory cannot be written.</exception>
    public MemberLifecycle(LifecycleOptions options, MemberDirectory directory, MemberEnvironment environment)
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
        if (
            options.LogBackend.CreateStaticConfiguration(MemberIds, _self.Id, identity.DirectoryId) is { } configuration
        )
        {
            identity = identity with { Configuration = configuration.WithDefaultAddresses(options.Members) };
        }

        _bootstrap = new BootstrapMachine(
            MemberIds,
            identity,
            options.AllowsBootstrap,
            environment.NewGuid(),
            options.SupportsPeerTls,
            options.ClusterName,
            waitForDiscovery: options.DiscoveryPeriod is not null
        );
        SaveIdentityIfChanged();
        _status = CreateStatus();
    }

    public LifecycleOptions Options { get; }

    public LifecycleStatus Status => _status;

    /// <summary>
    /// The progress of the running member, such as its last flushed log record. The host updates it in every step.
    /// </summary>
    public MemberProgress Progress { get; } = new();

    /// <summary>What the host must do, in this order.</summary>
    public Queue<LifecycleEffect> Effects { get; } = new();

    public Instant NextTickAt => _phaseDeadline;

    private List<MemberId> MemberIds => [.. Options.Members.Select(member => member.Id)];

    private bool IsShuttingDown => _phase >= MemberPhase.Draining;

    /// <summary>
    /// Whether the member is stopping or has stopped. A handshake then causes no disk write and no new connection.
    /// </summary>
    private bool IsClosedToPeers => _phase >= MemberPhase.Stopping;

    /// <summary>
    /// Starts to dial the peers. If the directory belongs to a cluster, also starts the member's recovery.
    /// </summary>
    public void Start(Instant now)
    {
        if (_phase != MemberPhase.Created)
        {
            return;
        }

        NotifyOfBootstrapState();
        Effects.Enqueue(new LifecycleEffect.ConnectToPeers(_bootstrap.Identity.Configuration));
        EnterPhase(
            MemberPhase.WaitingForCluster,
            _bootstrap.IsDiscoveringCluster ? now + Options.DiscoveryPeriod!.Value : null
        );
        FollowBootstrapState(now);
    }

    /// <summary>Handles the deadline of the current phase, if it has passed.</summary>
    public void Tick(Instant now)
    {
        if (now < _phaseDeadline)
        {
            return;
        }

        _phaseDeadline = Instant.DistantFuture;
        switch (_phase)
        {
            case MemberPhase.WaitingForCluster when _bootstrap.IsDiscoveringCluster:
                UpdateBootstrap(now, _bootstrap.EndDiscoveryAndTryBootstrap);

                // New handshakes notify the peers at once that this member is ready to bootstrap.
                Effects.Enqueue(new LifecycleEffect.ReconnectToPeers(ClosesInboundConnections: false));
                break;
            case MemberPhase.WaitingForDiskSpace:
                SaveIncarnation(now);
                break;
            case MemberPhase.WaitingForPeers:
                StartMember();
                break;
            case MemberPhase.Draining:
                FinishDraining(now);
                break;
            case MemberPhase.SavingSnapshot:
                Stop(now);
                break;
            case MemberPhase.Stopping:
                EnterPhase(MemberPhase.Stopped);
                break;
        }
    }

    /// <summary>Creates the handshake that the host is about to send to a peer.</summary>
    public Handshake CreateHandshake(MemberId peer)
    {
        UpdateHandshakeContext();
        var handshake = _bootstrap.CreateOutgoingHandshake(peer, Progress.Metadata?.GetPeerIncarnationRecord(peer));
        return handshake with
        {
            // After a failure, the newest configuration may not be durable, so no peer may adopt it.
            SenderConfiguration = _hasFailed ? _directory.Identity.Configuration : handshake.SenderConfiguration,
            PeerAddress = _self.PeerAddress,
            ApiAddress = _self.ApiAddress,
            SenderSupportsTls = Options.SupportsPeerTls,
            ServerVersion = Options.ServerVersion,
        };
    }

    public HandshakeResult HandleHandshake(Handshake handshake, Instant now)
    {
        HandshakeRejection? rejection = null;
        _bootstrap.FlushedRecordNumber = Progress.FlushedRecordNumber;
        UpdateHandshakeContext();
        UpdateBootstrap(now, () => rejection = _bootstrap.HandleHandshake(handshake));
        if (IsClosedToPeers)
        {
            return new HandshakeResult(new HandshakeRejection(Member.StoppingMessage), IsStopping: true);
        }

        if (handshake.MaxFeatureLevel < Progress.ClusterFeatureLevel)
        {
            rejection = new HandshakeRejection(
                $"Member {handshake.From} runs a version of Ordo that is too old. Its highest feature level (the "
                    + $"version of Ordo's command set) is {handshake.MaxFeatureLevel}, but this cluster uses level "
                    + $"{Progress.ClusterFeatureLevel}. Update Ordo on that member."
            );
        }

        if (rejection is null or { ShouldNotifyLeader: true })
        {
            Effects.Enqueue(new LifecycleEffect.PostInput(new HandshakeReceivedInput(handshake)));
        }

        if (handshake.IsSenderRolledBack)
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

    /// <inheritdoc cref="BootstrapPolicy.OnDialFailed"/>
    public void OnDialFailed(MemberId peer, bool isReachable, Instant now)
    {
        if (_bootstrap.State == BootstrapState.Bootstrapping)
        {
            UpdateBootstrap(now, () => _bootstrap.OnDialFailed(peer, isReachable));
        }
    }

    /// <summary>
    /// Reports that the member has applied a new cluster configuration. See
    /// <see cref="MemberEffects.NewConfiguration"/>.
    /// </summary>
    public void OnConfigurationApplied(ClusterConfiguration configuration, Instant now)
    {
        // Ignore a report that arrives after the data directory was reset. A reset directory belongs to no cluster.
        if (_bootstrap.Identity.Configuration is not null)
        {
            UpdateBootstrap(now, () => _bootstrap.ApplyNewerConfiguration(configuration));
        }
    }

    /// <summary>Reports that <see cref="LifecycleEffect.OpenStorage"/> has succeeded.</summary>
    public void OnStorageOpened(RecoveredState recovered, Instant now)
    {
        if (_phase == MemberPhase.Recovering)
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
        if (!_bootstrap.TryMarkCorruptForReplacement())
        {
            Fail(corruption, now);
            return;
        }

        _corruption = corruption.MessageWithoutAdvice;
        Effects.Enqueue(_messages.DescribeCorruption(_corruption));
        FollowBootstrapState(now);
    }

    /// <summary>Reports that the member is ready to process requests.</summary>
    public void OnMemberStarted()
    {
        if (_phase == MemberPhase.Starting)
        {
            _hasFinishedStartup = true;
            EnterPhase(MemberPhase.Running);
        }
    }

    /// <summary>Reports a change of <see cref="Member.ShutdownProgress"/>.</summary>
    public void OnShutdownProgress(ShutdownProgress progress, Instant now)
    {
        switch (_phase, progress)
        {
            case (MemberPhase.Draining, ShutdownProgress.Drained):
                FinishDraining(now);
                break;
            case (MemberPhase.SavingSnapshot, ShutdownProgress.FinalSnapshotEnded):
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
        Progress.OnMemberStopped();
        EnterPhase(IsShuttingDown ? MemberPhase.Stopped : MemberPhase.WaitingForCluster);
        FollowBootstrapState(now);
    }

    /// <summary>Begins a graceful shutdown. From now on, new requests are rejected.</summary>
    public void BeginShutdown(Instant now)
    {
        if (_phase == MemberPhase.Running)
        {
            EnterPhase(MemberPhase.Draining, now + DrainTimeout);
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
        if (_hasFailed || _phase == MemberPhase.Stopped)
        {
            return;
        }

        _hasFailed = true;
        Stop(now);
        Effects.Enqueue(new LifecycleEffect.ReportFailure(failure));
    }

    /// <summary>
    /// Passes an event to the bootstrap state machine. Saves any change to the directory's identity, and then acts on
    /// the new state.
    /// </summary>
    private void UpdateBootstrap(Instant now, Action update)
    {
        if (IsClosedToPeers)
        {
            return;
        }

        var previousState = _bootstrap.State;
        var previousConfiguration = _bootstrap.Identity.Configuration;
        update();
        var hasStateChanged = _bootstrap.State != previousState;
        if (_bootstrap.State == BootstrapState.DuplicateCluster)
        {
            // This cluster was bootstrapped by mistake beside an existing one. Stop issuing numbers now, because the
            // write below may be slow.
            _status = CreateStatus();
        }

        try
        {
            SaveIdentityIfChanged();
        }
        catch (DiskFullException) when (WasAdmitted(previousState) && !HasVerdictToSave())
        {
            // The member can continue without this write, because only the cluster configuration has changed. The next
            // update tries to save it again. After a restart, the member learns the configuration from its log or a
            // peer.
        }
        catch (IOException failure)
        {
            Fail(failure, now);
            return;
        }

        // Log the new state. If bootstrapping is off, the state NotBootstrapped was already logged at startup, so it is
        // not logged again.
        if (hasStateChanged && (_bootstrap.State != BootstrapState.NotBootstrapped || Options.AllowsBootstrap))
        {
            NotifyOfBootstrapState();
        }

        if (_bootstrap.Identity.Configuration != previousConfiguration)
        {
            Effects.Enqueue(new LifecycleEffect.ConnectToPeers(_bootstrap.Identity.Configuration));
        }

        if (hasStateChanged && _bootstrap.State == BootstrapState.DuplicateCluster)
        {
            // This cluster was bootstrapped by mistake beside an existing one. Reconnect, so that the new handshakes
            // tell the other members to stop.
            Effects.Enqueue(new LifecycleEffect.ReconnectToPeers(ClosesInboundConnections: true));
        }

        FollowBootstrapState(now);
    }

    /// <summary>Whether a member in this state has already recorded on disk that it joined a cluster.</summary>
    private static bool WasAdmitted(BootstrapState state) =>
        state
            is BootstrapState.Bootstrapped
                or BootstrapState.Corrupt
                or BootstrapState.Replaced
                or BootstrapState.Removed;

    /// <summary>
    /// Returns whether the member must save a problem that it might not detect again after a restart. There are two
    /// such problems. The data directory may be an outdated copy, or the cluster may have been bootstrapped by mistake
    /// beside an existing one.
    /// </summary>
    private bool HasVerdictToSave() => _bootstrap.State is BootstrapState.RolledBack or BootstrapState.DuplicateCluster;

    /// <summary>
    /// Starts the member when its directory belongs to the cluster, and stops the member when that is no longer true.
    /// </summary>
    private void FollowBootstrapState(Instant now)
    {
        var belongsToCluster = _bootstrap.State == BootstrapState.Bootstrapped;
        switch (_phase)
        {
            case MemberPhase.WaitingForCluster when belongsToCluster:
                OpenStorage();
                break;
            case MemberPhase.WaitingForCluster when _bootstrap.State == BootstrapState.Replaced:
                QuarantineDirectory(now);
                break;
            case >= MemberPhase.Recovering and <= MemberPhase.Running when !belongsToCluster:
                EnterPhase(MemberPhase.Suspending);
                Effects.Enqueue(new LifecycleEffect.StopMember());
                break;
            case MemberPhase.Draining or MemberPhase.SavingSnapshot when !belongsToCluster:
                Stop(now);
                break;
        }

        _status = CreateStatus();
    }

    private void OpenStorage()
    {
        // Report a new or joined cluster only if the log is stored locally. With an external log such as etcd, a new
        // directory does not imply a new cluster.
        if (_isNewDirectory && Options.LogBackend.StoresLogLocally)
        {
            Effects.Enqueue(_messages.DescribeAdmission(_bootstrap.Identity.Configuration!));
        }

        _isStorageInUse = true;
        EnterPhase(MemberPhase.Recovering);
        Effects.Enqueue(new LifecycleEffect.OpenStorage());
    }

    /// <summary>
    /// Records this process start in the directory's identity file. This must happen before the member checks for an
    /// outdated directory. That check compares the starts in the file with the starts that the peers remember.
    /// </summary>
    private void SaveIncarnation(Instant now)
    {
        var recovered = _stateAwaitingIncarnation!;
        UpdateHandshakeContext();
        var identity = _bootstrap.CreateIdentityForStart(recovered.IncarnationRecord);
        try
        {
            _directory.UpdateIdentity(identity);
        }
        catch (DiskFullException)
        {
            EnterPhase(MemberPhase.WaitingForDiskSpace, now + DiskFullRetryDelay);
            return;
        }
        catch (IOException failure)
        {
            Fail(failure, now);
            return;
        }

        _stateAwaitingIncarnation = null;
        _bootstrap.OnStorageOpened(identity);
        Progress.OnStorageRecovered(recovered);
        _handshakenPeers.Clear();
        EnterPhase(MemberPhase.WaitingForPeers, now + Options.PeerHandshakeTimeout);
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
            _phase == MemberPhase.WaitingForPeers
            && _bootstrap.Identity.Configuration!.GetPeersOf(_self.Id).All(peer => _handshakenPeers.Contains(peer.Id))
        )
        {
            StartMember();
        }
    }

    private void StartMember()
    {
        var identity = _bootstrap.Identity;
        var configuration = identity.Configuration!.WithDefaultAddresses(Options.Members);
        EnterPhase(MemberPhase.Starting);
        Effects.Enqueue(new LifecycleEffect.StartMember(identity with { Configuration = configuration }));
    }

    /// <summary>
    /// Moves the directory's files into a quarantine folder, because the cluster no longer relies on them. The member
    /// then waits to be admitted with the empty directory.
    /// </summary>
    private void QuarantineDirectory(Instant now)
    {
        try
        {
            Effects.Enqueue(_messages.DescribeQuarantine(_directory.QuarantineAndReset()));
        }
        catch (IOException failure)
        {
            Fail(failure, now);
            return;
        }

        _bootstrap = new BootstrapMachine(
            MemberIds,
            _directory.Identity,
            bootstrap: false,
            _environment.NewGuid(),
            Options.SupportsPeerTls
        );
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

        EnterPhase(MemberPhase.SavingSnapshot, now + FinalSnapshotTimeout);
        Effects.Enqueue(new LifecycleEffect.PostInput(new SaveFinalSnapshotInput()));
    }

    private void Stop(Instant now)
    {
        if (!_isStorageInUse)
        {
            EnterPhase(MemberPhase.Stopped);
        }
        else if (_phase < MemberPhase.Stopping)
        {
            EnterPhase(MemberPhase.Stopping, now + StorageCloseTimeout);
            Effects.Enqueue(new LifecycleEffect.StopMember());
        }
    }

    private void EnterPhase(MemberPhase phase, Instant? deadline = null)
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
        else if (_phase != MemberPhase.Running || _bootstrap.State != BootstrapState.Bootstrapped)
        {
            rejection = _messages.DescribeRejection(_bootstrap, _corruption);
        }

        return new LifecycleStatus(
            _phase,
            _bootstrap.State,
            _bootstrap.Identity,
            rejection,
            _isNewDirectory,
            _hasFinishedStartup
        );
    }

    private void NotifyOfBootstrapState()
    {
        if (_messages.DescribeState(_bootstrap) is { } notice)
        {
            Effects.Enqueue(notice);
        }
    }

    private void SaveIdentityIfChanged()
    {
        if (!ReferenceEquals(_bootstrap.Identity, _directory.Identity))
        {
            _directory.UpdateIdentity(_bootstrap.Identity);
        }
    }

    private void UpdateHandshakeContext() =>
        _bootstrap.HandshakeContext = new LocalHandshakeContext(
            _environment.GetUtcNow().ToUnixTimeMilliseconds(),
            HasLeader: Progress.IsLogAvailable && _bootstrap.State == BootstrapState.Bootstrapped,
            Progress.Metadata,
            Progress.IsLogEmpty
        );
}
