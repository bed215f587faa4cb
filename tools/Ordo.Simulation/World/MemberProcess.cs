using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>
/// One process of a member. Like the server's runtime, it drives the production <see cref="LifecycleMachine"/> and
/// <see cref="Replication.Member"/>, but with the simulated disk, network and clock.
/// </summary>
internal sealed class MemberProcess
{
    /// <summary>
    /// The maximum number of queued inputs that the member handles in one step. The server's event loop has the same
    /// limit.
    /// </summary>
    private const int MaxInputsPerStep = 4096;

    private readonly SimulationWorld _world;
    private readonly SeededRandom _random;
    private readonly EventOrderChecker _eventChecker;
    private readonly RequestCompletionChecker _requestChecker;
    private readonly Dictionary<long, RequestAttempt> _pendingAttempts = [];
    private readonly List<Action> _actionsDeferredWhilePaused = [];
    private readonly List<RaftEntry> _entriesAppliedInStep = [];
    private List<MemberInput> _inbox = [];
    private List<MemberInput> _stepInputs = [];
    private MemberDirectory? _directory;
    private LifecycleMachine? _lifecycle;
    private MemberStorage? _storage;
    private SimulatedLogWorker? _logWorker;
    private SimulatedSnapshotWorker? _snapshotWorker;
    private Action<MemberEffects>? _backendDriver;
    private Action? _onShutDown;
    private ShutdownProgress _reportedShutdownProgress;
    private Instant _stepTimerDueAt = Instant.DistantFuture;
    private Instant _lifecycleTimerDueAt = Instant.DistantFuture;
    private Guid _initializationAttemptId;
    private bool _isStepScheduled;
    private bool _isInStep;

    public MemberProcess(SimulationWorld world, SimulatedHost host)
    {
        _world = world;
        Host = host;
        _random = world.CreateNamedRandom($"process {host.MemberId} {world.Counters.ProcessStarts}");
        _eventChecker = world.Checkers.CreateEventOrderChecker(host.MemberId);
        _requestChecker = new RequestCompletionChecker(host.MemberId, _eventChecker.OnAnswer);
        Watches = new MemberWatches(_eventChecker);
    }

    public MemberId MemberId => Host.MemberId;

    public MemberId MemberIdWithGeneration => _lifecycle?.Status.Identity.MemberIdWithGeneration ?? MemberId;

    public SimulatedHost Host { get; }

    public MemberWatches Watches { get; }

    /// <summary>The identity of the data directory.</summary>
    public DirectoryIdentity Identity => Lifecycle.Status.Identity;

    /// <summary>The member, or null until <see cref="LifecycleMachine"/> has started it.</summary>
    public Member? Member { get; private set; }

    /// <summary>The options with which <see cref="Member"/> runs.</summary>
    public MemberOptions? MemberOptions { get; private set; }

    /// <summary>
    /// Whether the process has received SIGTERM. A paused process receives the signal only after resuming.
    /// </summary>
    public bool IsShutdownRequested => _onShutDown is not null;

    /// <summary>Whether the member's event loop has stopped. The process may still exist.</summary>
    public bool IsMemberStopped { get; private set; }

    public bool HasEnded { get; private set; }

    /// <summary>Whether the process is suspended while the rest of the simulation continues.</summary>
    public bool IsPaused { get; private set; }

    /// <inheritdoc cref="PublishedProgress.RejectsBulkData"/>
    public bool RejectsBulkData => Lifecycle.Progress.RejectsBulkData;

    /// <summary>Whether this process answers connection attempts from other members.</summary>
    public bool CanHandshake => !HasEnded && !IsPaused;

    /// <summary>
    /// Returns how far a peer has written its log, according to this member's disk. The result identifies one start of
    /// the peer's process and one log record. Members use it to detect a peer that starts from an outdated copy of its
    /// data.
    /// </summary>
    public IncarnationRecord GetFlushedPeerIncarnationRecord(MemberId member) =>
        _logWorker?.FlushedMetadata.GetPeerIncarnationRecord(member) ?? default;

    /// <summary>The monotonic clock as this process sees it.</summary>
    public Instant LocalMonotonicNow => Host.Clock.ToLocalMonotonicTime(_world.EventQueue.Now);

    private LifecycleMachine Lifecycle => _lifecycle!;

    private StepTime CurrentStepTime =>
        new(LocalMonotonicNow, Math.Max(0, Host.Clock.GetWallClockMs(_world.EventQueue.Now)));

    /// <summary>Opens the data directory, and starts the <see cref="LifecycleMachine"/>.</summary>
    public void Start()
    {
        if (!TryRunDiskOperation(OpenDirectory))
        {
            return;
        }

        _world.Trace.WriteLine($"M{MemberId} starts, {Lifecycle.Status.DirectoryState}");
        UpdateLifecycle(Lifecycle.Start);
        if (_world.ExternalLogBackend is not null)
        {
            _world.Initialization.PollExternalLog(this);
        }

        if (!HasEnded)
        {
            _world.Network.OnProcessStarted(this);
        }
    }

    /// <summary>Requests an initialization. All requests to one process are retries of the same attempt.</summary>
    public void Initialize(TimeSpan timeout, Action<InitializationResult> onCompleted) =>
        RunOrDeferWhilePaused(() =>
            UpdateLifecycle(now =>
                Lifecycle.Initialize(
                    new InitializationRequest(_initializationAttemptId, now + timeout, onCompleted),
                    now
                )
            )
        );

    public void OnProbeCompleted(LifecycleEffect.ProbePeer probe, Handshake? reply) =>
        UpdateLifecycle(now =>
            Lifecycle.OnProbeCompleted(probe, reply, reply is null ? "the probe failed." : null, now)
        );

    public void OnExternalLogRead(ExternalLogState state) =>
        UpdateLifecycle(now => Lifecycle.OnExternalLogRead(state, now));

    /// <summary>Shuts down gracefully, as after SIGTERM.</summary>
    /// <param name="onShutDown">Runs when the process has exited, unless it crashes first.</param>
    public void BeginShutdown(Action onShutDown) =>
        RunOrDeferWhilePaused(() =>
        {
            _onShutDown += onShutDown;
            UpdateLifecycle(Lifecycle.BeginShutdown);
        });

    public Handshake CreateOutgoingHandshake(MemberId peer) =>
        Lifecycle.CreateHandshake(peer) with
        {
            MaxFeatureLevel = Host.SupportedFeatureLevel,
        };

    /// <summary>Handles a peer's handshake. Returns why the connection must be closed, or null.</summary>
    public HandshakeRejection? HandleHandshake(Handshake handshake)
    {
        HandshakeResult result = default;
        UpdateLifecycle(now => result = Lifecycle.HandleHandshake(handshake, now));
        if (!HasEnded && handshake.SenderConfiguration is not null)
        {
            _world.Initialization.Checker.OnContactedByCluster(Identity.DirectoryId);
        }

        return result.Rejection;
    }

    /// <summary>Queues an input for the member's next step.</summary>
    public void PostInput(MemberInput input)
    {
        if (!HasEnded && !IsMemberStopped)
        {
            _inbox.Add(input);
            ScheduleStep();
        }
    }

    /// <summary>Submits a client's request.</summary>
    public void SubmitRequest(RequestAttempt attempt, MemberInput request)
    {
        _pendingAttempts[attempt.AttemptId] = attempt;
        SubmitRequest(request);
    }

    /// <summary>
    /// Passes a request to the member. Rejects the request if <see cref="LifecycleMachine"/> reports the member as
    /// unavailable.
    /// </summary>
    public void SubmitRequest(MemberInput request)
    {
        if (Lifecycle.Status.Rejection is { } rejection)
        {
            request.Reject(new Failure(FailureKind.Unavailable, rejection));
        }
        else
        {
            PostInput(_requestChecker.Track(request));
        }
    }

    public void ProbeReadiness(TimeSpan timeout, Action<Readiness> onCompleted) =>
        SubmitRequest(new ReadinessProbe(Lifecycle, () => LocalMonotonicNow, timeout, onCompleted).CreateInput());

    public void RemovePendingAttempt(RequestAttempt attempt) => _pendingAttempts.Remove(attempt.AttemptId);

    /// <summary>
    /// Runs an action after a simulated delay. A process that has ended drops the action. A paused process runs the
    /// action when it resumes.
    /// </summary>
    public void ScheduleAction(TimeSpan delay, Action action) =>
        _world.EventQueue.ScheduleAfter(delay, () => RunOrDeferWhilePaused(action));

    /// <summary>
    /// Schedules an action like <see cref="ScheduleAction"/>, and also defers it while the disk hangs.
    /// </summary>
    public void ScheduleDiskOperation(TimeSpan delay, Action action) =>
        ScheduleAction(delay, () => Host.RunWhenDiskResponds(() => RunOrDeferWhilePaused(action)));

    /// <summary>Runs a disk operation. Returns false if it failed, which ends the process.</summary>
    public bool TryRunDiskOperation(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception failure)
            when (failure
                    is StorageException
                        or StateCorruptException
                        or MemberInvariantException
                        or IOException
                        or ArgumentException
            )
        {
            ExitAfterFailure(failure);
            return false;
        }
    }

    /// <summary>Suspends the process until <see cref="Resume"/> is called.</summary>
    public void Pause() => IsPaused = true;

    /// <summary>Resumes the process and runs all deferred actions.</summary>
    public void Resume()
    {
        if (!IsPaused || HasEnded)
        {
            return;
        }

        IsPaused = false;
        var deferred = _actionsDeferredWhilePaused.ToArray();
        _actionsDeferredWhilePaused.Clear();
        foreach (var action in deferred)
        {
            RunOrDeferWhilePaused(action);
        }
    }

    /// <summary>Ends the process and closes the connections of its clients.</summary>
    public void Terminate()
    {
        HasEnded = true;
        foreach (var attempt in _pendingAttempts.Values.ToArray())
        {
            attempt.OnConnectionLost();
        }

        _pendingAttempts.Clear();
    }

    public void TransferLeadership() => PostInput(new TransferLeadershipInput());

    /// <summary>
    /// Ends the process after a failure. Reports an invariant violation unless an injected fault explains the failure.
    /// </summary>
    private void ExitAfterFailure(Exception failure)
    {
        switch (failure)
        {
            case IOException when Host.LosesPowerOnDiskError:
                Host.LosePowerAndScheduleRestart();
                return;
            case DiskFullException:
                break;
            case IOException when Host.IsDiskErrorInjected:
                _world.Counters.StopsOnDiskError++;
                Host.DiskFailureCallback?.Invoke();
                break;
            default:
                throw new InvariantViolationException(
                    "NoUnexpectedStop",
                    $"M{MemberId} stopped unexpectedly: {failure.Message}",
                    failure
                );
        }

        StopMember();
        Host.RestartAfterProcessExit(failure.Message);
    }

    private void OpenDirectory()
    {
        var options = new LifecycleOptions
        {
            Members = [.. _world.MemberIds.Select(member => new MemberEntry(member, DirectoryId: default))],
            LogBackend = _world.LogBackendFactory,
            PeerHandshakeTimeout = _world.Profile.WaitsForPeersAtStart
                ? _world.Profile.MinElectionTimeout
                : TimeSpan.Zero,
            DiscoveryPeriod = TimeSpan.FromMilliseconds(100),

            // The checkers must know the level of a new cluster in advance. Peers learn the host's own level instead.
            MaxFeatureLevel = _world.InitialFeatureLevel,
        };
        var environment = Host.CreateEnvironment(_random);
        _directory = MemberDirectory.Open(Host.Disk, options.DataDirectory, MemberId, environment);
        if (_directory.Identity.Configuration is null)
        {
            options = options with { AdminTokenHash = _world.Initialization.AdminTokenHash };
        }

        _lifecycle = new LifecycleMachine(options, _directory, environment);
        _initializationAttemptId = _world.NewGuid();
    }

    /// <summary>
    /// Reports an event to <see cref="LifecycleMachine"/>, and performs the actions that it requests.
    /// </summary>
    private void UpdateLifecycle(Action<Instant> report)
    {
        if (HasEnded)
        {
            return;
        }

        report(LocalMonotonicNow);
        _world.Initialization.Checker.OnIdentityObserved(_directory!.Identity);
        while (!HasEnded && Lifecycle.Effects.TryDequeue(out var effect))
        {
            Execute(effect);
        }

        if (!HasEnded)
        {
            ExitOrArmLifecycleTimer();
        }
    }

    private void Execute(LifecycleEffect effect)
    {
        switch (effect)
        {
            case LifecycleEffect.ConnectToPeers { Configuration: { } configuration }:
                _world.Network.OnConfigurationChanged(this, configuration);
                break;
            case LifecycleEffect.ReconnectToPeers:
                _world.Network.DialPeers(this);
                break;
            case LifecycleEffect.ProbePeer probe:
                _world.Network[MemberId, probe.Peer].Probe(this, probe);
                break;
            case LifecycleEffect.CreateExternalLog create:
                _world.Initialization.CreateExternalLog(this, create.Proposal);
                break;
            case LifecycleEffect.OpenStorage:
                if (Identity.AcceptedProposal is { } proposal)
                {
                    _world.Initialization.Checker.OnClusterStarted(proposal);
                    InitializationChecker.CheckFirstAdmin(Identity, _world.Initialization.AdminTokenHash);
                }

                ScheduleDiskOperation(
                    _random.NextInRange(TimeSpan.FromMicroseconds(200), TimeSpan.FromMilliseconds(30)),
                    OpenStorage
                );
                break;
            case LifecycleEffect.StartMember start:
                StartMember(start.Identity, _storage!);
                break;
            case LifecycleEffect.PostInput post:
                PostInput(post.Input);
                break;
            case LifecycleEffect.StopMember:
                StopMember();
                Host.RunWhenDiskResponds(() => RunOrDeferWhilePaused(CloseStorage));
                break;
            case LifecycleEffect.Notify { Event: LifecycleEvent.Quarantined }:
                _world.Counters.DirectoriesQuarantined++;
                Host.RestartWithQuarantinedDirectory();
                break;
            case LifecycleEffect.Notify { Event: LifecycleEvent.Reloading }:
                // A simulated process runs only one member, so a new process takes the place of the reloaded member.
                _world.Counters.HistoryReloads++;
                StopMember();
                Host.RestartAfterProcessExit("It reloads its state.");
                break;
            case LifecycleEffect.ReportFailure report:
                var wasQuarantining = Lifecycle.Status.DirectoryState == DirectoryState.Replaced;
                ExitAfterFailure(report.Failure);
                if (wasQuarantining)
                {
                    // The member failed while moving its unusable files to the quarantine folder. The simulator cannot
                    // handle a half-emptied data directory, so give the host an empty disk.
                    Host.KillProcessAndReplaceDisk();
                }

                break;
        }
    }

    /// <summary>
    /// Schedules the next <see cref="LifecycleMachine"/> timer, or ends the process if its member can no longer run. A
    /// real process would stay up and reject requests. The simulator restarts the ended process when it repairs the
    /// injected fault.
    /// </summary>
    private void ExitOrArmLifecycleTimer()
    {
        switch (Lifecycle.Status)
        {
            case { DirectoryState: DirectoryState.RolledBack }:
                Host.HandleRollbackDetected();
                break;
            case { DirectoryState: DirectoryState.Removed }:
                Host.HandleMemberRemoved();
                break;
            case { Phase: LifecyclePhase.Stopped }:
                _world.Trace.WriteLine($"M{MemberId} has shut down");
                _world.Counters.GracefulShutdowns++;
                Host.KillProcess();
                _onShutDown?.Invoke();
                break;
            default:
                ArmLifecycleTimer(Lifecycle.NextTickAt);
                break;
        }
    }

    private void ArmLifecycleTimer(Instant dueAt)
    {
        if (dueAt >= _lifecycleTimerDueAt)
        {
            return;
        }

        // The timer fires early if a fault slows the host's clock during the wait. The tick then only sets the timer
        // again.
        _lifecycleTimerDueAt = dueAt;
        _world.EventQueue.ScheduleAt(Host.Clock.ToWorldTime(dueAt), () => RunOrDeferWhilePaused(() =>
            {
                _lifecycleTimerDueAt = Instant.DistantFuture;
                UpdateLifecycle(Lifecycle.Tick);
            }));
    }

    private void OpenStorage()
    {
        if (IsMemberStopped || _world.IsInitializationTrial)
        {
            return;
        }

        _world.Observer.CheckDirectoryIsNotEmptied(this);
        CorruptFileException? corruption = null;
        var succeeded = TryRunDiskOperation(() =>
        {
            try
            {
                _storage = _directory!.OpenStorage(_world.Profile.CreateWalOptions(), _world.Modules);
            }
            catch (CorruptFileException exception) when (Host.IsDiskCorrupt)
            {
                corruption = exception;
            }
        });
        if (corruption is not null)
        {
            _world.Counters.CorruptionsAtStartup++;
            _world.Trace.WriteLine($"M{MemberId} asks for a new directory: {corruption.MessageWithoutAdvice}");
            UpdateLifecycle(now => Lifecycle.OnStorageCorrupt(corruption, now));
        }
        else if (succeeded)
        {
            UpdateLifecycle(now => Lifecycle.OnStorageOpened(_storage!.RecoveredState, now));
        }
    }

    private void StartMember(DirectoryIdentity identity, MemberStorage storage)
    {
        _logWorker = new SimulatedLogWorker(_world, this, storage);
        _snapshotWorker = new SimulatedSnapshotWorker(_world, this, storage, _logWorker);
        _logWorker.Start();
        if (HasEnded)
        {
            return; // The disk has failed.
        }

        _world.Observer.OnMemberRecovered(this, storage.RecoveredState);
        MemberOptions = _world.Profile.CreateMemberOptions(identity) with
        {
            LogBackend = _world.LogBackendFactory,
            MaxRetainedLogBytes = _world.MaxRetainedLogBytes,
            MaxFeatureLevel = Host.SupportedFeatureLevel,
        };
        Member = new Member(MemberOptions, storage.RecoveredState, _random.NextUInt64(), CurrentStepTime);
        _eventChecker.OnStateLoaded(Member.State.Position);
        _backendDriver = _world.ExternalLogBackend?.StartDriver(this, storage.RecoveredState);
        var log = Member.LogBackend.Status;
        _world.Trace.WriteLine(
            $"M{MemberId} runs as incarnation {Member.Incarnation} in term {log.Term}, log ..{log.LastIndex}"
        );
        UpdateLifecycle(_ => Lifecycle.OnMemberStarted());
        ScheduleStep();
    }

    /// <summary>Stops the member's event loop, and answers all accepted requests.</summary>
    private void StopMember()
    {
        if (IsMemberStopped)
        {
            return;
        }

        IsMemberStopped = true;
        Member?.Stop(_isInStep).InvokeCallbacks(Member.State, Watches);
        _inbox.ForEach(input => input.Reject(new Failure(FailureKind.Unavailable, Member.StoppingMessage)));
        _inbox.Clear();
        _requestChecker.OnMemberStopped();
    }

    private void CloseStorage()
    {
        if (!IsShutdownRequested || _logWorker is null || _logWorker.Drain())
        {
            UpdateLifecycle(Lifecycle.OnStorageClosed);
        }
    }

    private void ScheduleStep()
    {
        if (!_isStepScheduled && Member is not null)
        {
            _isStepScheduled = true;
            ScheduleAction(_random.NextInRange(TimeSpan.FromMicroseconds(4), TimeSpan.FromMicroseconds(60)), Step);
        }
    }

    private void Step()
    {
        if (IsMemberStopped)
        {
            return;
        }

        var member = Member!;
        _isStepScheduled = false;
        (_stepInputs, _inbox) = (_inbox, _stepInputs);
        if (_stepInputs.Count > MaxInputsPerStep)
        {
            _inbox.AddRange(_stepInputs[MaxInputsPerStep..]);
            _stepInputs.RemoveRange(MaxInputsPerStep, _stepInputs.Count - MaxInputsPerStep);
        }

        var time = CurrentStepTime;
        var now = time.Now;
        var effects = RunConvertingErrorsToViolations(() => member.Step(time, CollectionsMarshal.AsSpan(_stepInputs)));
        _world.Counters.MemberSteps++;
        _stepInputs.Clear();
        Lifecycle.Progress.OnStepBegun(member);
        _isInStep = true;
        _backendDriver?.Invoke(effects);
        PersistAndSend(effects);
        _isInStep = false;
        if (HasEnded)
        {
            return; // The disk has failed.
        }

        EndStep(member, effects);
        Lifecycle.Progress.OnStepEnded(member);
        _world.Observer.OnStepCompleted(this, member, effects, _entriesAppliedInStep);
        effects.InvokeCallbacks(member.State, Watches);
        _snapshotWorker!.EnqueueJobs(effects);
        if (effects.SnapshotCallToSend is { } call)
        {
            _world.Network[MemberId, call.To.WithoutGeneration].Call(this, call);
        }

        if (effects.NewConfiguration is { } configuration)
        {
            ScheduleAction(_random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(5)), () =>
                UpdateLifecycle(at => Lifecycle.OnConfigurationApplied(configuration, at))
            );
        }

        if (effects.ShouldReload)
        {
            UpdateLifecycle(_ => Lifecycle.OnFilesReadableAgain());
        }

        ReportShutdownProgress(member);
        if (effects.NextStepAt <= now || _inbox.Count > 0)
        {
            ScheduleStep();
        }
        else
        {
            ArmStepTimer(effects.NextStepAt);
        }
    }

    private void EndStep(Member member, MemberEffects effects)
    {
        var workBefore = member.State.WorkDone;
        _entriesAppliedInStep.Clear();
        _entriesAppliedInStep.AddRange(member.LogBackend.CommittedEntries);
        RunConvertingErrorsToViolations(() =>
        {
            member.EndStep();
            return effects;
        });
        _entriesAppliedInStep.RemoveAll(entry => entry.Index > member.AppliedIndex);
        StepWorkChecker.Check(
            MemberId,
            member.State.WorkDoneBeforeLastCommand - workBefore,
            _world.Profile.MaxWorkPerStep
        );
    }

    private void ReportShutdownProgress(Member member)
    {
        if (member.ShutdownProgress != _reportedShutdownProgress)
        {
            _reportedShutdownProgress = member.ShutdownProgress;
            UpdateLifecycle(now => Lifecycle.OnShutdownProgress(_reportedShutdownProgress, now));
        }
    }

    /// <summary>Runs part of a step, and reports a fatal error of the member as a violation.</summary>
    private MemberEffects RunConvertingErrorsToViolations(Func<MemberEffects> step)
    {
        try
        {
            return step();
        }
        catch (Exception exception)
            when (exception
                    is RaftInvariantException
                        or MemberInvariantException
                        or StateCorruptException
                        or MalformedCommandException
            )
        {
            throw new InvariantViolationException(
                "NoUnexpectedStop",
                $"M{MemberId} stopped with a fatal error: {exception.Message}",
                exception
            );
        }
    }

    /// <summary>Performs the disk writes and sends the peer messages that a step has requested.</summary>
    private void PersistAndSend(MemberEffects effects)
    {
        if (effects.RecordToPersist is { } record)
        {
            _logWorker!.EnqueueWrite(record);
        }

        // Skip messages from this host to itself, because the network has no such link. They occur when a disk is
        // replaced: Raft treats the host's old and new data directories as two members.
        foreach (var (to, message) in effects.MessagesToSend.Where(message => message.To.Value != MemberId.Value))
        {
            _world.Network[MemberId, to.WithoutGeneration].Send(this, to, message);
        }
    }

    /// <summary>
    /// Schedules the member's next step. As in production, a pending timer is moved only to an earlier time, because a
    /// timer that fires too early just causes a harmless extra step.
    /// </summary>
    private void ArmStepTimer(Instant next)
    {
        if (next < _stepTimerDueAt)
        {
            _stepTimerDueAt = next;
            _world.EventQueue.ScheduleAt(Host.Clock.ToWorldTime(next), () =>
                RunOrDeferWhilePaused(() => OnStepTimer(next))
            );
        }
    }

    private void OnStepTimer(Instant dueAt)
    {
        if (_stepTimerDueAt != dueAt)
        {
            return;
        }

        _stepTimerDueAt = Instant.DistantFuture;
        if (LocalMonotonicNow < dueAt)
        {
            ArmStepTimer(dueAt); // The clock has become slower meanwhile.
        }
        else
        {
            ScheduleStep();
        }
    }

    private void RunOrDeferWhilePaused(Action action)
    {
        if (HasEnded)
        {
            return;
        }

        if (IsPaused)
        {
            _actionsDeferredWhilePaused.Add(action);
        }
        else
        {
            action();
        }
    }
}
