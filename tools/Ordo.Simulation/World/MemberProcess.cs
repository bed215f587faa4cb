using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>
/// One life of a member: the shell that <c>MemberHost</c> is in production, with the world's disk, network and clock.
/// What it turns is the product's <see cref="Replication.Member"/>.
/// </summary>
internal sealed class MemberProcess
{
    /// <summary>As in production: the most inputs of one turn.</summary>
    private const int MaxInputsPerStep = 4096;

    private const string IdentityFileName = "member";

    private readonly SimulationWorld _world;
    private readonly SeededRandom _random;
    private readonly Dictionary<long, RequestAttempt> _pendingAttempts = [];
    private readonly List<Action> _actionsDeferredWhilePaused = [];
    private List<MemberInput> _inbox = [];
    private List<MemberInput> _stepInputs = [];
    private MemberStorage? _storage;
    private SimulatedLogWorker? _logWorker;
    private SimulatedSnapshotWorker? _snapshotWorker;
    private Instant _stepTimerDueAt = Instant.DistantFuture;
    private bool _isStepScheduled;
    private bool _hasStartedOpeningMember;

    public MemberProcess(SimulationWorld world, SimulatedHost host)
    {
        _world = world;
        Host = host;
        _random = world.CreateNamedRandom($"process {host.MemberId} {world.Counters.ProcessStarts}");
        BootstrapMachine = LoadBootstrapMachine();
    }

    public MemberId MemberId => Host.MemberId;

    /// <summary>The same with its life.</summary>
    public MemberId MemberIdWithGeneration => BootstrapMachine.Identity.MemberIdWithGeneration;

    public SimulatedHost Host { get; }

    /// <summary>Whether the directory belongs to the cluster (INVARIANTS 9).</summary>
    public BootstrapMachine BootstrapMachine { get; }

    /// <summary>The member, once the directory is part of a cluster and has been read.</summary>
    public Member? Member { get; private set; }

    /// <summary>What orders for the member, if the others do not.</summary>
    public ISimulatedLogBackend? LogBackend { get; private set; }

    /// <summary>Whether this process is gone.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Whether the process gets no time, while the others do.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Whether a peer gets an answer from the peer port.</summary>
    public bool CanHandshake => !HasEnded && !IsPaused;

    /// <summary>What the disk of this process says of another member.</summary>
    public IncarnationRecord GetFlushedPeerIncarnationRecord(MemberId member) =>
        _logWorker?.FlushedMetadata.GetPeerIncarnationRecord(member) ?? default;

    /// <summary>What this process greets a peer with.</summary>
    public Handshake CreateOutgoingHandshake(MemberId peer) =>
        MaskUnsupportedHandshakeFields(
            BootstrapMachine.CreateOutgoingHandshake(peer, Member?.Metadata.GetPeerIncarnationRecord(peer))
        ) with
        {
            MaxFeatureLevel = Host.SupportedFeatureLevel,
        };

    /// <summary>A program of before neither says nor hears that a directory is damaged.</summary>
    private Handshake MaskUnsupportedHandshakeFields(Handshake handshake) =>
        handshake with
        {
            IsSenderDirectoryCorrupt =
                handshake.IsSenderDirectoryCorrupt && Host.SupportedFeatureLevel >= FeatureLevel.BackupRestores,
        };

    /// <summary>Takes a peer's greeting, and gives why the connection is of no use.</summary>
    public HandshakeRejection? HandleHandshake(Handshake handshake)
    {
        handshake = MaskUnsupportedHandshakeFields(handshake);
        BootstrapMachine.FlushedRecordNumber = Member?.FlushedRecordNumber ?? 0;
        var configuration = BootstrapMachine.Identity.Configuration;
        var rejection = BootstrapMachine.HandleHandshake(handshake);
        OnBootstrapStateChanged();
        if (configuration != BootstrapMachine.Identity.Configuration)
        {
            OnConfigurationChanged();
        }

        if (rejection is null or { ShouldNotifyLeader: true })
        {
            PostInput(new HandshakeReceivedInput(handshake));
        }

        return rejection;
    }

    /// <summary>The member has applied a roster.</summary>
    private void ApplyClusterConfiguration(ClusterConfiguration configuration)
    {
        BootstrapMachine.ApplyNewerConfiguration(configuration);
        OnBootstrapStateChanged();
        OnConfigurationChanged();
    }

    /// <summary>Another roster counts: it is kept, and who does not belong to it any more is cut off.</summary>
    private void OnConfigurationChanged()
    {
        if (
            !HasEnded
            && BootstrapMachine.State == BootstrapState.Bootstrapped
            && TryRunDiskOperation(() => SaveDirectoryIdentity(Host.Disk, BootstrapMachine.Identity))
        )
        {
            _world.Network.OnConfigurationChanged(this, BootstrapMachine.Identity.Configuration!);
        }
    }

    /// <summary>The monotonic clock as this process sees it.</summary>
    public Instant LocalMonotonicNow => Host.Clock.ToLocalMonotonicTime(_world.EventQueue.Now);

    /// <summary>Makes a directory's identity durable.</summary>
    public static void SaveDirectoryIdentity(IDisk disk, DirectoryIdentity identity)
    {
        var writer = new ByteWriter();
        ClusterConfigurationCodec.WriteDirectoryIdentity(writer, identity);
        AtomicFile.Save(disk, IdentityFileName, writer.WrittenSpan);
    }

    /// <summary>Starts: the peers are dialed, and the log is read once the cluster is formed.</summary>
    public void Start()
    {
        _world.Trace.WriteLine($"M{MemberId} starts, {BootstrapMachine.State}");
        if (!TryRunDiskOperation(() => SaveDirectoryIdentity(Host.Disk, BootstrapMachine.Identity)))
        {
            return;
        }

        OnBootstrapStateChanged();
        if (_world.LogBackendFactory is null)
        {
            _world.Network.OnProcessStarted(this);
        }
    }

    /// <summary>Formation may have learned something: it is kept, and a formed member is opened.</summary>
    private void OnBootstrapStateChanged()
    {
        if (BootstrapMachine.State == BootstrapState.RolledBack && !HasEnded)
        {
            if (TryRunDiskOperation(() => SaveDirectoryIdentity(Host.Disk, BootstrapMachine.Identity)))
            {
                Host.HandleRollbackDetected();
            }
        }
        else if (BootstrapMachine.State == BootstrapState.Removed && !HasEnded)
        {
            Host.HandleMemberRemoved();
        }
        else if (BootstrapMachine.State == BootstrapState.Replaced && !HasEnded)
        {
            Host.ReplaceDiskAndScheduleRestart();
        }

        if (HasEnded || _hasStartedOpeningMember || BootstrapMachine.State != BootstrapState.Bootstrapped)
        {
            return;
        }

        _hasStartedOpeningMember = true;
        if (TryRunDiskOperation(() => SaveDirectoryIdentity(Host.Disk, BootstrapMachine.Identity)))
        {
            ScheduleDiskOperation(
                _random.NextInRange(TimeSpan.FromMicroseconds(200), TimeSpan.FromMilliseconds(30)),
                OpenStorageAndStartMember
            );
        }
    }

    /// <summary>Hands an input to the member; it takes a turn soon.</summary>
    public void PostInput(MemberInput input)
    {
        if (!HasEnded)
        {
            _inbox.Add(input);
            ScheduleStep();
        }
    }

    /// <summary>Hands a client's request to the member.</summary>
    public void SubmitRequest(RequestAttempt attempt, MemberInput input)
    {
        _pendingAttempts[attempt.AttemptId] = attempt;
        PostInput(input);
    }

    /// <summary>A client has its answer.</summary>
    public void RemovePendingAttempt(RequestAttempt attempt) => _pendingAttempts.Remove(attempt.AttemptId);

    /// <summary>
    /// Lets something happen in this process after a span of the world's time; not at all when it has ended, later when
    /// it is paused.
    /// </summary>
    public void ScheduleAction(TimeSpan delay, Action action) =>
        _world.EventQueue.ScheduleAfter(delay, () => RunOrDeferWhilePaused(action));

    /// <summary>The same for what needs the disk, which may take no orders then.</summary>
    public void ScheduleDiskOperation(TimeSpan delay, Action action) =>
        ScheduleAction(delay, () => Host.RunWhenDiskResponds(() => RunOrDeferWhilePaused(action)));

    /// <summary>Does something to the disk. False when the process ended of it.</summary>
    public bool TryRunDiskOperation(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (IOException) when (Host.LosesPowerOnDiskError)
        {
            Host.LosePowerAndScheduleRestart();
        }
        catch (DiskFullException exception)
        {
            StopMember();
            Host.RestartAfterProcessExit(exception.Message);
        }
        catch (IOException failure) when (Host.IsDiskErrorInjected)
        {
            _world.Counters.StopsOnDiskError++;
            Host.DiskFailureCallback?.Invoke();
            StopMember();
            Host.RestartAfterProcessExit(failure.Message);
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
            throw new InvariantViolationException(
                "NoUnexpectedStop",
                $"M{MemberId} stops without a reason: {failure.Message}",
                failure
            );
        }

        return false;
    }

    /// <summary>The process gets no time any more until <see cref="Resume"/>.</summary>
    public void Pause() => IsPaused = true;

    /// <summary>The process goes on, and everything that happened meanwhile comes at once.</summary>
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

    /// <summary>
    /// The last steps of a graceful stop: who waits is told, and the log is closed as it should be. False when the
    /// process ended of it.
    /// </summary>
    public bool StopMemberAndDrainLog()
    {
        StopMember();
        return _logWorker!.Drain();
    }

    /// <summary>The member stops: who waits is told.</summary>
    private void StopMember()
    {
        if (Member is { } member)
        {
            member.Stop().InvokeCallbacks(member.State);
        }
    }

    /// <summary>The process is gone; its clients see their connections close.</summary>
    public void Terminate()
    {
        HasEnded = true;
        foreach (var attempt in _pendingAttempts.Values.ToArray())
        {
            attempt.OnConnectionLost();
        }

        _pendingAttempts.Clear();
    }

    /// <summary>Hands over leadership, as the first step of a graceful stop.</summary>
    public void TransferLeadership() => PostInput(new TransferLeadershipInput());

    private BootstrapMachine LoadBootstrapMachine()
    {
        IReadOnlyList<MemberId> members = _world.LogBackendFactory is null
            ? _world.MemberIds
            : [.. _world.MemberIds, BootstrapMachine.ExternalBackendMemberId];
        var identity =
            AtomicFile.TryLoad(Host.Disk, IdentityFileName) is { } bytes
                ? ClusterConfigurationCodec.TryReadDirectoryIdentity(bytes)
                    ?? throw new InvariantViolationException(
                        "NoUnexpectedStop",
                        $"the identity of M{MemberId} cannot be read"
                    )
            : _world.LogBackendFactory is not null
                ? BootstrapMachine.CreateExternalBackendDirectoryIdentity(
                    "simulated",
                    members,
                    new DirectoryIdentity(MemberId, _world.NewGuid(), Configuration: null)
                )
            : _world.Profile.BootstrapsByClusterName && !Host.HasReplacementDisk
                ? BootstrapMachine.CreateNamedClusterDirectoryIdentity("simulated", _world.MemberIds, MemberId)
            : new DirectoryIdentity(MemberId, _world.NewGuid(), Configuration: null);
        return new BootstrapMachine(members, identity, bootstrap: !Host.HasReplacementDisk, _world.NewGuid());
    }

    private void OpenStorageAndStartMember()
    {
        _world.Observer.CheckDirectoryIsNotEmptied(this);
        if (
            TryRunDiskOperation(OpenStorage)
            && _storage is { } storage
            && TryRunDiskOperation(SaveDirectoryIdentityAtStartup)
        )
        {
            StartMember(storage);
        }
    }

    /// <summary>As in production: a damaged directory waits until the cluster goes on without it.</summary>
    private void OpenStorage()
    {
        try
        {
            _storage = MemberStorage.Open(
                Host.Disk,
                new StorageIdentity(BootstrapMachine.Identity.Configuration!.ClusterId, MemberId),
                _world.Profile.CreateWalOptions(),
                (uint)_random.NextUInt64(),
                IncarnationRecord.GetBaseIncarnation(BootstrapMachine.Identity.MemberIdWithGeneration)
            );
        }
        catch (CorruptFileException exception)
            when (Host.IsDiskCorrupt && BootstrapMachine.TryMarkCorruptForReplacement())
        {
            _world.Counters.CorruptionsAtStartup++;
            _world.Trace.WriteLine($"M{MemberId} asks for a new directory: {exception.MessageWithoutAdvice}");
        }
    }

    private void SaveDirectoryIdentityAtStartup()
    {
        var identity = BootstrapMachine.CreateIdentityForStart(_storage!.RecoveredState.IncarnationRecord);
        SaveDirectoryIdentity(Host.Disk, identity);
        BootstrapMachine.OnStorageOpened(identity);
    }

    private void StartMember(MemberStorage storage)
    {
        _logWorker = new SimulatedLogWorker(_world, this, storage);
        _snapshotWorker = new SimulatedSnapshotWorker(_world, this, storage, _logWorker);
        _logWorker.Start();
        _world.Observer.OnMemberRecovered(this, storage.RecoveredState);
        Member = new Member(
            _world.Profile.CreateMemberOptions(BootstrapMachine.Identity),
            storage.RecoveredState,
            _random.NextUInt64(),
            CurrentStepTime
        );
        LogBackend = _world.LogBackendFactory?.Invoke(this, storage.RecoveredState);
        _world.Trace.WriteLine(
            $"M{MemberId} runs as boot {Member.Incarnation} in term {Member.Raft.Term}, log ..{Member.Raft.LastIndex}"
        );
        ScheduleStep();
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
        PersistAndSend(effects);
        if (HasEnded)
        {
            return; // Of a disk that failed.
        }

        RunConvertingErrorsToViolations(() =>
        {
            member.EndStep();
            return effects;
        });
        _world.Observer.OnStepCompleted(this, member, effects);
        effects.InvokeCallbacks(member.State);
        _snapshotWorker!.EnqueueJobs(effects);
        if (effects.NewConfiguration is { } configuration)
        {
            ScheduleAction(_random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(5)), () =>
                ApplyClusterConfiguration(configuration)
            );
        }

        if (effects.NextStepAt <= now || _inbox.Count > 0)
        {
            ScheduleStep();
        }
        else
        {
            ArmStepTimer(effects.NextStepAt);
        }
    }

    private StepTime CurrentStepTime =>
        new(LocalMonotonicNow, Math.Max(0, Host.Clock.GetWallClockMs(_world.EventQueue.Now)));

    /// <summary>A member that stops by itself is a broken promise.</summary>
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
                $"M{MemberId} stops by itself: {exception.Message}",
                exception
            );
        }
    }

    /// <summary>As in production: written and sent before the turn ends.</summary>
    private void PersistAndSend(MemberEffects effects)
    {
        if (LogBackend is not null)
        {
            SendToBackend(LogBackend, effects);
            return;
        }

        if (effects.RecordToPersist is { } record)
        {
            _logWorker!.EnqueueWrite(record);
        }

        foreach (var (to, message) in effects.MessagesToSend.Where(message => message.To.Value != MemberId.Value)) // Nobody reaches an earlier life of itself.
        {
            _world.Network[MemberId, to.WithoutGeneration].Send(this, to, message);
        }
    }

    private void SendToBackend(ISimulatedLogBackend backend, MemberEffects effects)
    {
        if (effects.RecordToPersist is { } record)
        {
            PostInput(
                new LogRecordPersistedInput(
                    record.PersistBatch.PersistId,
                    Member!.FlushedRecordNumber,
                    HasFreeSpace: true
                )
            );
        }

        foreach (
            var (_, message) in effects.MessagesToSend.Where(message =>
                message.To == BootstrapMachine.ExternalBackendMemberId
            )
        )
        {
            backend.SendToLeader(message);
        }
    }

    /// <summary>
    /// As in production, the timer is only ever set to an earlier instant; a turn too many does no harm.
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
