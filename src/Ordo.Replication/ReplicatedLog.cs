using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// One order for the commands of all members: they go in on any of them, and come out on all in the same order, once.
/// </summary>
/// <remarks>
/// <para>A <see cref="Member"/> submits commands, applies what is delivered, and has reads wait for a barrier. Who
/// leads, how commands get there, and which connections there are, is known here only.</para>
/// <para>The way of one command: <see cref="SubmitCommand"/> → <see cref="ProposalQueue"/> numbers it → the leader's
/// <see cref="ForwardedCommandDeduplicator"/> puts it into the log once → it is delivered on every member → the one whose number it
/// carries answers. INVARIANTS 4, 12 and 15 are kept here and in the types named.</para>
/// </remarks>
internal sealed class ReplicatedLog
{
    /// <summary>
    /// The most messages of commands that gather. More are dropped while a new leader gets ready; else all go now.
    /// </summary>
    private const int MaxBufferedForwardMessages = 128;

    private const string LeaderDiskFullMessage =
        "The disk of the leader is full, and another member takes over. Retry after a moment.";
    private const string DiskStalledMessage =
        "The disk of this member does not answer. Send the request to another member.";
    private const string DiskFullMessage =
        "The disk of this member is full. Free space, or send the request to another member.";

    private readonly MemberId _selfId;
    private readonly ulong _incarnation;
    private readonly TimeSpan _diskStallTimeout;
    private readonly ProposalQueue _proposalQueue;
    private readonly LinearizableReadQueue _readQueue;
    private readonly ForwardedCommandDeduplicator _commandAdmission = new();
    private readonly ClusterClock _clusterClock;
    private readonly List<(MemberId From, ForwardedCommands Commands)> _bufferedForwardedCommands = [];

    private GroupCommitPolicy _groupCommitPolicy;
    private StepTime _stepTime;
    private bool _hasFreeDiskSpace = true;
    private Instant _flushStartedAt = Instant.DistantFuture;
    private bool _isWaitingForGroupCommit;
    private (Term Term, MemberId Leader) _lastKnownLeader;

    public ReplicatedLog(MemberOptions options, RecoveredState recovered, ulong seed, StepTime start)
    {
        (_selfId, _incarnation) = (options.RaftOptions.Self, recovered.IncarnationRecord.Incarnation);
        _stepTime = start;
        _clusterClock = new ClusterClock(
            _selfId,
            recovered.Metadata.ClusterTimeCheckpoint,
            start,
            options.InitialConfiguration.IsNamedCluster
        );
        Raft = new RaftMachine(options.RaftOptions, recovered.RaftState, seed, Now);
        _proposalQueue = new ProposalQueue(_selfId.WithoutGeneration, _incarnation, options);
        _readQueue = new LinearizableReadQueue(_incarnation, options);
        _groupCommitPolicy = new GroupCommitPolicy(Now);
        _diskStallTimeout = 2 * options.RaftOptions.ElectionTimeoutMax;
    }

    /// <summary>For views and checkers; nobody else drives it.</summary>
    public RaftMachine Raft { get; }

    /// <summary>What this member does in its term.</summary>
    public ConsensusRole Role =>
        Raft.Role switch
        {
            RaftRole.Leader => ConsensusRole.Leader,
            RaftRole.Follower => ConsensusRole.Follower,
            _ => ConsensusRole.Candidate,
        };

    public int PendingCommandCount => _proposalQueue.Count;

    public bool HasFreeSpace => _hasFreeDiskSpace;

    /// <summary>Counts the leaders that this member has followed or been.</summary>
    public long LeaderChangeCount { get; private set; }

    /// <summary>
    /// Whether others wait to hear how this member stands: it leads since now, follows somebody else, or knows the age.
    /// </summary>
    public bool ShouldSendStatus { get; set; }

    /// <summary>Whether nobody waits for this member: no client of its own, and no follower that it leads.</summary>
    public bool IsIdle => _proposalQueue.Count == 0 && _readQueue.Count == 0 && (!IsLeader || IsOnlyVoter);

    /// <summary>Whether nothing new is delivered: other members have the news.</summary>
    public bool IsCutOffFromUpdates => Raft.Leader.IsNone || !_hasFreeDiskSpace || IsDiskStalled;

    /// <summary>
    /// Whether a flush takes so long that another leader is at work by now: clients are better off there (INVARIANTS
    /// 9a).
    /// </summary>
    public bool IsDiskStalled => _hasFreeDiskSpace && !IsOnlyVoter && Now - _flushStartedAt >= _diskStallTimeout;

    private Instant Now => _stepTime.Now;

    private bool IsLeader => Raft.Leader == _selfId;

    /// <summary>Whether no other member could lead.</summary>
    private bool IsOnlyVoter => Raft.Voters.Count == 1 && Raft.Voters[0] == _selfId;

    /// <summary>
    /// Whether this member leads, has applied all that was ordered before, and knows the age by which keys end.
    /// </summary>
    public bool IsReadyLeader =>
        IsLeader && _commandAdmission.IsAdmittingInTerm(Raft.Term) && _clusterClock.QuorumTimeMs > 0;

    private bool CanAcceptCommands => IsReadyLeader && Raft.CanAcceptProposals && _hasFreeDiskSpace;

    /// <summary>Begins a turn.</summary>
    public void BeginStep(StepTime time)
    {
        _stepTime = time;
        Raft.Tick(Now);
    }

    /// <summary>Why no command is taken; null when one is.</summary>
    public string? GetUnavailableReason() =>
        !_hasFreeDiskSpace ? DiskFullMessage
        : IsDiskStalled ? DiskStalledMessage
        : null;

    /// <summary>Takes a command of a client; gives why not.</summary>
    public Failure? SubmitCommand(SubmitCommandInput submit) => _proposalQueue.EnqueueOrReject(submit);

    /// <summary>Has another roster ordered, if this member leads and the one before it is in force.</summary>
    public bool TryProposeConfiguration(ClusterConfiguration configuration)
    {
        var command = new ByteWriter();
        ClusterConfigurationCodec.WriteLogEntry(command, configuration);
        return Raft.TryProposeMembershipChange(_selfId, command.ToArray());
    }

    /// <summary>
    /// Takes a read, to be run when everything is applied that was acknowledged before it came; gives why not.
    /// </summary>
    public Failure? EnqueueRead(ReadInput read) =>
        IsDiskStalled ? new Failure(FailureKind.Unavailable, DiskStalledMessage)
        : !_readQueue.TryAdd(read)
            ? new Failure(FailureKind.Unavailable, "Busy: too many reads wait at this member. Retry after a moment.")
        : null;

    /// <summary>Takes what another member says of the order, or of commands on their way.</summary>
    public void ReceivePeerMessage(MemberId from, PeerMessage message)
    {
        switch (message)
        {
            case ConsensusMessage raftMessage:
                Raft.Receive(from, raftMessage, Now);
                break;
            case ForwardedCommands forwarded:
                BufferForwardedCommands(from, forwarded);
                break;
            case ForwardRejected rejection:
                _proposalQueue.HandleLeaderRejection(rejection);
                break;
        }
    }

    /// <summary>Hears what another member believes the age of the cluster to be.</summary>
    public void HandlePeerClusterTimeReport(MemberId from, MemberStatus status) =>
        _clusterClock.HandlePeerTimeReport(
            from,
            status.ClusterTimeReport,
            isFromLeader: from == Raft.Leader && status.Role == ConsensusRole.Leader,
            _stepTime
        );

    /// <summary>What to tell the others of that age.</summary>
    public ClusterTimeReport CreateClusterTimeReport() => _clusterClock.CreateTimeReportToSend(_stepTime, IsLeader);

    public void OnPersisted(LogRecordPersistedInput persisted)
    {
        Raft.OnPersisted(persisted.PersistId);
        _flushStartedAt = Instant.DistantFuture;
        OnFreeSpaceChanged(persisted.HasFreeSpace);
    }

    public void OnFreeSpaceChanged(bool hasFreeSpace)
    {
        _hasFreeDiskSpace = hasFreeSpace;
        Raft.OnFreeSpaceChanged(hasFreeSpace, Now); // A member that cannot write cannot answer its clients; another one can.
    }

    public void OnPeerConnected(MemberId peer)
    {
        Raft.OnPeerConnected(peer);
        _lastKnownLeader = peer == _lastKnownLeader.Leader ? default : _lastKnownLeader;
    }

    public void OnPeerDisconnected(MemberId peer) => Raft.OnPeerDisconnected(peer, Now);

    /// <summary>Hands leadership to a member, or to the one that suits best, if this one leads.</summary>
    public void TransferLeadership(MemberId to = default) => Raft.TryTransferLeadership(to, Now);

    /// <summary>
    /// A snapshot of the leader is durable. False: more was delivered meanwhile, so that it must not become the state.
    /// </summary>
    public bool TryInstallSnapshot(SnapshotInstalledInput installed, Membership members, MemberEffects effects)
    {
        if (!Raft.TryInstallSnapshot(installed.Index, installed.Term, members))
        {
            return false;
        }

        _proposalQueue.CompleteFromSnapshot(installed.State, effects);
        return true;
    }

    /// <summary>Sends on what gathered: commands to the log or to the leader, and reads behind a barrier.</summary>
    public void DispatchPendingRequests(OrdoState state, MemberEffects effects)
    {
        UpdateClusterTime(state);
        HoldOrProposeForwardedCommands(effects);
        ProposeOrForwardLocalCommands(effects);
        _readQueue.RequestBarrier(Raft, Now);
    }

    /// <summary>Ends the first half of a turn: what is to be written, sent and applied.</summary>
    /// <param name="metadata">Becomes what the record to write says besides.</param>
    public RaftEffects CollectEffects(MemberEffects effects, ref MemberMetadata metadata)
    {
        var raftEffects = Raft.EndStepAndCollectEffects(diskIdle: true);
        foreach (var (to, message) in raftEffects.MessagesToSend)
        {
            effects.MessagesToSend.Add((to, message));
        }

        if (raftEffects.BatchToPersist is { } batch)
        {
            metadata = metadata.WithClusterTimeCheckpoint(_clusterClock.UpdateCheckpoint(_stepTime));
            effects.RecordToPersist = new LogRecord(batch, _incarnation, metadata);
            _flushStartedAt = Now;
        }

        return raftEffects;
    }

    /// <summary>
    /// The first entry of a term is applied: its leader may order commands, since it knows all that were ordered
    /// before.
    /// </summary>
    public void OnNoOpApplied(Term term, OrdoState state)
    {
        if (IsLeader && term == Raft.Term)
        {
            _commandAdmission.StartAdmitting(term, state);
            _groupCommitPolicy = new GroupCommitPolicy(Now);
            UpdateClusterTime(state);
        }
    }

    /// <summary>A command is applied: who submitted it here hears of it.</summary>
    public void OnCommandApplied(in ApplyResult applied, MemberEffects effects)
    {
        if (applied.Origin.Member != _selfId.WithoutGeneration || applied.Origin.Incarnation != _incarnation)
        {
            return;
        }

        switch (applied.Outcome)
        {
            case ApplyOutcome.Applied:
                _proposalQueue.CompleteCommand(applied.Origin.CommandNumber, applied.Result, Now, effects);
                break;
            case ApplyOutcome.OriginOutOfOrder:
                _proposalQueue.MarkAllForResend();
                break;
        }
    }

    /// <summary>Everything that was delivered is applied: reads behind it run.</summary>
    public void CompleteReads(RaftEffects raftEffects, LogIndex appliedIndex, MemberEffects effects)
    {
        foreach (var (barrierId, index) in raftEffects.CompletedReadBarriers)
        {
            _readQueue.OnBarrierConfirmed(barrierId, index);
        }

        foreach (var barrierId in raftEffects.FailedReadBarriers)
        {
            _readQueue.OnBarrierFailed(barrierId);
        }

        _readQueue.ReleaseReadsUpToAppliedIndex(appliedIndex, effects);
    }

    /// <summary>Ends a turn; gives when the next one is wanted although nothing happens.</summary>
    public Instant EndStep(MemberEffects effects)
    {
        Raft.ClearEffects();
        if (IsDiskStalled)
        {
            _proposalQueue.FailAll(DiskStalledMessage, effects); // What becomes of them is seen on other members first.
        }

        _proposalQueue.HandleResendAndDeadlineTimeouts(Now, effects);
        _readQueue.HandleBarrierAndDeadlineTimeouts(Now, effects);
        return GetNextStepTime();
    }

    /// <summary>Nobody gets an answer here any more.</summary>
    public void FailPendingRequests(MemberEffects effects)
    {
        _proposalQueue.FailAll(Member.StoppingMessage, effects);
        _readQueue.FailAll(effects);
    }

    /// <summary>Once the state covers what earlier leaders ordered, the leader looks how old the cluster is.</summary>
    private void UpdateClusterTime(OrdoState state)
    {
        if (!IsLeader || !_commandAdmission.IsAdmittingInTerm(Raft.Term))
        {
            return;
        }

        var wasKnown = _clusterClock.QuorumTimeMs > 0;
        _clusterClock.UpdateQuorumTime(state.ClusterTimeMs, Raft.Voters, _stepTime);
        ShouldSendStatus |= !wasKnown && _clusterClock.QuorumTimeMs > 0; // The others take it over at once, whatever their clocks showed when they started.
    }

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

        // Otherwise the sender learns of the leader by itself, or makes no progress, and sends again.
    }

    /// <summary>Decides whether commands go to the log in this turn, and lets those of the other members go.</summary>
    private void HoldOrProposeForwardedCommands(MemberEffects effects)
    {
        _isWaitingForGroupCommit = false;
        if (!IsReadyLeader)
        {
            return;
        }

        long waiting = _proposalQueue.UnnumberedCount;
        foreach (var (_, forwarded) in _bufferedForwardedCommands)
        {
            waiting += forwarded.Commands.Count;
        }

        if (!CanAcceptCommands || _bufferedForwardedCommands.Count >= MaxBufferedForwardMessages)
        {
            _groupCommitPolicy = new GroupCommitPolicy(Now); // They are refused, or too many to wait: nobody is held, and the callers are counted anew.
        }
        else
        {
            _isWaitingForGroupCommit = _groupCommitPolicy.ShouldHoldBatch(
                Now,
                Raft.LastIndex - Raft.CommitIndex,
                waiting
            );
        }

        if (_isWaitingForGroupCommit)
        {
            return;
        }

        foreach (var (from, forwarded) in _bufferedForwardedCommands)
        {
            if (
                _commandAdmission.DeduplicateAndPropose(
                    Raft,
                    from,
                    forwarded,
                    _clusterClock.QuorumTimeMs,
                    _hasFreeDiskSpace ? null : LeaderDiskFullMessage
                ) is
                { } rejection
            )
            {
                effects.MessagesToSend.Add((from, rejection));
            }
        }

        _bufferedForwardedCommands.Clear();
    }

    /// <summary>Commands that gathered go to the log, if this member leads, or to the leader.</summary>
    private void ProposeOrForwardLocalCommands(MemberEffects effects)
    {
        var leader = Raft.Leader;
        if (leader.IsNone)
        {
            return;
        }

        if (_lastKnownLeader != (Raft.Term, leader))
        {
            _lastKnownLeader = (Raft.Term, leader);
            _proposalQueue.MarkAllForResend();
            _clusterClock.OnLeaderChanged();
            LeaderChangeCount++;
            ShouldSendStatus = true; // The new leader waits to hear how old the cluster is.
        }

        if (leader == _selfId)
        {
            ProposeLocalCommands();
            return;
        }

        _bufferedForwardedCommands.Clear();
        _proposalQueue.NumberAndEncodeCommands(_stepTime.WallClockUnixMs);
        while (_proposalQueue.TakeUnsentBatch(Now) is { } batch)
        {
            effects.MessagesToSend.Add((leader, batch));
        }
    }

    private void ProposeLocalCommands()
    {
        if (_isWaitingForGroupCommit || !CanAcceptCommands)
        {
            return;
        }

        _proposalQueue.NumberAndEncodeCommands(_stepTime.WallClockUnixMs);
        while (_proposalQueue.TakeUnsentBatch(Now) is { } batch)
        {
            if (
                _commandAdmission.DeduplicateAndPropose(
                    Raft,
                    _selfId,
                    batch,
                    _clusterClock.QuorumTimeMs,
                    rejectionReason: null
                ) is
                { } rejection
            )
            {
                _proposalQueue.HandleLeaderRejection(rejection);
                return;
            }
        }
    }

    private Instant GetNextStepTime()
    {
        var canSend = !IsLeader && !Raft.Leader.IsNone && _proposalQueue.HasUnsentCommands;
        var canSubmit = CanAcceptCommands && _proposalQueue.UnnumberedCount + _bufferedForwardedCommands.Count > 0;
        if (canSend || (canSubmit && !_isWaitingForGroupCommit) || _readQueue.CanRequestBarrier(Raft))
        {
            return Now;
        }

        var timer = Instant.Min(Raft.NextTickAt, Instant.Min(_proposalQueue.NextTimeoutAt, _readQueue.NextTimeoutAt));
        return _isWaitingForGroupCommit ? Instant.Min(timer, _groupCommitPolicy.BatchDeadline) : timer;
    }
}
