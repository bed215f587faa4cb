using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Server.Etcd;

/// <summary>The log backend in which an existing etcd cluster orders and stores the commands.</summary>
/// <remarks>
/// This class runs in the member's event loop and performs no I/O. There is no leader among the members, and every
/// entry that arrives is already committed and durable. The class sends <see cref="EtcdRequest"/> messages to its
/// <see cref="EtcdLogMachine"/> and receives <see cref="EtcdInput"/> messages. These messages stay within the process,
/// so none is lost or reordered.
/// </remarks>
internal sealed class EtcdLogBackend(LogBackendSetup setup) : ILogBackend
{
    public const string ConnectingMessage = "This member is connecting to etcd. Retry after a moment.";

    private readonly MemberId _selfId = setup.Options.RaftOptions.Self;
    private readonly ProposalQueue _proposals = setup.Proposals;
    private readonly LinearizableReadQueue _reads = setup.Reads;
    private readonly List<EtcdRequest> _requests = [new EtcdRequest.UseConfiguration(GetNewestConfiguration(setup))];
    private StepTime _stepTime = setup.Start;
    private LogIndex _lastIndex = setup.Recovered.RaftState.SnapshotIndex;
    private LogIndex _acknowledgedIndex = setup.Recovered.RaftState.SnapshotIndex;
    private Term _installedSnapshotTerm;
    private Term _neededSnapshotTerm;
    private ApplyMode _applyMode;
    private LogBackendHealth _etcdHealth = new(ConnectingMessage);
    private bool _hasFreeDiskSpace = true;
    private ClusterConfiguration _configuration = GetNewestConfiguration(setup);
    private IReadOnlyList<MemberId> _stateHolders = [];

    /// <summary>A peer has caught up if its status reaches the index that this member had at the one before.</summary>
    private readonly Dictionary<MemberId, (LogIndex TargetIndex, bool IsCaughtUp)> _peerProgress = [];

    public LogStatus Status =>
        new(
            ConsensusRole.Follower,
            MemberId.None,
            Term: default,
            LeaderChangeCount: 0,
            _lastIndex,
            _lastIndex,
            _lastIndex
        );

    /// <remarks>
    /// The member rejects commands while its own disk is full, even though the log is stored in etcd. The member needs
    /// its disk to save snapshots, without which the log cannot be trimmed. It also records its last batch on disk in
    /// order to detect a rollback of etcd.
    /// </remarks>
    public LogBackendHealth Health =>
        _hasFreeDiskSpace ? _etcdHealth : _etcdHealth with { CommandRejection = Member.DiskFullMessage };

    public IReadOnlyList<MemberId> PossibleLeaders => [];

    public bool IsNeededByPeers => false;

    public bool NeedsFrequentSnapshots => true;

    /// <remarks>Every member does this, so that expiry does not depend on any single member.</remarks>
    public bool ShouldExpireLeases => true;

    public SnapshotRange? NeededSnapshot
    {
        get
        {
            var isTrimmed = _installedSnapshotTerm < _neededSnapshotTerm;
            var minIndex = isTrimmed ? _lastIndex + 1 : LogIndex.Max(AppliedIndex, new LogIndex(1));
            return isTrimmed || IsAwaitingRepair
                ? new SnapshotRange(minIndex, MaxIndex: new LogIndex(long.MaxValue), _neededSnapshotTerm)
                : null;
        }
    }

    public bool ShouldPublishStatus => false;

    public List<RaftEntry> CommittedEntries { get; } = [];

    public Instant NextStepAt => CanApply || CanDispatch ? _stepTime.Now : Instant.DistantFuture;

    private bool IsAwaitingRepair => _applyMode == ApplyMode.AwaitingRepair;

    private bool CanApply => _applyMode == ApplyMode.Running && CommittedEntries.Count > 0;

    private bool CanDispatch => _etcdHealth.IsAvailable && (_proposals.HasCommandsToSend || _reads.CanStartBarrier);

    private LogIndex AppliedIndex => _lastIndex - CommittedEntries.Count;

    public void BeginStep(StepTime time) => _stepTime = time;

    public void SetApplyMode(ApplyMode mode)
    {
        if (mode == ApplyMode.AwaitingRepair && !IsAwaitingRepair)
        {
            _requests.Add(new EtcdRequest.WithdrawSnapshot());
        }

        _applyMode = mode;
    }

    public void HandleInput(MemberInput input)
    {
        switch (input)
        {
            case EtcdInput.EntriesCommitted committed:
                AppendEntries(committed.Entries);
                break;
            case EtcdInput.ReadBarrierConfirmed barrier:
                _reads.OnBarrierConfirmed(barrier.BarrierId, barrier.Index);
                break;
            case EtcdInput.SizeMeasured size:
                _proposals.LogSpace.Report(size.UsedBytes, size.MaxBytes, _configuration.Members.Count);
                break;
            case EtcdInput.HealthChanged changed:
                _etcdHealth = changed.Health;
                break;
            case EtcdInput.LogTrimmed trimmed:
                _neededSnapshotTerm = trimmed.MinTerm;
                break;
            case FreeSpaceChangedInput freeSpace:
                _hasFreeDiskSpace = freeSpace.HasFreeSpace;
                break;
            case EtcdInput.StateHoldersFound found:
                _stateHolders = found.ConfigurationVersion == _configuration.Version ? found.Members : [];
                break;
            case PeerMessageInput { Message: MemberStatus status } peer:
                var target = _peerProgress.TryGetValue(peer.From, out var previous) ? previous.TargetIndex : _lastIndex;
                _peerProgress[peer.From] = (_lastIndex, IsCaughtUp: status.AppliedIndex >= target);
                break;
            case PeerDisconnectedInput connection:
                _peerProgress.Remove(connection.Peer);
                break;
            case PeerMessageInput or PeerConnectedInput:
                break; // etcd orders the log, so this backend needs nothing else from the peers.
            default:
                throw new MemberInvariantException($"The etcd backend cannot handle {input.GetType().Name}.");
        }
    }

    public void DispatchRequests(OrdoState state, MemberEffects effects)
    {
        // Hold commands back while etcd is unavailable. If an unsent command times out, its client learns that it was
        // not executed. For a sent command, the client would get "outcome unknown".
        if (!_etcdHealth.IsAvailable)
        {
            return;
        }

        _proposals.PrepareCommands(_stepTime.WallClockUnixMs, state, effects);
        while (_proposals.TakeUnsentBatch(_stepTime.Now) is { } batch)
        {
            _requests.Add(new EtcdRequest.Propose(batch.FirstCommandNumber, batch.Commands));
        }

        if (_reads.CanStartBarrier)
        {
            _requests.Add(new EtcdRequest.ConfirmReadBarrier(_reads.StartBarrier(_stepTime.Now)));
        }
    }

    public LogIndex GetStoredIndex(LogIndex appliedIndex, LogIndex snapshotIndex) => snapshotIndex;

    /// <remarks>
    /// With etcd, no leader offers a snapshot. A member that has missed changes must learn from the handshake which
    /// peers it can ask. Its own proposals have no effect until its state has caught up.
    /// </remarks>
    public ClusterConfiguration? GetConfigurationToAdopt(Handshake handshake) => handshake.SenderConfiguration;

    public void PublishStatus(MemberStatus status, MemberEffects effects)
    {
        foreach (var peer in _configuration.GetPeersOf(_selfId))
        {
            effects.MessagesToSend.Add((peer.Id, status));
        }
    }

    public void CollectEffects(MemberEffects effects, ref MemberMetadata metadata)
    {
        if (AppliedIndex > _acknowledgedIndex)
        {
            _acknowledgedIndex = AppliedIndex;
            _requests.Add(new EtcdRequest.AcknowledgeEntries(_acknowledgedIndex));
        }

        effects.BackendRequests.AddRange(_requests);
        _requests.Clear();
    }

    public void OnNoOpApplied(Term term, OrdoState state) { }

    public void PersistCommitIndex() { }

    public bool IsCommitIndexPersisted => true;

    public void EndStep(int appliedCount, MemberEffects effects) => CommittedEntries.RemoveRange(0, appliedCount);

    public void OnSnapshotSaved(LogIndex index) => _requests.Add(new EtcdRequest.RecordSnapshot(index));

    public void ReleaseEntries(LogIndex index) => _requests.Add(new EtcdRequest.ReleaseEntries(index));

    public bool TryInstallSnapshot(LogIndex index, Term term, ClusterConfiguration configuration)
    {
        if (index < AppliedIndex)
        {
            return false;
        }

        _requests.Add(new EtcdRequest.ResumeAfterSnapshot(index, term));
        CommittedEntries.RemoveAll(entry => entry.Index <= index);
        _lastIndex = LogIndex.Max(_lastIndex, index);
        _installedSnapshotTerm = term;
        return true;
    }

    /// <remarks>
    /// A change is allowed while other commands are rejected for lack of space, because removing or replacing a dead
    /// member is what frees that space.
    /// </remarks>
    public Failure? CheckCanChangeMembership()
    {
        var isRemoved = _configuration.FindMember(_selfId) is null;
        var reason = isRemoved ? Member.StoppingMessage : _etcdHealth.Outage ?? _etcdHealth.ReadRejection;
        return reason is null ? null : new Failure(FailureKind.Unavailable, reason);
    }

    /// <remarks>One voter is enough, if it holds the part of the state that has been trimmed from etcd.</remarks>
    public Failure? CheckCanContinueWith(IReadOnlyList<MemberId> voters, IReadOnlyList<MemberId> unreachable) =>
        voters.Except(unreachable).Any(IsMemberCaughtUp)
            ? null
            : new Failure(
                FailureKind.Unavailable,
                "The change would leave no running voter that is known to hold the state. Retry when one of these "
                    + $"members is running and has caught up: {string.Join(", ", voters)}."
            );

    public bool TryProposeConfiguration(ConfigurationProposal proposal, OrdoState state)
    {
        var encoded = new ByteWriter();
        ClusterConfigurationCodec.WriteLogEntry(encoded, proposal.Configuration);
        var input = new SubmitCommandInput(
            proposal,
            ChangeConfigurationCommand.Create(state, encoded.WrittenMemory) with
            {
                Record = proposal.Describe(state, _stepTime.WallClockUnixMs),
            },
            SessionRequestId: null,
            Instant.DistantFuture,
            proposal.Principal
        );
        return _proposals.EnqueueOrReject(input, state) is null;
    }

    public void OnConfigurationApplied(ClusterConfiguration configuration)
    {
        if (configuration.Version > _configuration.Version)
        {
            _configuration = configuration;
            _requests.Add(new EtcdRequest.UseConfiguration(configuration));

            // Trimming may leave only two members with the state. An outdated list is thus safe for only one removal.
            _stateHolders = [];
        }
    }

    public bool IsMemberCaughtUp(MemberId member) =>
        _stateHolders.Contains(member) && (member == _selfId || _peerProgress.GetValueOrDefault(member).IsCaughtUp);

    public void TransferLeadership(MemberId to = default) { }

    /// <summary>The identity file of the data directory can have a newer configuration than the snapshot.</summary>
    private static ClusterConfiguration GetNewestConfiguration(LogBackendSetup setup) =>
        setup.Options.InitialConfiguration.Version > setup.Configuration.Version
            ? setup.Options.InitialConfiguration
            : setup.Configuration;

    private void AppendEntries(ReadOnlySpan<RaftEntry> entries)
    {
        // The snapshot that has repaired the state can be ahead of the delivery. Terms rise with every entry.
        while (!entries.IsEmpty && entries[0].Term <= _installedSnapshotTerm)
        {
            entries = entries[1..];
        }

        if (entries.IsEmpty)
        {
            return;
        }

        if (entries[0].Index != _lastIndex + 1)
        {
            throw new MemberInvariantException(
                $"This member received log entry {entries[0].Index} from etcd, which does not directly "
                    + $"follow the member's last entry, {_lastIndex}. Restart this member."
            );
        }

        CommittedEntries.AddRange(entries);
        _lastIndex = entries[^1].Index;
    }
}
