using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>The role of a member (paper figure 4, plus the pre-candidate of thesis §9.6).</summary>
public enum RaftRole
{
    /// <summary>Replicates the leader's log.</summary>
    Follower,

    /// <summary>Asks whether an election would succeed, without raising the term.</summary>
    PreCandidate,

    /// <summary>Asks for votes.</summary>
    Candidate,

    /// <summary>Accepts proposals and appends them to the log.</summary>
    Leader,
}

/// <summary>Whether a member applies committed entries. It stores the log and votes in every mode.</summary>
public enum ApplyMode
{
    Running,

    /// <summary>The member will continue with its next entry later.</summary>
    Paused,

    /// <summary>The member's state is unusable. It needs a snapshot at or after its last applied entry.</summary>
    AwaitingRepair,
}

/// <summary>The Raft state that a member reads from disk at startup.</summary>
/// <param name="SnapshotIndex">The last entry that the snapshot covers, or 0 if there is no snapshot.</param>
/// <param name="Membership">
/// The membership in the snapshot, or null to use <see cref="RaftOptions.Voters"/>.
/// </param>
public sealed record RaftRecoveredState(
    Term Term,
    MemberId VotedFor,
    LogIndex SnapshotIndex,
    Term SnapshotTerm,
    ReadOnlyMemory<RaftEntry> Entries,
    LogIndex CommitIndex,
    Membership? Membership = null
)
{
    /// <summary>The state of a new member.</summary>
    public static RaftRecoveredState Empty { get; } = new(default, default, default, default, default, default);
}

/// <summary>Implements Raft as a state machine without I/O, clocks or threads.</summary>
/// <remarks>
/// <para>
/// In each step, the caller passes in messages, proposals and the time, and then calls
/// <see cref="EndStep"/>. The caller must handle the effects as follows.
/// </para>
/// <list type="number">
/// <item>Write and flush <see cref="RaftEffects.BatchToPersist"/>, and only then call <see cref="OnPersisted"/>. At
/// most one batch is in progress.</item>
/// <item>Send <see cref="RaftEffects.MessagesToSend"/> without waiting for that flush.</item>
/// <item>Apply <see cref="RaftEffects.CommittedEntries"/> in order.</item>
/// </list>
/// <para>
/// A vote or acknowledgment must be durable before it is sent, or a restarted member could contradict it. This class
/// enforces that rule. <see cref="Send"/> delays messages until the current term and vote are flushed, and entries are
/// acknowledged only up to <see cref="RaftLog.FlushedIndex"/>. A leader does send entries during its own flush, but
/// counts itself toward the quorum only afterward (thesis §10.2.1). An entry is applied only when it is both committed
/// and flushed locally.
/// </para>
/// <para>If a method throws <see cref="RaftInvariantException"/>, the member must stop.</para>
/// <para>
/// In comments, "paper" is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (extended
/// version, 2014). "Thesis" is Ongaro, "Consensus: Bridging Theory and Practice" (2014).
/// </para>
/// </remarks>
public sealed partial class RaftMachine
{
    private readonly RaftOptions _options;
    private readonly SeededRandom _random;
    private readonly RaftEffects _effects = new();
    private readonly List<(MemberId To, ConsensusMessage Message)> _messagesAwaitingFlush = [];
    private readonly RaftLog _log;

    private Instant _now;
    private MemberId _votedFor;
    private LogIndex _lastApplied;
    private long _unappliedBytes; // The size of the committed entries after _lastApplied.
    private long _hardStateVersion;
    private long _flushedHardStateVersion;
    private long _flushingHardStateVersion;
    private long _lastPersistId;
    private bool _isPersistInFlight;
    private bool _shouldPersistCommitIndex;
    private Instant _persistStartedAt;
    private bool _hasFreeSpace = true;

    public RaftMachine(RaftOptions options, RaftRecoveredState recovery, ulong seed, Instant now)
    {
        _options = options;
        _random = new SeededRandom(seed);
        _now = now;
        Term = recovery.Term;
        _votedFor = recovery.VotedFor;
        _log = new RaftLog(recovery.SnapshotIndex, recovery.SnapshotTerm, recovery.Entries.Span);
        _membershipHistory.Add((recovery.SnapshotIndex, recovery.Membership ?? new Membership(options.Voters)));
        ActivateMembership();
        foreach (var entry in recovery.Entries.Span)
        {
            TrackMembershipChange(entry);
        }

        CommitIndex = LogIndex.Max(recovery.SnapshotIndex, LogIndex.Min(recovery.CommitIndex, _log.LastIndex));
        _lastApplied = recovery.SnapshotIndex;
        _unappliedBytes = _log.MeasureEntries(_lastApplied + 1, CommitIndex);
        _logStartIndex = recovery.SnapshotIndex;
        ResetElectionTimer();
        if (_voters.Count == 1 && IsVoter)
        {
            _electionDeadline = now; // This member is the only voter, so it can elect itself at once.
        }
    }

    /// <summary>The latest term that this member has seen (currentTerm in paper figure 2).</summary>
    public Term Term { get; private set; }

    public RaftRole Role { get; private set; }

    public ApplyMode ApplyMode { get; set; }

    /// <summary>The current leader, or <see cref="MemberId.None"/> if it is unknown.</summary>
    public MemberId Leader { get; private set; }

    /// <summary>The highest index that this member knows to be committed.</summary>
    public LogIndex CommitIndex { get; private set; }

    /// <summary>The last index in the local log, whether or not it is flushed.</summary>
    public LogIndex LastIndex => _log.LastIndex;

    /// <summary>The last index that is durable on this member.</summary>
    public LogIndex FlushedIndex => _log.FlushedIndex;

    /// <summary>The index of the last entry that compaction has removed from memory.</summary>
    public LogIndex LastCompactedIndex => _log.LastCompactedIndex;

    /// <summary>Returns the term of an entry, or null if the index is compacted or past the end.</summary>
    public Term? TermAt(LogIndex index) => _log.TermAt(index);

    /// <summary>Returns an entry after <see cref="LastCompactedIndex"/>, for invariant checks.</summary>
    public RaftEntry EntryAt(LogIndex index) => _log[index];

    /// <summary>The time at which the caller must next call <see cref="Tick"/>.</summary>
    public Instant NextTickAt =>
        _lastApplied < MaxAppliableIndex ? _now
        : Role == RaftRole.Leader ? NextHeartbeatOrQuorumCheckAt
        : _electionDeadline;

    /// <summary>Whether the current flush has been running for twice the maximum election timeout.</summary>
    public bool IsDiskStalled => CurrentFlushDuration >= 2 * _options.ElectionTimeoutMax;

    private TimeSpan CurrentFlushDuration => _isPersistInFlight ? _now - _persistStartedAt : TimeSpan.Zero;

    private LogIndex MaxAppliableIndex =>
        ApplyMode == ApplyMode.Running ? LogIndex.Min(CommitIndex, _log.FlushedIndex) : _lastApplied;

    private bool IsBacklogFull => _unappliedBytes > _options.MaxUnappliedBytes;

    /// <summary>Advances the time and fires the timers that are due.</summary>
    public void Tick(Instant now)
    {
        _now = now;
        if (Role == RaftRole.Leader)
        {
            TickLeader();
        }
        else if (now >= _electionDeadline)
        {
            Campaign();
        }
    }

    /// <summary>Handles a message from another member.</summary>
    public void Receive(MemberId from, ConsensusMessage message, Instant now)
    {
        _now = now;
        if (message is not RaftMessage raftMessage || from == _options.Self)
        {
            return;
        }

        // Pre-vote requests and grants carry a future term, so they must not update this member's term.
        switch (raftMessage)
        {
            case PreVoteRequest request:
                HandlePreVoteRequest(from, request);
                return;
            case PreVoteReply { Granted: true } reply:
                HandlePreVoteReply(from, reply);
                return;
            case VoteRequest request
                when request.Term > Term && !request.IsLeadershipTransfer && HasRecentLeaderContact:
                return; // Ignore candidates while a leader is active (thesis §4.2.3).
        }

        if (raftMessage.Term > Term)
        {
            BecomeFollower(raftMessage.Term, MemberId.None);
        }

        if (raftMessage.Term < Term)
        {
            ReplyToStaleMessage(from, raftMessage);
            return;
        }

        DispatchMessage(from, raftMessage);
    }

    /// <summary>Resends unacknowledged data after a connection to or from a peer has opened.</summary>
    public void OnPeerConnected(MemberId peer)
    {
        if (Role == RaftRole.Leader && FindFollowerProgress(peer) is { } progress && peer != _options.Self)
        {
            ResendUnacknowledgedData(progress);
        }
    }

    /// <summary>
    /// Schedules an early election if the disconnected peer was the leader. A closed connection usually means that the
    /// peer's process has exited.
    /// </summary>
    public void OnPeerDisconnected(MemberId peer, Instant now)
    {
        _now = now;
        if (Role == RaftRole.Leader || peer != Leader || _options.LeaderDisconnectElectionStagger <= TimeSpan.Zero)
        {
            return;
        }

        // The connection to the leader is lost, so start an election early. Each voter uses a different delay, because
        // a split vote would cost a full election timeout. Even the first voter waits briefly, because the others
        // reject pre-votes until they also notice the lost connection.
        ForgetLeader();
        (_disconnectedLeaderId, _staggeredElectionPeriodEnd) = (peer, now + _options.ElectionTimeoutMin);
        _electionDeadline = Instant.Min(
            _electionDeadline,
            now
                + (
                    ((8 * GetStaggeredCampaignPosition(_options.Self)) + 1)
                    * _options.LeaderDisconnectElectionStagger
                    / 8
                )
        );
    }

    /// <summary>Records that a batch is flushed, and releases the messages that waited for it.</summary>
    public void OnPersisted(long persistId)
    {
        if (!_isPersistInFlight || persistId != _lastPersistId)
        {
            throw new RaftInvariantException(
                $"Log batch {persistId} was reported as flushed to disk, but that batch is not being written. The "
                    + $"most recently started batch is {_lastPersistId}."
            );
        }

        _isPersistInFlight = false;
        _log.MarkTakenEntriesFlushed();
        _flushedHardStateVersion = _flushingHardStateVersion;
        if (_flushedHardStateVersion == _hardStateVersion)
        {
            _effects.MessagesToSend.AddRange(_messagesAwaitingFlush);
            _messagesAwaitingFlush.Clear();
            CountOwnVote();
        }
    }

    /// <summary>Records whether the disk has free space.</summary>
    /// <remarks>
    /// On a full disk, a follower ignores new entries, and a leader tries to transfer leadership.
    /// </remarks>
    public void OnFreeSpaceChanged(bool hasFreeSpace, Instant now)
    {
        _hasFreeSpace = hasFreeSpace;
        if (!hasFreeSpace)
        {
            TryTransferLeadership(MemberId.None, now);
        }
    }

    /// <summary>
    /// Ends the step and returns its effects. They include a batch to persist only if <paramref name="diskIdle"/> is
    /// true.
    /// </summary>
    /// <remarks>
    /// The caller must handle the effects and call <see cref="ClearEffects"/> before calling any other method.
    /// </remarks>
    public RaftEffects EndStep(bool diskIdle)
    {
        if (Role == RaftRole.Leader)
        {
            AdvanceCommitIndexByQuorum();
        }

        EvictAppliedEntries();
        EmitCommittedEntries();
        if (Role == RaftRole.Leader)
        {
            AdvanceReadIndexRounds();
            ReplicateToFollowers();
        }
        else
        {
            AcknowledgeFlushedEntries();
        }

        if (diskIdle && !_isPersistInFlight)
        {
            EmitPersistBatchIfNeeded();
        }

        return _effects;
    }

    /// <summary>
    /// Takes back the last <paramref name="count"/> of this step's <see cref="RaftEffects.CommittedEntries"/>, which
    /// the caller has not applied. The next step emits them again. Call this before <see cref="ClearEffects"/>.
    /// </summary>
    public void DeferCommittedEntries(int count)
    {
        _effects.CommittedEntries.RemoveRange(_effects.CommittedEntries.Count - count, count);
        _lastApplied -= count;
        _unappliedBytes += _log.MeasureEntries(_lastApplied + 1, _lastApplied + count);
    }

    /// <summary>Clears the effects returned by <see cref="EndStep"/>.</summary>
    public void ClearEffects() => _effects.Clear();

    private void DispatchMessage(MemberId from, RaftMessage message)
    {
        switch (message)
        {
            case VoteRequest request:
                HandleVoteRequest(from, request);
                break;
            case VoteReply reply:
                HandleVoteReply(from, reply);
                break;
            case AppendRequest { Entries.Length: > 0 } when !_hasFreeSpace:
                OnLeaderContact(from);
                break;
            case AppendRequest request:
                HandleAppendEntries(from, request);
                break;
            case AppendAccepted reply:
                HandleAppendAccepted(from, reply);
                break;
            case AppendRejected reply:
                HandleAppendRejected(from, reply);
                break;
            case Heartbeat heartbeat:
                HandleHeartbeat(from, heartbeat);
                break;
            case HeartbeatReply reply:
                HandleHeartbeatReply(from, reply);
                break;
            case CommitNotice notice:
                HandleCommitNotice(from, notice);
                break;
            case ReadIndexRequest request:
                HandleReadIndexRequest(from, request);
                break;
            case ReadIndexReply reply:
                HandleReadIndexReply(reply);
                break;
            case LogCompacted log:
                HandleLogCompacted(from, log);
                break;
            case TimeoutNow:
                HandleTimeoutNow(from);
                break;
            case PreVoteReply:
                break; // A rejected pre-vote needs no action. The campaign times out.
            default:
                throw new RaftInvariantException($"Unexpected Raft message type {message.GetType().Name}.");
        }
    }

    /// <summary>
    /// Replies with the current term, so that a leader or candidate of an earlier term steps down (paper §5.1).
    /// </summary>
    private void ReplyToStaleMessage(MemberId from, RaftMessage message)
    {
        switch (message)
        {
            case VoteRequest:
                Send(from, new VoteReply(Term, Granted: false));
                break;
            case AppendRequest or Heartbeat or LogCompacted:
                // This reply carries nothing but the term. The sender may lead the new term too, and would then apply
                // an old index or round number to its current log or reads.
                SendEmptyHeartbeatReply(from);
                break;
        }
    }

    /// <summary>Sends a reply that counts in the leader's quorum check, but confirms no read and no entry.</summary>
    private void SendEmptyHeartbeatReply(MemberId to) => Send(to, new HeartbeatReply(Term, Round: 0, default, default));

    /// <summary>
    /// Queues a message to be sent once the current term and vote are flushed. All messages must use this method.
    /// </summary>
    private void Send(MemberId to, ConsensusMessage message)
    {
        if (_flushedHardStateVersion == _hardStateVersion)
        {
            _effects.MessagesToSend.Add((to, message));
        }
        else
        {
            _messagesAwaitingFlush.Add((to, message));
        }
    }

    private void SendToVoters(ConsensusMessage message)
    {
        foreach (var voter in _voterProgress)
        {
            if (voter.Member != _options.Self)
            {
                Send(voter.Member, message);
            }
        }
    }

    /// <summary>Requests a write that stores the commit index, even if nothing else has changed.</summary>
    public void RequestCommitIndexPersist() => _shouldPersistCommitIndex = true;

    private void SetHardState(Term term, MemberId vote)
    {
        if (term == Term && vote == _votedFor)
        {
            return;
        }

        if (term < Term || (term == Term && !_votedFor.IsNone))
        {
            throw new RaftInvariantException(
                $"The vote for {_votedFor} in term {Term} cannot be replaced by a vote for {vote} in term {term}."
            );
        }

        Term = term;
        _votedFor = vote;
        _hardStateVersion++;
    }

    private void EmitPersistBatchIfNeeded()
    {
        if (_hardStateVersion == _flushedHardStateVersion && !_log.HasUnwrittenEntries && !_shouldPersistCommitIndex)
        {
            return;
        }

        _shouldPersistCommitIndex = false;
        var previous = _log.LastIndexTakenForWrite;
        var previousTerm = _log.TermAt(previous)
            ?? throw new RaftInvariantException(
                $"Cannot persist entries after index {previous}, which is not in the log."
            );
        var entries = _log.TakeUnwrittenEntries(_options.MaxPersistBatchBytes);
        _flushingHardStateVersion = _hardStateVersion;
        _isPersistInFlight = true;
        _persistStartedAt = _now;
        _effects.BatchToPersist = new PersistBatch(
            ++_lastPersistId,
            Term,
            _votedFor,
            previous,
            previousTerm,
            entries,
            CommitIndex
        );
    }

    private void AdvanceCommit(LogIndex index)
    {
        if (index > _log.LastIndex)
        {
            throw new RaftInvariantException(
                $"This member earlier acknowledged storing the log up to committed index {index}, but its log "
                    + $"now ends at {_log.LastIndex}. The disk has lost data. Move the data directory aside, and run "
                    + "'ordo cluster replace'."
            );
        }

        _unappliedBytes += _log.MeasureEntries(CommitIndex + 1, index);
        CommitIndex = LogIndex.Max(CommitIndex, index);
    }

    /// <summary>
    /// Emits a limited number of committed entries, so that replaying a long log does not delay heartbeats and votes.
    /// </summary>
    private void EmitCommittedEntries()
    {
        var upTo = LogIndex.Min(MaxAppliableIndex, _lastApplied + _options.MaxAppliedEntriesPerStep);
        long bytes = 0;
        while (_lastApplied < upTo && bytes < _options.MaxAppliedBytesPerStep)
        {
            _lastApplied += 1;
            _effects.CommittedEntries.Add(_log[_lastApplied]);
            bytes += _log[_lastApplied].Command.Length;
            _unappliedBytes -= _log[_lastApplied].EstimatedBytes;
        }
    }
}
