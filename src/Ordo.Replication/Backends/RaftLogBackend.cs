using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>The log backend in which the members replicate the log themselves with Raft.</summary>
/// <remarks>
/// Any member accepts commands. A follower forwards them to the leader, and forwards them again after a leader change.
/// On the leader, <see cref="ForwardedCommandDeduplicator"/> appends each command only once, in the order in which the
/// submitting member numbered its commands. The leader never waits for more commands. Those that arrive during a flush
/// share the next one.
/// </remarks>
internal sealed class RaftLogBackend : ILogBackend
{
    /// <summary>
    /// A new leader buffers this many <see cref="ForwardedCommands"/> messages until it can propose. It drops further
    /// messages.
    /// </summary>
    private const int MaxBufferedForwardMessages = 128;

    private const string NoLeaderMessage =
        "No leader is known. A quorum of the voters must be running and able to reach each other.";
    private const string LeaderDiskFullMessage =
        "The disk of the leader is full, so another member is taking over. Retry after a moment.";
    private const string DiskStalledMessage =
        "The disk of this member is not responding. Send the request to another member.";

    /// <summary>
    /// If the commit index has advanced but the member has written nothing for this long, it writes a record just to
    /// store that index. No timer is set for this, because heartbeats and election timeouts cause steps often enough.
    /// </summary>
    private static readonly TimeSpan CommitIndexPersistDelay = TimeSpan.FromMilliseconds(100);

    private readonly MemberOptions _options;
    private readonly MemberId _selfId;
    private readonly ulong _incarnation;
    private readonly ProposalQueue _proposals;
    private readonly LinearizableReadQueue _reads;
    private readonly ForwardedCommandDeduplicator _deduplicator = new();
    private readonly ClusterClock _clusterClock;
    private readonly List<(MemberId From, ForwardedCommands Commands)> _bufferedForwardedCommands = [];

    private RaftEffects _raftEffects = new();
    private StepTime _stepTime;
    private bool _hasFreeDiskSpace = true;
    private (Term Term, MemberId Leader) _lastKnownLeader;
    private long _leaderChangeCount;
    private LogIndex _persistedCommitIndex;
    private Instant _lastWriteAt;

    public RaftLogBackend(LogBackendSetup setup)
    {
        _options = setup.Options;
        _selfId = _options.RaftOptions.Self;
        _incarnation = setup.Recovered.IncarnationRecord.Incarnation;
        _proposals = setup.Proposals;
        _reads = setup.Reads;
        _stepTime = setup.Start;
        _clusterClock = new ClusterClock(_selfId, setup.Recovered.Metadata.ClusterTimeCheckpoint, setup.Start);
        var recovered = setup.Recovered.RaftState with { Membership = setup.Configuration.Membership };
        Raft = new RaftMachine(_options.RaftOptions, recovered, setup.Seed, Now);
        _persistedCommitIndex = Raft.CommitIndex;
    }

    public RaftMachine Raft { get; }

    public LogStatus Status =>
        new(Role, Raft.Leader, Raft.Term, _leaderChangeCount, Raft.LastIndex, Raft.FlushedIndex, Raft.CommitIndex);

    public LogBackendHealth Health
    {
        get
        {
            var outage = Raft.Leader.IsNone ? NoLeaderMessage : null;
            if (!_hasFreeDiskSpace)
            {
                return new LogBackendHealth(outage, CommandRejection: Member.DiskFullMessage);
            }

            // Reject requests during a stall, so that clients switch to a member whose disk responds.
            return Raft.IsDiskStalled && !IsOnlyVoter
                ? new LogBackendHealth(outage, DiskStalledMessage, DiskStalledMessage, IsStalled: true)
                : new LogBackendHealth(outage);
        }
    }

    public IReadOnlyList<MemberId> PossibleLeaders => Raft.Membership.Voters;

    public bool IsNeededByPeers => IsLeader && !IsOnlyVoter;

    public bool NeedsFrequentSnapshots => false;

    public bool IsCommitIndexPersisted => _persistedCommitIndex >= Raft.CommitIndex;

    public bool ShouldExpireLeases => IsReadyLeader;

    public SnapshotRange? NeededSnapshot =>
        Raft.NeededSnapshot is var (min, max) ? new SnapshotRange(min, max, MinTerm: default) : null;

    /// <summary>True after a leader change, and when a new leader has determined the cluster time.</summary>
    public bool ShouldPublishStatus { get; private set; }

    public List<RaftEntry> CommittedEntries => _raftEffects.CommittedEntries;

    public Instant NextStepAt
    {
        get
        {
            var canForward = !IsLeader && !Raft.Leader.IsNone && _proposals.HasCommandsToSend;
            var canPropose = CanAcceptCommands && (_proposals.CanNumberCommand || _bufferedForwardedCommands.Count > 0);
            return canForward || canPropose || CanRequestBarrier ? Now : Raft.NextTickAt;
        }
    }

    private Instant Now => _stepTime.Now;

    private ConsensusRole Role =>
        Raft.Role switch
        {
            RaftRole.Leader => ConsensusRole.Leader,
            RaftRole.Follower => ConsensusRole.Follower,
            _ => ConsensusRole.Candidate,
        };

    private bool IsLeader => Raft.Leader == _selfId;

    private bool IsOnlyVoter => Raft.Voters.Count == 1 && Raft.Voters[0] == _selfId;

    /// <summary>
    /// Whether this member leads, has applied all entries of earlier terms, and knows the cluster time.
    /// </summary>
    private bool IsReadyLeader => IsLeaderWithCurrentState && _clusterClock.IsQuorumTimeCurrent(Now);

    private bool IsLeaderWithCurrentState =>
        IsLeader && Raft.ApplyMode != ApplyMode.AwaitingRepair && _deduplicator.IsAcceptingInTerm(Raft.Term);

    private bool CanAcceptCommands => IsReadyLeader && Raft.CanAcceptProposals && _hasFreeDiskSpace;

    private bool CanRequestBarrier => _reads.CanStartBarrier && !Raft.Leader.IsNone;

    public void BeginStep(StepTime time)
    {
        _stepTime = time;
        Raft.Tick(Now);
    }

    public void SetApplyMode(ApplyMode mode) => Raft.ApplyMode = mode;

    public void HandleInput(MemberInput input)
    {
        switch (input)
        {
            case PeerMessageInput peer:
                HandlePeerMessage(peer.From, peer.Message);
                break;
            case LogRecordPersistedInput persisted:
                Raft.OnPersisted(persisted.PersistId);
                SetHasFreeDiskSpace(persisted.HasFreeSpace);
                break;
            case FreeSpaceChangedInput freeSpace:
                SetHasFreeDiskSpace(freeSpace.HasFreeSpace);
                break;
            case PeerConnectedInput connection:
                HandlePeerConnected(connection.Peer);
                break;
            case PeerDisconnectedInput connection:
                Raft.OnPeerDisconnected(connection.Peer, Now);
                break;
            case EntriesReadInput read:
                Raft.OnEntriesRead(read.To, read.Entries);
                break;
            default:
                throw new MemberInvariantException($"The Raft backend cannot handle {input.GetType().Name}.");
        }
    }

    public void DispatchRequests(OrdoState state, MemberEffects effects)
    {
        UpdateClusterTime(state);
        ProposeForwardedCommands(effects);
        ProposeOrForwardLocalCommands(state, effects);
        if (CanRequestBarrier)
        {
            Raft.RequestReadBarrier(_reads.StartBarrier(Now));
        }
    }

    public LogIndex GetStoredIndex(LogIndex appliedIndex, LogIndex snapshotIndex) => appliedIndex;

    /// <remarks>
    /// With Raft, a member never needs this. It receives every change from the leader, either as a log entry or in a
    /// snapshot.
    /// </remarks>
    public ClusterConfiguration? GetConfigurationToAdopt(Handshake handshake) => null;

    public void PublishStatus(MemberStatus status, MemberEffects effects)
    {
        ShouldPublishStatus = false;
        status = status with { ClusterTimeReport = _clusterClock.CreateTimeReportToSend(_stepTime, IsLeader) };
        foreach (var member in Raft.Membership.AllMembers)
        {
            if (member != _selfId)
            {
                effects.MessagesToSend.Add((member, status));
            }
        }
    }

    public void CollectEffects(MemberEffects effects, ref MemberMetadata metadata)
    {
        // Every log record includes the commit index, so a busy member stores it without an extra write. An idle member
        // needs that write. If an operator later recovers a cluster from this disk, the recovery applies only the
        // entries up to the stored commit index, and would drop the last ones.
        if (!IsCommitIndexPersisted && Now - _lastWriteAt >= CommitIndexPersistDelay)
        {
            PersistCommitIndex();
        }

        _raftEffects = Raft.EndStep(diskIdle: true);
        foreach (var (to, message) in _raftEffects.MessagesToSend)
        {
            effects.MessagesToSend.Add((to, message));
        }

        if (_raftEffects.BatchToPersist is { } batch)
        {
            (_persistedCommitIndex, _lastWriteAt) = (batch.CommitIndex, Now);
            metadata = metadata.WithClusterTimeCheckpoint(_clusterClock.UpdateCheckpoint(_stepTime));
            effects.RecordToPersist = new LogRecord(batch, _incarnation, metadata);
        }
    }

    /// <summary>
    /// A term starts with a no-op. Once the leader has applied it, the leader knows every command of earlier terms and
    /// can deduplicate new ones.
    /// </summary>
    public void OnNoOpApplied(Term term, OrdoState state)
    {
        if (IsLeader && term == Raft.Term)
        {
            _deduplicator.StartAccepting(term, state);
            UpdateClusterTime(state);
        }
    }

    public void PersistCommitIndex() => Raft.RequestCommitIndexPersist();

    public void EndStep(int appliedCount, MemberEffects effects)
    {
        Raft.DeferCommittedEntries(CommittedEntries.Count - appliedCount);
        foreach (var (barrierId, index) in _raftEffects.CompletedReadBarriers)
        {
            _reads.OnBarrierConfirmed(barrierId, index);
        }

        foreach (var barrierId in _raftEffects.FailedReadBarriers)
        {
            _reads.OnBarrierFailed(barrierId);
        }

        effects.EntriesToRead.AddRange(_raftEffects.EntriesToRead);
        Raft.ClearEffects();
    }

    public void OnSnapshotSaved(LogIndex index) { }

    public void ReleaseEntries(LogIndex index) => Raft.CompactLog(index);

    public bool TryInstallSnapshot(LogIndex index, Term term, ClusterConfiguration configuration) =>
        Raft.TryInstallSnapshot(index, term, configuration.Membership);

    public Failure? CheckCanChangeMembership()
    {
        if (IsReadyLeader)
        {
            return null;
        }

        var reason =
            Raft.Leader.IsNone || IsLeader
                ? "No leader is ready. A quorum of the voters must be running. See 'ordo cluster status'."
                : $"This member is not the leader. Send the request to member {Raft.Leader}.";
        return new Failure(FailureKind.Unavailable, reason);
    }

    public Failure? CheckCanContinueWith(IReadOnlyList<MemberId> voters, IReadOnlyList<MemberId> unreachable) =>
        voters.Count - unreachable.Count > voters.Count / 2
            ? null
            : new Failure(
                FailureKind.Rejected,
                $"The change would leave the cluster without a quorum of its {voters.Count} voters. "
                    + $"Start the unreachable members first: {string.Join(", ", unreachable)}."
            );

    public bool TryProposeConfiguration(ConfigurationProposal proposal, OrdoState state)
    {
        var command = new ByteWriter();
        var record = proposal.Describe(state, _stepTime.WallClockUnixMs);
        ClusterConfigurationCodec.WriteLogEntry(command, proposal.Configuration, record);
        return Raft.TryProposeMembershipChange(_selfId, command.ToArray());
    }

    public bool IsMemberCaughtUp(MemberId member) => Raft.IsFollowerCaughtUp(member);

    public void TransferLeadership(MemberId to = default) => Raft.TryTransferLeadership(to, Now);

    private void HandlePeerMessage(MemberId from, PeerMessage message)
    {
        switch (message)
        {
            case ConsensusMessage raftMessage:
                Raft.Receive(from, raftMessage, Now);
                break;
            case PartialAppend append:
                Raft.OnPartialAppend(from, append.Term, Now);
                break;
            case PartialForward:
                Raft.OnFollowerForwarding(from);
                break;
            case ForwardedCommands forwarded:
                // Forwarded commands count as a sign of life in the leader's quorum check. An empty message does not,
                // because it only asks whether commands were lost. A follower whose disk has stalled keeps sending such
                // probes, although it can no longer help to commit.
                if (forwarded.Commands.Count > 0)
                {
                    Raft.OnFollowerForwarding(from);
                }

                BufferForwardedCommands(from, forwarded);
                break;
            case ForwardRejected rejection:
                _proposals.HandleLeaderRejection(rejection);
                break;
            case MemberStatus status:
                var isFromLeader = from == Raft.Leader && status.Role == ConsensusRole.Leader;
                _clusterClock.HandlePeerTimeReport(from, status.ClusterTimeReport, isFromLeader, _stepTime);
                Raft.OnPeerApplied(status.AppliedIndex, status.Term);
                break;
        }
    }

    private void HandlePeerConnected(MemberId peer)
    {
        Raft.OnPeerConnected(peer);
        if (peer == _lastKnownLeader.Leader)
        {
            // Commands may have been lost with the old connection. Forget the leader to simulate a leader change. This
            // member then forwards its pending commands again.
            _lastKnownLeader = default;
        }
    }

    private void SetHasFreeDiskSpace(bool hasFreeSpace)
    {
        _hasFreeDiskSpace = hasFreeSpace;
        Raft.OnFreeSpaceChanged(hasFreeSpace, Now);
    }

    /// <summary>
    /// On the leader, updates the cluster time, which is the shared clock for expiring keys and sessions. The leader
    /// must first apply all entries of earlier terms, so that it never chooses a time before the time in those entries.
    /// </summary>
    private void UpdateClusterTime(OrdoState state)
    {
        if (!IsLeaderWithCurrentState)
        {
            return;
        }

        var wasKnown = _clusterClock.QuorumTimeMs > 0;
        var isQuorumAMinority = !wasKnown && IsQuorumAMinorityOfIntendedVoters(state);
        _clusterClock.UpdateQuorumTime(state.ClusterTimeMs, Raft.Voters, isQuorumAMinority, _stepTime);

        // Send the status as soon as the cluster time is known. The followers then replace their own estimates, which
        // may come from a wrong wall clock.
        ShouldPublishStatus |= !wasKnown && _clusterClock.QuorumTimeMs > 0;
    }

    private bool IsQuorumAMinorityOfIntendedVoters(OrdoState state)
    {
        var members = ClusterTracker.ReadConfiguration(state, _options).Members;
        return 2 * Raft.Voters.QuorumSize < members.Count(member => member.ShouldBeVoter);
    }

    /// <summary>
    /// Buffers the commands that a follower has forwarded, or drops them if this member cannot accept them. Dropping is
    /// safe, because the follower asks about commands that are not applied in time, and resends the missing ones.
    /// </summary>
    private void BufferForwardedCommands(MemberId from, ForwardedCommands forwarded)
    {
        if (
            IsLeader
            && (IsReadyLeader || _bufferedForwardedCommands.Count < MaxBufferedForwardMessages)
            && Raft.Membership.AllMembers.Contains(from)
        )
        {
            _bufferedForwardedCommands.Add((from, forwarded));
        }
    }

    private void ProposeForwardedCommands(MemberEffects effects)
    {
        if (!IsReadyLeader)
        {
            return;
        }

        var rejectionReason = _hasFreeDiskSpace ? null : LeaderDiskFullMessage;
        foreach (var (from, forwarded) in _bufferedForwardedCommands)
        {
            if (Propose(from, forwarded, rejectionReason) is { } rejection)
            {
                effects.MessagesToSend.Add((from, rejection));
            }
        }

        _bufferedForwardedCommands.Clear();
    }

    private void ProposeOrForwardLocalCommands(OrdoState state, MemberEffects effects)
    {
        var leader = Raft.Leader;
        if (leader.IsNone)
        {
            return;
        }

        if (_lastKnownLeader != (Raft.Term, leader))
        {
            _lastKnownLeader = (Raft.Term, leader);
            _proposals.MarkAllForResend();
            _clusterClock.OnLeaderChanged();
            _leaderChangeCount++;
            ShouldPublishStatus = true; // The new leader needs this member's view of the cluster time.
        }

        if (leader == _selfId)
        {
            ProposeLocalCommands(state, effects);
            return;
        }

        _bufferedForwardedCommands.Clear();
        if (_proposals.TakeLossProbe() is { } probe)
        {
            effects.MessagesToSend.Add((leader, probe));
        }

        _proposals.PrepareCommands(_stepTime.WallClockUnixMs, state, effects);
        while (_proposals.TakeUnsentBatch(Now) is { } batch)
        {
            effects.MessagesToSend.Add((leader, batch));
        }
    }

    private void ProposeLocalCommands(OrdoState state, MemberEffects effects)
    {
        if (!CanAcceptCommands)
        {
            return;
        }

        _proposals.PrepareCommands(_stepTime.WallClockUnixMs, state, effects);
        while (_proposals.TakeUnsentBatch(Now) is { } batch)
        {
            if (Propose(_selfId, batch, rejectionReason: null) is { } rejection)
            {
                _proposals.HandleLeaderRejection(rejection);
                return;
            }
        }
    }

    private ForwardRejected? Propose(MemberId origin, ForwardedCommands commands, string? rejectionReason) =>
        _deduplicator.ProposeOnce(Raft, origin, commands, _clusterClock.QuorumTimeMs, rejectionReason);
}
