using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// One member of a cluster, as a machine: <see cref="Step"/> with <see cref="EndStep"/> is its whole behaviour.
/// </summary>
/// <remarks>The event loop around it (<c>MemberHost</c>, in tests the simulator's world) only moves bytes and time,
/// and stops the member when one of the two throws. It submits commands to a <see cref="ReplicatedLog"/> and applies to its
/// state what comes out. INVARIANTS 5, 6 and 13 are kept here.</remarks>
public sealed class Member
{
    private static readonly TimeSpan ScrubInterval = TimeSpan.FromSeconds(2); // What an idle member hardly notices.

    private const string AdminPermissionLostMessage =
        "The request no longer has the admin permission. Nothing was changed.";

    private readonly MemberOptions _options;
    private readonly ReplicatedLog _replicatedLog;
    private readonly StateHashChecker _stateHashChecker;
    private readonly MembershipManager _membershipManager;
    private readonly QuotaProposer _quotaProposer;
    private readonly bool _hasExternalBackend;
    private readonly MemberEffects _effects = new();
    private readonly SortedDictionary<MemberId, (MemberStatus Status, Instant ReceivedAt)> _peerStatuses = new(
        Comparer<MemberId>.Create((a, b) => a.Value.CompareTo(b.Value))
    );

    private RaftEffects? _raftEffects;
    private StepTime _stepTime;
    private Term _appliedTerm;
    private long _appliedBytesSinceSnapshot;
    private int _proposedFeatureLevel;
    private bool _isSavingSnapshot;
    private LogIndex? _pendingRepairUpToIndex; // What is damaged on the disk holds no entry behind this one.
    private int _snapshotFeatureLevel; // The feature level that the newest snapshot, or the one under way, has.
    private long _issuedIdCount;
    private long _publishedMessageCount;
    private long _leaderChangeCount;
    private Instant _nextStatusBroadcastAt;
    private Instant _nextScrubAt;

    /// <summary>
    /// Starts from what the disk holds. The first turn persists the new boot number before any command can leave.
    /// </summary>
    public Member(MemberOptions options, RecoveredState recovered, ulong seed, StepTime start)
    {
        _options = options;
        _stepTime = start;
        Metadata = recovered.Metadata;
        _membershipManager = new MembershipManager(
            options.RaftOptions.Self,
            ReadClusterConfiguration(recovered.StateMachineState),
            options.SupportsPeerTls
        );
        _quotaProposer = new QuotaProposer(options.QuotaCapacity);
        _hasExternalBackend = Configuration.HasExternalBackend;
        _stateHashChecker = new StateHashChecker { ParticipatingMemberCount = HashCheckMemberCount };
        Incarnation = recovered.IncarnationRecord.Incarnation;
        FlushedRecordNumber = recovered.IncarnationRecord.RecordNumber;
        State = recovered.StateMachineState;
        _snapshotFeatureLevel = State.ClusterFeatureLevel.Current;
        options = _hasExternalBackend
            ? options with
            {
                RaftOptions = options.RaftOptions with { MaxAppliedEntriesPerStep = int.MaxValue },
            }
            : options; // It applies all it accepts.
        _replicatedLog = new ReplicatedLog(
            options,
            recovered with
            {
                RaftState = recovered.RaftState with { Membership = Configuration.Membership },
            },
            seed,
            start
        );
        AppliedIndex = recovered.RaftState.SnapshotIndex;
        _appliedTerm = recovered.RaftState.SnapshotTerm;
        _nextStatusBroadcastAt = Now;
    }

    /// <summary>The boot number of this start (INVARIANTS 12).</summary>
    public ulong Incarnation { get; }

    /// <summary>How many inputs of the newest turn were taken: all of them, unless it threw.</summary>
    public int ProcessedInputCount { get; private set; }

    /// <summary>What the next record of the log says beside the order's own.</summary>
    public MemberMetadata Metadata { get; private set; }

    public ulong FlushedRecordNumber { get; private set; }
    public LogIndex AppliedIndex { get; private set; }

    /// <summary>Who belongs to the cluster, as far as ordered and applied here.</summary>
    public ClusterConfiguration Configuration => _membershipManager.Configuration;

    /// <summary>What is ordered. Only the thread that calls <see cref="Step"/> may touch it.</summary>
    public OrdoState State { get; private set; }

    /// <summary>For checkers; nobody else drives it.</summary>
    public RaftMachine Raft => _replicatedLog.Raft;

    public ConsensusRole Role => _replicatedLog.Role;

    /// <summary>Takes everything that happened since the last turn, and gives what is to be written and sent.</summary>
    public MemberEffects Step(StepTime time, ReadOnlySpan<MemberInput> inputs)
    {
        if (_raftEffects is not null)
        {
            throw new MemberInvariantException("A turn began before the one before it had ended.");
        }

        if (_hasExternalBackend)
        {
            Raft.CompactLog(AppliedIndex, retainEntries: 0, retainBytes: 0); // It sends entries to nobody, and the collector would carry them along.
        }

        _effects.Clear();
        ProcessedInputCount = 0;
        _stepTime = time;
        _replicatedLog.BeginStep(time);
        ProposeQuotas(); // Before the inputs, so that the quotas already apply to the first client command.
        foreach (var input in inputs)
        {
            HandleInput(input);
            ProcessedInputCount++;
        }

        _replicatedLog.DispatchPendingRequests(State, _effects);
        if (_leaderChangeCount != _replicatedLog.LeaderChangeCount)
        {
            _leaderChangeCount = _replicatedLog.LeaderChangeCount;
            _membershipManager.OnLeaderChanged(_effects);
        }

        BroadcastStatusAndRunPeriodicTasks();
        var metadata = Metadata;
        _raftEffects = _replicatedLog.CollectEffects(_effects, ref metadata);
        Metadata = metadata;
        return _effects;
    }

    /// <summary>
    /// Applies what was delivered while other members and the disk are at work, and adds to the effects whom to answer.
    /// </summary>
    public void EndStep()
    {
        ProcessRaftEffects(_raftEffects ?? throw new MemberInvariantException("A turn ended that had not begun."));
        _raftEffects = null;
        _proposedFeatureLevel = _replicatedLog.IsDiskStalled ? 0 : _proposedFeatureLevel; // It is given up with all other commands.
        var next = _replicatedLog.EndStep(_effects);
        _nextStatusBroadcastAt = _replicatedLog.ShouldSendStatus ? Now : _nextStatusBroadcastAt;
        _effects.NextStepAt = Instant.Min(next, _nextStatusBroadcastAt);
    }

    /// <inheritdoc cref="ReplicatedLog.IsIdle"/>
    public bool IsIdle => _replicatedLog.IsIdle;

    /// <inheritdoc cref="ReplicatedLog.IsCutOffFromUpdates"/>
    public bool IsCutOffFromUpdates => _replicatedLog.IsCutOffFromUpdates;

    /// <summary>The member stops for good: everybody who still waits gets a failure.</summary>
    /// <param name="midStep">
    /// The last turn was not carried out to its end: what it has to say to callers is kept.
    /// </param>
    public MemberEffects Stop(bool midStep = false)
    {
        if (!midStep)
        {
            _effects.Clear();
        }

        _membershipManager.OnLeaderChanged(_effects);
        _replicatedLog.FailPendingRequests(_effects);
        return _effects;
    }

    public LocalMemberInfo GetInfo() =>
        new()
        {
            SelfId = _options.RaftOptions.Self,
            Term = Raft.Term,
            Role = Role,
            LeaderId = Raft.Leader,
            LastLogIndex = Raft.LastIndex,
            FlushedIndex = Raft.FlushedIndex,
            CommitIndex = Raft.CommitIndex,
            AppliedIndex = AppliedIndex,
            StateMachinePosition = State.Position,
            StateHash = State.Hash,
            PendingCommandCount = _replicatedLog.PendingCommandCount,
            SequenceCount = State.Sequences.Count,
            IdempotencyKeyCount = State.IdempotencyKeyCount,
            RegisteredNumberCount = State.Registers.RetainedNumberCount,
            IssuedIdCount = _issuedIdCount,
            TopicCount = State.Topics.Count,
            TopicBytes = State.Topics.TotalSizeBytes,
            HasFreeDiskSpace = _replicatedLog.HasFreeSpace,
            Configuration = Configuration,
            PeerStatuses = new Dictionary<MemberId, (MemberStatus, Instant)>(_peerStatuses),
        };

    /// <summary>Whether its state has all that it knows to be committed.</summary>
    public bool IsCaughtUp => !Raft.Leader.IsNone && AppliedIndex >= Raft.CommitIndex;

    /// <summary>The same without copies: of the others it tells nothing.</summary>
    public MemberStats Statistics =>
        new(
            Role,
            Raft.Leader.Value,
            _leaderChangeCount,
            Raft.Term.Value,
            Raft.LastIndex.Value,
            Raft.FlushedIndex.Value,
            Raft.CommitIndex.Value,
            AppliedIndex.Value,
            (long)State.Position,
            _replicatedLog.PendingCommandCount,
            State.Sequences.Count,
            State.IdempotencyKeyCount,
            State.Registers.RetainedNumberCount,
            State.Topics.Count,
            State.Topics.TotalSizeBytes,
            _issuedIdCount,
            _publishedMessageCount,
            _replicatedLog.HasFreeSpace,
            State.Quotas.MaxFractionUsed
        );

    private Instant Now => _stepTime.Now;

    private int HashCheckMemberCount =>
        _hasExternalBackend ? Configuration.Members.Count - 1 : Configuration.Membership.Voters.Count;

    private void HandleInput(MemberInput input)
    {
        switch (input)
        {
            case SubmitCommandInput submit:
                HandleSubmit(submit);
                break;
            case ReadInput read:
                HandleRead(read);
                break;
            case PeerMessageInput { Message: MemberStatus status } peer:
                HandlePeerStatus(peer.From, status);
                break;
            case PeerMessageInput peer:
                _replicatedLog.ReceivePeerMessage(peer.From, peer.Message);
                break;
            case LogRecordPersistedInput persisted:
                _replicatedLog.OnPersisted(persisted);
                FlushedRecordNumber = persisted.RecordNumber;
                break;
            case PeerConnectedInput connection:
                _replicatedLog.OnPeerConnected(connection.Peer);
                _nextStatusBroadcastAt = Now; // Before anything else it hears who this is.
                break;
            case PeerDisconnectedInput connection:
                _replicatedLog.OnPeerDisconnected(connection.Peer);
                _stateHashChecker.RemovePeer(connection.Peer);
                _membershipManager.OnPeerDisconnected(connection.Peer);
                break;
            case HandshakeReceivedInput received:
                _membershipManager.OnHandshake(received.Handshake, Now);
                _membershipManager.ProposeAutomaticChange(_replicatedLog, State.ClusterFeatureLevel.Current, Now);
                break;
            case MembershipChangeInput change
                when _replicatedLog.IsReadyLeader
                    && !State.AccessControl.IsAllowed(change.Principal, Permission.Admin, ""):
                // Only a leader proposes a change, and its state contains every acknowledged revocation.
                _effects.CommandFailures.Add(
                    (change.Callback, new Failure(FailureKind.Rejected, AdminPermissionLostMessage))
                );
                break;
            case MembershipChangeInput change:
                _membershipManager.HandleChangeRequest(
                    change,
                    _replicatedLog,
                    State.ClusterFeatureLevel.Current,
                    Now,
                    _effects
                );
                break;
            case PeerRolledBackInput rolledBack:
                Metadata = Configuration.FindMember(rolledBack.Peer) is null
                    ? Metadata
                    : Metadata.WithPeerIncarnationUnknown(rolledBack.Peer);
                break; // An earlier life says nothing of this one.
            case FreeSpaceChangedInput freeSpace:
                _replicatedLog.OnFreeSpaceChanged(freeSpace.HasFreeSpace);
                break;
            case SnapshotSavedInput saved:
                HandleSnapshotSaved(saved);
                break;
            case DiskCorruptionFoundInput or SnapshotDueInput:
                _pendingRepairUpToIndex = Raft.LastIndex;
                break;
            case SnapshotOpenedInput opened:
                Raft.OnOutgoingSnapshotOpened(opened.Snapshot);
                break;
            case SnapshotPartReadInput read:
                Raft.OnSnapshotPartRead(read.To, read.Part);
                break;
            case SnapshotPartWrittenInput written:
                Raft.OnSnapshotPartWritten(written.Index, written.EndOffset);
                break;
            case SnapshotInstalledInput installed:
                HandleSnapshotInstalled(installed);
                break;
            case SnapshotInstallFailedInput failed:
                Raft.OnIncomingSnapshotWriteFailed(failed.Index, Now);
                break;
            case TransferLeadershipInput transfer:
                _replicatedLog.TransferLeadership(transfer.To);
                break;
            default:
                throw new MemberInvariantException($"No rule for {input.GetType().Name}.");
        }
    }

    private void HandleSubmit(SubmitCommandInput submit)
    {
        if (_replicatedLog.GetUnavailableReason() is { } reason)
        {
            _effects.CommandFailures.Add((submit.Callback, new Failure(FailureKind.Unavailable, reason)));
        }
        else if (
            // A user could learn from this shortcut how far another user's session is, so users do not get it.
            submit is { SessionRequestId: { } session, Principal.IsUser: false }
            && State.Sessions.PrecheckRequest(session) is not CommandStatus.None and var status
        )
        {
            _effects.CommandResults.Add((submit.Callback, CommandResult.FromStatus(status)));
        }
        else if (
            (
                ProposeFeatureLevelIfNeeded(submit.Command.RequiredFeatureLevel) ?? _replicatedLog.SubmitCommand(submit)
            ) is
            { } failure
        )
        {
            _effects.CommandFailures.Add((submit.Callback, failure));
        }
    }

    private void ProposeQuotas()
    {
        var smallest = Now >= _nextStatusBroadcastAt && IsCaughtUp ? GetSmallestQuotaCapacity() : null;
        if (
            _replicatedLog.GetUnavailableReason() is not null
            || _quotaProposer.TryStartProposal(State.Quotas.CurrentQuotas, smallest) is not { } command
        )
        {
            return;
        }

        if (
            _replicatedLog.SubmitCommand(
                new SubmitCommandInput(
                    _quotaProposer,
                    command,
                    SessionRequestId: null,
                    Instant.DistantFuture,
                    Principal.System
                )
            ) is
            { } failure
        )
        {
            _quotaProposer.OnFailed(failure);
        }
    }

    /// <summary>Returns the smallest capacity among the members, or null until all have reported theirs.</summary>
    private Quotas? GetSmallestQuotaCapacity()
    {
        var smallest = _options.QuotaCapacity;
        foreach (var entry in Configuration.Members)
        {
            if (_peerStatuses.TryGetValue(entry.Id, out var peer))
            {
                smallest = Quotas.Min(smallest, peer.Status.QuotaCapacity);
            }
            else if (entry.Id != _options.RaftOptions.Self && entry.Id != BootstrapMachine.ExternalBackendMemberId)
            {
                return null;
            }
        }

        return smallest;
    }

    private void HandleRead(ReadInput read)
    {
        if (read.IsLocal)
        {
            _effects.ReadsToRun.Add(read.Callback);
        }
        else if (_replicatedLog.EnqueueRead(read) is { } failure)
        {
            _effects.ReadFailures.Add((read.Callback, failure));
        }
    }

    private void HandlePeerStatus(MemberId from, MemberStatus status)
    {
        _replicatedLog.HandlePeerClusterTimeReport(from, status);
        Metadata = Metadata.WithPeerIncarnationRecord(from, status.LastFlushedRecord);
        if (Configuration.FindMember(from) is not { } entry)
        {
            return; // It was removed, or comes with an entry that is not applied yet.
        }

        _peerStatuses[from] = (status, Now);
        _membershipManager.RecordMemberSeen(from, Now);
        if (entry.IsVoter || _hasExternalBackend)
        {
            _stateHashChecker.HandlePeerHash(from, status.AppliedIndex, status.StateHash, AppliedIndex, State);
        }
    }

    private void ProcessRaftEffects(RaftEffects raftEffects)
    {
        foreach (var entry in raftEffects.CommittedEntries)
        {
            ApplyEntry(entry);
        }

        _replicatedLog.CompleteReads(raftEffects, AppliedIndex, _effects);
        _effects.ShouldOpenSnapshot = raftEffects.ShouldOpenOutgoingSnapshot;
        _effects.SnapshotPartsToRead.AddRange(raftEffects.SnapshotPartsToRead);
        _effects.ShouldCloseSnapshot = raftEffects.ShouldCloseOutgoingSnapshot;
        _effects.SnapshotPartsToWrite.AddRange(raftEffects.ReceivedSnapshotParts);
        SaveSnapshotIfDue();
    }

    private void ApplyEntry(RaftEntry entry)
    {
        AppliedIndex = entry.Index;
        _appliedTerm = entry.Term;
        _appliedBytesSinceSnapshot += entry.EstimatedBytes;
        if (entry.Kind == EntryKind.NoOp)
        {
            _stateHashChecker.OnApplied(AppliedIndex, State);
            _replicatedLog.OnNoOpApplied(entry.Term, State);
            return;
        }

        if (entry.Kind == EntryKind.ConfigurationChange)
        {
            State.ApplyClusterConfiguration(entry.Command.Span);
            UpdateClusterConfiguration();
            _stateHashChecker.OnApplied(AppliedIndex, State);
            return;
        }

        var users = State.AccessControl.Users;
        var applied = State.Apply(entry.Command.Span);
        if (!ReferenceEquals(users, State.AccessControl.Users) && !_hasExternalBackend)
        {
            Raft.RequestCommitIndexPersist(); // After a restart, the member can then apply this change without a quorum.
        }

        _issuedIdCount += applied.IssuedIdCount;
        _publishedMessageCount += applied.PublishedMessageCount;
        _stateHashChecker.OnApplied(AppliedIndex, State);
        _replicatedLog.OnCommandApplied(applied, _effects);
    }

    /// <summary>The state says who belongs to the cluster now.</summary>
    private void UpdateClusterConfiguration()
    {
        var configuration = ReadClusterConfiguration(State);
        if (configuration.Version <= Configuration.Version)
        {
            return;
        }

        _membershipManager.OnConfigurationApplied(configuration, _effects);
        _stateHashChecker.ParticipatingMemberCount = HashCheckMemberCount;
        foreach (
            var removed in _peerStatuses
                .Keys.Where(member => configuration.Members.All(entry => entry.Id != member))
                .ToList()
        )
        {
            _peerStatuses.Remove(removed);
            _stateHashChecker.RemovePeer(removed);
        }
    }

    private ClusterConfiguration ReadClusterConfiguration(OrdoState state) =>
        state.EncodedClusterConfiguration.IsEmpty
            ? _options.InitialConfiguration
            : ClusterConfigurationCodec.ReadLogEntry(state.EncodedClusterConfiguration.Span);

    /// <remarks>
    /// A snapshot writes the whole state. One is taken when the log since the last one is as large as the state, so
    /// the cost per command stays constant as the state grows. A new feature level gets a snapshot at once: a program
    /// that does not know the level then fails at start, before it has written anything.
    /// </remarks>
    private void SaveSnapshotIfDue()
    {
        var isRepair = AppliedIndex > default(LogIndex) && SnapshotCoversCorruption(AppliedIndex);
        var stateBytes = _options.ScaleSnapshotIntervalWithStateSize ? State.Quotas.TotalUsedBytes : 0;
        var isDue =
            isRepair
            || _appliedBytesSinceSnapshot >= Math.Max(_options.SnapshotIntervalBytes, stateBytes)
            || State.ClusterFeatureLevel.Current > _snapshotFeatureLevel;
        if (_isSavingSnapshot || !isDue)
        {
            return;
        }

        _isSavingSnapshot = true;
        _snapshotFeatureLevel = State.ClusterFeatureLevel.Current;
        _appliedBytesSinceSnapshot = 0;
        _effects.SnapshotToSave = new SnapshotToSave(AppliedIndex, _appliedTerm, State.CreateSnapshot(), isRepair);
    }

    /// <summary>Whether a snapshot at an index covers what is damaged, as far as that is still in the log.</summary>
    private bool SnapshotCoversCorruption(LogIndex index) =>
        _pendingRepairUpToIndex is { } last && index >= LogIndex.Min(last, Raft.LastIndex);

    private void HandleSnapshotSaved(SnapshotSavedInput saved)
    {
        _isSavingSnapshot = false;
        if (SnapshotCoversCorruption(saved.Index))
        {
            _pendingRepairUpToIndex = null; // Where there was no room for the snapshot, the damage is found again.
            if (saved.Succeeded)
            {
                Raft.OnOutgoingSnapshotReplaced();
            }
        }

        if (saved.Succeeded)
        {
            Raft.CompactLog(
                saved.Index,
                _options.MaxEntriesRetainedAfterSnapshot,
                _options.MaxBytesRetainedAfterSnapshot
            );
        }
    }

    private void HandleSnapshotInstalled(SnapshotInstalledInput installed)
    {
        if (
            !_replicatedLog.TryInstallSnapshot(
                installed,
                ReadClusterConfiguration(installed.State).Membership,
                _effects
            )
        )
        {
            return;
        }

        State = installed.State;
        _snapshotFeatureLevel = State.ClusterFeatureLevel.Current;
        AppliedIndex = installed.Index;
        _appliedTerm = installed.Term;
        _appliedBytesSinceSnapshot = 0;
        UpdateClusterConfiguration();
    }

    private void BroadcastStatusAndRunPeriodicTasks()
    {
        if (Now < _nextStatusBroadcastAt && !_replicatedLog.ShouldSendStatus)
        {
            return;
        }

        _replicatedLog.ShouldSendStatus = false;
        _nextStatusBroadcastAt = Now + _options.StatusBroadcastInterval;
        if (_pendingRepairUpToIndex is null && Now >= _nextScrubAt)
        {
            _nextScrubAt = Now + ScrubInterval;
            _effects.ShouldScrub = true;
        }

        if (!_replicatedLog.HasFreeSpace)
        {
            _replicatedLog.TransferLeadership(); // The one chosen last time may not have taken over.
        }

        _membershipManager.ProposeAutomaticChange(_replicatedLog, State.ClusterFeatureLevel.Current, Now);
        var status = new MemberStatus(
            Role,
            AppliedIndex,
            _replicatedLog.CreateClusterTimeReport(),
            new IncarnationRecord(Incarnation, FlushedRecordNumber),
            State.Hash,
            _options.QuotaCapacity
        );
        foreach (var member in Raft.Membership.AllMembers)
        {
            if (member != _options.RaftOptions.Self)
            {
                _effects.MessagesToSend.Add((member, status));
            }
        }
    }

    /// <summary>
    /// The feature level of the oldest program that speaks the current peer protocol. A member of a named cluster that
    /// has not been seen yet supports at least this level.
    /// </summary>
    private const int NamedClusterMinFeatureLevel = FeatureLevel.NumberRegisters;

    /// <summary>
    /// Has the feature level raised before the first command that needs it; gives why that cannot be yet (INVARIANTS
    /// 22).
    /// </summary>
    private Failure? ProposeFeatureLevelIfNeeded(int level)
    {
        if (level <= Math.Max(State.ClusterFeatureLevel.Current, _proposedFeatureLevel))
        {
            return null;
        }

        if (
            _membershipManager
                .GetMembersBelowFeatureLevel(
                    level,
                    assumedLevel: Configuration.IsNamedCluster ? NamedClusterMinFeatureLevel : 0
                )
                .FirstOrDefault() is
            { Member.IsNone: false } outdated
        )
        {
            var feature = level switch
            {
                FeatureLevel.Topics => "topics",
                FeatureLevel.MembershipChanges => "users",
                FeatureLevel.BackupRestores => "restored sequences",
                _ => "numbers with a format",
            };
            return new Failure(
                FailureKind.Unavailable,
                outdated.IsSeen
                    ? $"Member {outdated.Member} runs a version that knows no {feature}. Update it, then they can be used."
                    : $"Member {outdated.Member} was not seen since this one has started. There can be {feature} once all members have shown that they know them."
            );
        }

        var failure = _replicatedLog.SubmitCommand(
            new SubmitCommandInput(
                NullCallback.Instance,
                new RaiseFeatureLevelCommand(level),
                SessionRequestId: null,
                Instant.DistantFuture,
                Principal.System
            )
        );
        _proposedFeatureLevel = failure is null ? level : _proposedFeatureLevel; // What comes behind it from this member is ordered behind it.
        return failure;
    }

    internal const string StoppingMessage = "This member is stopping. Send the request to another member.";

    /// <summary>Waits for nothing.</summary>
    private sealed class NullCallback : ICommandCallback
    {
        public static NullCallback Instance { get; } = new();

        public void OnCompleted(in CommandResult result) { }

        public void OnFailed(in Failure failure) { }
    }
}
