using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// One member of a cluster as a pure state machine, driven by <see cref="Step"/> and <see cref="EndStep"/>.
/// </summary>
/// <remarks>
/// Each step takes inputs, runs the <see cref="ILogBackend"/>, applies the committed entries, and returns effects.
/// Callers are answered only from the applied state. This class sets the order of that work, and the classes in its
/// fields make the decisions. The event loop performs the I/O, supplies the time, and stops the member if a step
/// throws.
/// </remarks>
public sealed class Member
{
    public const string DiskFullMessage =
        "The disk of this member is full. Free some disk space, or send the request to another member.";

    public const string HistoryDamagedMessage =
        "The history on this member's disk is damaged. The member recovers when it can copy the history from another "
        + "member, or can read its own files again. Send the request to another member, and see this member's log.";

    public const string StoppingMessage = "This member is stopping. Send the request to another member.";

    /// <summary>
    /// The time between two batches of the scrub, which verifies the member's files in the background. The interval
    /// keeps the load on an idle member negligible.
    /// </summary>
    private static readonly TimeSpan ScrubInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Deleted history must be absent from a backup after a day. This interval leaves half of that for the rewrite.
    /// </summary>
    private static readonly TimeSpan PurgeInterval = TimeSpan.FromHours(12);

    /// <summary>
    /// A member does not know how long the files of a loaded or received snapshot have held deleted items. It therefore
    /// purges them soon, but first has time to apply and save the deletions in its log.
    /// </summary>
    private static readonly TimeSpan FirstPurgeDelay = TimeSpan.FromMinutes(2);

    private readonly StepContext _step;
    private readonly AppliedState _applied;
    private readonly ProposalQueue _proposals;
    private readonly LinearizableReadQueue _reads;
    private readonly LeaseExpirer _leaseExpirer;
    private readonly ClusterTracker _cluster;
    private readonly DiskPressure _disk;
    private readonly SnapshotSaver _snapshots;
    private readonly SnapshotFetcher _fetcher;
    private readonly SnapshotSourceSelector _sources;
    private readonly LogReleaser _logReleaser;
    private readonly HealthMonitor _health;
    private readonly RequestAdmission _requests;
    private readonly CapacityMonitor _budgets;
    private readonly FeatureLevelProposer _featureLevel;
    private readonly HistoryRepair _repair;
    private readonly LogApplier _applier;
    private readonly StatusReporter _status;
    private Instant _nextScrubAt;
    private Instant _nextPurgeAt;
    private bool _isInStep;
    private bool _isDraining;

    /// <summary>
    /// Creates a member from its recovered state. The ID of this process start (the incarnation) must already be
    /// durable. It is part of every command's ID, and command IDs must not repeat after a crash.
    /// </summary>
    public Member(MemberOptions options, RecoveredState recovered, ulong seed, StepTime start)
    {
        var incarnation = recovered.IncarnationRecord.Incarnation;
        _step = new(options, start.Now);
        _applied = new(recovered);
        _proposals = new(_step.Self.WithoutGeneration, incarnation, options);
        _reads = new(incarnation, options);
        _leaseExpirer = new(_proposals, _reads);
        var configuration = ClusterTracker.ReadConfiguration(State, options);
        LogBackend = options.LogBackend.Create(new(options, recovered, configuration, _proposals, _reads, seed, start));

        // Each part uses only the parts above it.
        _cluster = new(_step, _applied, LogBackend, recovered.Metadata);
        _disk = new(_step, _applied, _cluster);
        _snapshots = new(_step, _applied, LogBackend, _disk, _proposals.LogSpace);
        _fetcher = new(options);
        _sources = new(_step, _cluster);
        _logReleaser = new(_step, _applied, LogBackend, _cluster, _disk, _snapshots, _proposals.LogSpace);
        _health = new(_applied, LogBackend, _snapshots, _cluster.Peers);
        _requests = new(_step, _applied, _health, _cluster, _disk, _proposals, _reads);
        _budgets = new(_step, _applied, _health, _cluster, _requests);
        _featureLevel = new(_step, _applied, _health, _cluster, _requests);
        _repair = new(_step, _applied, LogBackend, _cluster, _snapshots, _requests);
        _applier = new(_step, _applied, LogBackend, _proposals, _cluster, _disk, _snapshots, _logReleaser, _repair);
        _status = new(_step, _applied, LogBackend, _health, _cluster, _disk, _snapshots, _fetcher);
        _status.LastFlushedRecord = recovered.IncarnationRecord;
        _nextPurgeAt = start.Now + FirstPurgeDelay;
        if (recovered.HistoryDamage is { } damage)
        {
            _repair.OnDamageFound(damage);
        }
    }

    public static Failure HistoryDamagedFailure { get; } = new(FailureKind.Unavailable, HistoryDamagedMessage);

    /// <summary>
    /// The ID of this process start. Every command that the member submits carries it, so that commands from different
    /// starts are not mistaken for duplicates.
    /// </summary>
    public ulong Incarnation => _proposals.Incarnation;

    /// <summary>How many inputs the last step processed. This is all of them unless the step threw.</summary>
    public int ProcessedInputCount { get; private set; }

    /// <summary>The replicated state. Only the thread that calls <see cref="Step"/> may access it.</summary>
    public OrdoState State => _applied.State;

    /// <summary>The log backend, for inspection. Only the member may drive it.</summary>
    public ILogBackend LogBackend { get; }

    // The event loop and the simulator read these properties after a step. Each one forwards to a part of the member,
    // where its documentation is.
    public LogIndex AppliedIndex => _applied.Index;
    public string? HistoryDamage => _applied.HistoryDamage;
    public bool IsAwaitingRepair => _applied.IsAwaitingRepair;
    public ConsensusRole Role => LogBackend.Status.Role;
    public MemberMetadata Metadata => _cluster.Metadata;
    public ClusterConfiguration Configuration => _cluster.Configuration;
    public ClusterConfiguration NewestConfiguration => _cluster.NewestConfiguration;
    public LogBackendHealth Health => _health.Current;
    public bool IsCaughtUp => _health.IsCaughtUp;
    public bool IsDiskSpaceLow => _disk.IsLow;
    public long DiskReserveBytes => _disk.Space.ReserveBytes;
    public MemberId VoterWithLowDiskSpace => _disk.VoterWithLowSpace;
    public bool ShouldDelayMessages => _disk.ShouldDelayMessages;
    public long BusyRejectionCount => _proposals.BusyRejectionCount;
    public ulong FlushedRecordNumber => _status.LastFlushedRecord.RecordNumber;
    public MemberStats Statistics => _status.GetStatistics(_proposals.Count);

    /// <summary>Whether this member cannot receive or store new entries now, although others may be able to.</summary>
    public bool IsCutOffFromUpdates => !_disk.HasFreeSpace || Health is { IsAvailable: false } or { IsStalled: true };

    /// <summary>The progress after a <see cref="DrainInput"/> or a <see cref="SaveFinalSnapshotInput"/>.</summary>
    public ShutdownProgress ShutdownProgress
    {
        get
        {
            if (_snapshots.HasFinalSnapshotEnded)
            {
                return ShutdownProgress.FinalSnapshotEnded;
            }

            var hasWork = _proposals.Count > 0 || _reads.Count > 0 || LogBackend.IsNeededByPeers;
            var isDrained = _isDraining && !hasWork && LogBackend.IsCommitIndexPersisted;
            return isDrained ? ShutdownProgress.Drained : ShutdownProgress.None;
        }
    }

    private MemberEffects Effects => _step.Effects;

    private Instant Now => _step.Now;

    /// <summary>
    /// Processes the inputs, and returns the records to write and the messages to send. The caller starts that I/O and
    /// then calls <see cref="EndStep"/>.
    /// </summary>
    public MemberEffects Step(StepTime time, ReadOnlySpan<MemberInput> inputs)
    {
        if (_isInStep)
        {
            throw new MemberInvariantException(
                "Member.Step was called again before Member.EndStep was called for the previous step."
            );
        }

        // A read can find that the history is damaged. Reads run after EndStep, so they can only note the damage in the
        // effects of the previous step. Pick it up before those effects are cleared.
        var damageFoundByRead = Effects.HistoryDamage;
        Effects.Clear();
        ProcessedInputCount = 0;
        _step.Now = time.Now;
        LogBackend.BeginStep(time);
        if (damageFoundByRead is not null)
        {
            _repair.OnDamageFound(damageFoundByRead);
        }

        // Propose the budgets and the feature level before handling the inputs. They then precede this member's next
        // client command in the log, so they already apply to that command.
        _budgets.ProposeIfNeeded();
        _featureLevel.ProposeIfNeeded();
        foreach (var input in inputs)
        {
            HandleInput(input);
            ProcessedInputCount++;
        }

        LogBackend.DispatchRequests(State, Effects);
        _cluster.CheckForLeaderChange();
        if (_isDraining && !LogBackend.IsCommitIndexPersisted)
        {
            // An operator may later recover a cluster from this member's directory alone. With the commit index on
            // disk, that recovery includes every change that this member knew to be committed.
            LogBackend.PersistCommitIndex();
        }

        FetchSnapshotIfNeeded();
        if (_step.IsStatusDue || LogBackend.ShouldPublishStatus)
        {
            RunPeriodicTasks();
        }

        var metadata = _cluster.Metadata;
        LogBackend.CollectEffects(Effects, ref metadata);
        _cluster.Metadata = metadata;
        _isInStep = true;
        return Effects;
    }

    /// <summary>
    /// Applies committed entries while the step's I/O is in progress, and adds the results to the step's effects.
    /// </summary>
    public void EndStep()
    {
        if (!_isInStep)
        {
            throw new MemberInvariantException("Member.EndStep was called without a matching call to Member.Step.");
        }

        var appliedCount = _applier.ApplyCommittedEntries();
        LogBackend.EndStep(appliedCount, Effects);
        _isInStep = false;
        _reads.ReleaseReadsUpToAppliedIndex(AppliedIndex, Effects);
        var shouldExpireLeases = LogBackend.ShouldExpireLeases && Health.Problem is null && !_isDraining;
        _leaseExpirer.EndStep(Now, shouldExpireLeases, State, Effects);
        if (_disk.Update(_snapshots.IsHistoryNearlyFull))
        {
            _logReleaser.OnDiskSpaceLevelChanged();
        }

        _snapshots.SaveIfDue(_cluster.Configuration.Members);
        _repair.UpdateApplyMode();
        if (Health is { IsStalled: true, CommandRejection: { } reason })
        {
            _requests.FailPendingCommands(reason);
        }

        _proposals.HandleTimeouts(Now, Health.Outage, State, Effects);
        _reads.HandleTimeouts(Now, Effects);
        ScheduleNextStep(appliedCount);
    }

    /// <summary>Stops the member permanently, and fails all pending requests.</summary>
    /// <param name="midStep">
    /// Whether the last step was interrupted by an exception. If so, the returned effects still contain the results
    /// that the step has produced but not delivered.
    /// </param>
    public MemberEffects Stop(bool midStep = false)
    {
        if (!midStep)
        {
            Effects.Clear();
        }

        _cluster.FailPendingChange();
        _requests.FailPendingRequests(StoppingMessage);
        return Effects;
    }

    /// <summary>Describes the member. Unlike <see cref="Statistics"/>, this copies the peers' statuses.</summary>
    public LocalMemberInfo GetInfo() => _status.GetInfo();

    /// <inheritdoc cref="CapacityMonitor.GetLimitingMembers"/>
    public IEnumerable<MemberId> GetMembersThatLimitBudget(BudgetKind kind) => _budgets.GetLimitingMembers(kind);

    private void HandleInput(MemberInput input)
    {
        switch (input)
        {
            case SubmitCommandInput submit:
                _requests.Submit(submit);
                break;
            case ReadInput read:
                _requests.Read(read);
                break;
            case PeerMessageInput peer:
                LogBackend.HandleInput(input);
                if (peer.Message is MemberStatus status && _cluster.OnPeerStatus(peer.From, status))
                {
                    _disk.UpdateLimitsOnBulkData();
                }

                break;
            case LogRecordPersistedInput persisted:
                LogBackend.HandleInput(input);
                _disk.HasFreeSpace = persisted.HasFreeSpace;
                _status.OnFlushed(persisted);
                break;
            case PeerConnectedInput:
                LogBackend.HandleInput(input);
                _step.SendStatusSoon();
                break;
            case PeerDisconnectedInput connection:
                LogBackend.HandleInput(input);
                _cluster.OnPeerDisconnected(connection.Peer);
                break;
            case HandshakeReceivedInput received:
                _cluster.OnHandshake(received.Handshake);
                break;
            case MembershipChangeInput change:
                _cluster.HandleChangeRequest(change);
                break;
            case PeerRolledBackInput rolledBack:
                _cluster.OnPeerRolledBack(rolledBack.Peer);
                break;
            case TransferLeadershipInput transfer:
                LogBackend.TransferLeadership(transfer.To);
                break;
            case DrainInput:
                _isDraining = true;
                LogBackend.TransferLeadership();
                break;
            default:
                HandleStorageInput(input);
                break;
        }
    }

    private void HandleStorageInput(MemberInput input)
    {
        switch (input)
        {
            case FreeSpaceChangedInput freeSpace:
                LogBackend.HandleInput(input);
                _disk.HasFreeSpace = freeSpace.HasFreeSpace;
                break;
            case HostStatusInput host:
                _status.HostStatus = host.Status;
                _disk.Space.OnMeasured(host.Status.FreeDiskBytes);
                break;
            case SnapshotSavedInput saved:
                var canRetainLog = _snapshots.OnSaveEnded(saved);
                _repair.OnSaveEnded(saved);
                _logReleaser.OnSaveEnded(saved, canRetainLog);
                break;
            case SnapshotDueInput { IsImmediate: true }:
                _snapshots.RequestImmediately();
                break;
            case SnapshotDueInput:
                _snapshots.RequestForWholeLog();
                break;
            case SaveFinalSnapshotInput:
                _snapshots.RequestFinal();
                break;
            case DiskCorruptionFoundInput:
                _snapshots.OnCorruptFileFound();
                break;
            case HistoryDamagedInput damage:
                _repair.OnDamageFoundInBackground(damage.Summary);
                break;
            case FilesCheckedInput check:
                _repair.OnFilesChecked(check.AreIntact);
                break;
            default:
                HandleTransferOrBackendInput(input);
                break;
        }
    }

    private void HandleTransferOrBackendInput(MemberInput input)
    {
        switch (input)
        {
            case SnapshotRequestInput request:
                _snapshots.ServePeerRequest(request);
                break;
            case SnapshotReplyInput reply:
                _fetcher.OnReply(reply.Call, reply.Reply, Now, Effects);
                break;
            case SnapshotReplyStoredInput stored:
                _fetcher.OnStored(stored);
                break;
            case SnapshotDiscardedInput:
                _fetcher.OnEnded(retryAt: Now + _step.Options.StatusBroadcastInterval);
                break;
            case SnapshotInstalledInput installed:
                _fetcher.OnEnded(retryAt: Now);
                _applier.InstallSnapshot(installed);
                _nextPurgeAt = Instant.Min(_nextPurgeAt, Now + FirstPurgeDelay);
                break;
            default:
                LogBackend.HandleInput(input);
                break;
        }
    }

    private void FetchSnapshotIfNeeded()
    {
        if (LogBackend.NeededSnapshot is { } needed)
        {
            _fetcher.Fetch(needed, _sources.Choose(LogBackend.Status.Leader), Now, Effects);
        }
        else
        {
            _fetcher.Stop();
        }
    }

    private void RunPeriodicTasks()
    {
        _step.NextStatusAt = Now + _step.Options.StatusBroadcastInterval;
        if (!_snapshots.HasOpenRequest && !IsAwaitingRepair && Now >= _nextScrubAt)
        {
            _nextScrubAt = Now + ScrubInterval;
            Effects.ShouldScrub = true;
        }

        if (Now >= _nextPurgeAt)
        {
            _nextPurgeAt = Now + PurgeInterval;
            Effects.ShouldPurgeHistory = true;
        }

        _repair.StartFileCheckIfDue();
        _disk.UpdateLimitsOnBulkData();
        var isUnfitToLead = !_disk.HasFreeSpace || _snapshots.IsPausedByFailedSave || IsAwaitingRepair;
        if (isUnfitToLead && _cluster.Peers.FindSuccessor(LogBackend.PossibleLeaders) is { IsNone: false } successor)
        {
            // This member cannot store or apply entries, so another voter should lead. Repeat the attempt in every
            // interval, because a transfer can fail. This member can also be elected again if it has the longest log.
            // It must then lead until another voter has received that log.
            LogBackend.TransferLeadership(successor);
        }

        _logReleaser.Release(canRetain: true);
        _cluster.ProposeAutomaticChange();
        _status.Publish();
    }

    private void ScheduleNextStep(int appliedCount)
    {
        if (_status.IsPublishedStatusOutdated)
        {
            _step.SendStatusSoon();
        }

        var nextTimeoutAt = Instant.Min(_proposals.NextTimeoutAt, _reads.NextTimeoutAt);
        var nextTaskAt = Instant.Min(_leaseExpirer.NextStepAt, _step.NextStatusAt);
        Effects.NextStepAt = Instant.Min(LogBackend.NextStepAt, Instant.Min(nextTimeoutAt, nextTaskAt));
        if (_isDraining && appliedCount > 0 && !LogBackend.IsCommitIndexPersisted)
        {
            // A shutdown waits until the commit index is on disk. Step requests that write, but a leader's commit index
            // can advance later in the same step. Run another step at once, so that the shutdown does not wait for a
            // timer.
            Effects.NextStepAt = Now;
        }
    }
}
