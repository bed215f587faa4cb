using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>What a member does in its term (paper figure 4, with the pre-candidate of the thesis §9.6).</summary>
public enum RaftRole
{
    /// <summary>Takes entries from the leader.</summary>
    Follower,

    /// <summary>Asks whether an election would succeed, without raising the term.</summary>
    PreCandidate,

    /// <summary>Asks for votes.</summary>
    Candidate,

    /// <summary>Orders the commands.</summary>
    Leader,
}

/// <summary>What a Raft member knows after a restart, read from its disk.</summary>
/// <param name="SnapshotIndex">The last entry that the snapshot covers; 0 without one.</param>
/// <param name="Membership">
/// Who took part at the end of the snapshot; null for those of <see cref="RaftOptions.Voters"/>.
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
    /// <summary>A member that was just formed.</summary>
    public static RaftRecoveredState Empty { get; } = new(default, default, default, default, default, default);
}

/// <summary>Raft as a pure machine. This file holds the state of figure 2 and the rules for all servers.</summary>
/// <remarks>
/// <para>It is driven by calls, never waits, and <see cref="EndStepAndCollectEffects"/> gives what it wants done after a turn. Duties of
/// the driver: (1) persist what <see cref="RaftEffects.BatchToPersist"/> holds and call <see cref="OnPersisted"/> once it is
/// flushed, one batch at a time; (2) send <see cref="RaftEffects.MessagesToSend"/> at once: the machine holds back by itself
/// what asserts something not yet flushed; (3) hand <see cref="RaftEffects.CommittedEntries"/> to the state machine in order.
/// A broken invariant throws <see cref="RaftInvariantException"/>, upon which the member stops.</para>
/// <para>"Paper" is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", extended version,
/// 2014; "thesis" is Ongaro, 2014.</para>
/// <para>Persist before send: a message is created only by <see cref="Send"/>, which holds it back until the term and
/// vote of that moment are flushed, and an acknowledgement of entries is never created before they are flushed
/// (<see cref="RaftLog.FlushedIndex"/>). The one exception is the paper's (thesis §10.2.1): a leader sends entries while its
/// own flush runs, and counts itself only up to what is flushed. Delivery never passes min(commit, flushed
/// here).</para>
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
        RebuildVotersAndProgress();
        foreach (var entry in recovery.Entries.Span)
        {
            TrackMembershipChange(entry);
        }

        CommitIndex = LogIndex.Max(recovery.SnapshotIndex, LogIndex.Min(recovery.CommitIndex, _log.LastIndex));
        _lastApplied = recovery.SnapshotIndex;
        ResetElectionTimer();
        if (_voters.Count == 1 && IsVoter)
        {
            _electionDeadline = now; // There is nobody to hear from first.
        }
    }

    /// <summary>
    /// Counts the leaders: each new one has a higher term. What a leader of an older term does is void.
    /// </summary>
    public Term Term { get; private set; }

    /// <summary>What this member does in that term.</summary>
    public RaftRole Role { get; private set; }

    /// <summary>
    /// The member that orders at the moment, as far as known here; <see cref="MemberId.None"/> otherwise.
    /// </summary>
    public MemberId Leader { get; private set; }

    /// <summary>Everything up to here is ordered for ever, as far as known here.</summary>
    public LogIndex CommitIndex { get; private set; }

    /// <summary>The last entry held here, flushed or not.</summary>
    public LogIndex LastIndex => _log.LastIndex;

    /// <summary>The last entry that is flushed here.</summary>
    public LogIndex FlushedIndex => _log.FlushedIndex;

    /// <summary>The last entry that the log no longer holds in memory.</summary>
    public LogIndex LastCompactedIndex => _log.LastCompactedIndex;

    /// <summary>
    /// The term of an entry, or null when it is cut off or not there. For checkers and for naming snapshots.
    /// </summary>
    public Term? TermAt(LogIndex index) => _log.TermAt(index);

    /// <summary>The entry at an index behind <see cref="LastCompactedIndex"/>. For checkers.</summary>
    public RaftEntry EntryAt(LogIndex index) => _log[index];

    /// <summary>When <see cref="Tick"/> wants to be called next.</summary>
    public Instant NextTickAt =>
        _lastApplied < MaxAppliableIndex ? _now
        : Role == RaftRole.Leader ? NextHeartbeatOrQuorumCheckAt
        : _electionDeadline;

    /// <summary>Whether the batch under way takes longer to be flushed than an election does.</summary>
    private bool IsDiskStalled => _isPersistInFlight && _now - _persistStartedAt >= _options.ElectionTimeoutMin;

    private LogIndex MaxAppliableIndex => LogIndex.Min(CommitIndex, _log.FlushedIndex);

    /// <summary>Lets time pass: timers that are due fire.</summary>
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

    /// <summary>Takes a message of another member.</summary>
    public void Receive(MemberId from, ConsensusMessage message, Instant now)
    {
        _now = now;
        if (message is not RaftMessage raftMessage || from == _options.Self)
        {
            return;
        }

        // Asking for a pre-vote changes nobody's term, and its yes carries a term that does not exist yet.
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
                return; // Thesis §4.2.3: whoever hears a leader is not disturbed by a campaign.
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

    /// <summary>A connection to or from a peer is open again.</summary>
    public void OnPeerConnected(MemberId peer)
    {
        if (Role == RaftRole.Leader && FindFollowerProgress(peer) is { } progress && peer != _options.Self)
        {
            ResendUnacknowledgedData(progress);
        }
    }

    /// <summary>A peer's connection is closed: its process most likely ended.</summary>
    public void OnPeerDisconnected(MemberId peer, Instant now)
    {
        _now = now;
        if (Role == RaftRole.Leader || peer != Leader || _options.LeaderDisconnectElectionStagger <= TimeSpan.Zero)
        {
            return;
        }

        // The members behind the lost leader go in turn: two that campaign at once would split the vote, and that costs
        // a whole time-out. The first one waits a little too, until the others have seen it: who still hears the leader
        // gives no pre-vote.
        ForgetLeaderAndFailForwardedReads();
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

    /// <summary>The batch with this mark is flushed.</summary>
    public void OnPersisted(long persistId)
    {
        if (!_isPersistInFlight || persistId != _lastPersistId)
        {
            throw new RaftInvariantException(
                $"Batch {persistId} is reported as flushed, but {_lastPersistId} is under way."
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

    /// <summary>The disk has no room for more, or has room again.</summary>
    /// <remarks>
    /// Without room nothing is taken in that would have to be written, and coordination is handed over where possible.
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
    /// Ends the turn and gives what has to be done. With <paramref name="diskIdle"/> a batch to write may be among it.
    /// </summary>
    /// <remarks>
    /// The driver calls <see cref="ClearEffects"/> when it has carried out the effects, before it calls anything else.
    /// </remarks>
    public RaftEffects EndStepAndCollectEffects(bool diskIdle)
    {
        if (Role == RaftRole.Leader)
        {
            AdvanceCommitIndexByQuorum();
        }

        if (Role == RaftRole.Leader)
        {
            AdvanceReadIndexRounds();
            ReplicateToFollowers();
        }
        else
        {
            AcknowledgeFlushedEntries();
        }

        EmitCommittedEntries();
        if (diskIdle && !_isPersistInFlight)
        {
            EmitPersistBatchIfNeeded();
        }

        return _effects;
    }

    /// <summary>Empties the effects that <see cref="EndStepAndCollectEffects"/> gave.</summary>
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
            case SnapshotChunk chunk:
                HandleSnapshotChunk(from, chunk);
                break;
            case SnapshotProgress progress:
                HandleSnapshotProgress(from, progress);
                break;
            case TimeoutNow:
                HandleTimeoutNow(from);
                break;
            case PreVoteReply:
                break; // A no of the own term: the campaign ends by its timer.
            default:
                throw new RaftInvariantException($"No rule for {message.GetType().Name}.");
        }
    }

    /// <summary>
    /// Somebody is behind: tell the new term, so that a leader or candidate of an old one steps down (paper §5.1).
    /// </summary>
    private void ReplyToStaleMessage(MemberId from, RaftMessage message)
    {
        switch (message)
        {
            case VoteRequest:
                Send(from, new VoteReply(Term, Granted: false));
                break;
            case AppendRequest request:
                Send(from, new AppendRejected(Term, request.PrevLogIndex, default, default));
                break;
            case Heartbeat:
                // Its round is one of its own term: in the newer one, whose leader may be the same member, it confirms
                // no read.
                Send(from, new HeartbeatReply(Term, Round: 0, default, default));
                break;
            case SnapshotChunk chunk:
                Send(from, new SnapshotProgress(Term, chunk.LastIncludedIndex, chunk.Offset));
                break;
        }
    }

    /// <summary>The only way out for a message: it leaves when the term and vote of this moment are flushed.</summary>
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

    /// <summary>Makes the next batch to persist carry the commit index, even if nothing else has changed.</summary>
    public void RequestCommitIndexPersist() => _shouldPersistCommitIndex = true;

    private void SetHardState(Term term, MemberId vote)
    {
        if (term == Term && vote == _votedFor)
        {
            return;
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
            ?? throw new RaftInvariantException($"No entry {previous} to write behind.");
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
                $"Index {index} is committed and was acknowledged here, but the log ends at {_log.LastIndex}: this disk has lost it. "
                    + "Keep this member stopped and its directory aside; the others go on without it (docs/reference/guarantees.md)."
            );
        }

        CommitIndex = LogIndex.Max(CommitIndex, index);
    }

    /// <summary>
    /// After a restart a whole log may be due: it is delivered in parts, so that heartbeats and votes do not wait.
    /// </summary>
    private void EmitCommittedEntries()
    {
        var upTo = LogIndex.Min(MaxAppliableIndex, _lastApplied + _options.MaxAppliedEntriesPerStep);
        while (_lastApplied < upTo)
        {
            _lastApplied += 1;
            _effects.CommittedEntries.Add(_log[_lastApplied]);
        }

        if (_incomingSnapshotIndex <= _lastApplied)
        {
            AbortIncomingSnapshot(); // The log has brought what it would.
        }
    }
}
