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
/// <param name="Members">
/// Who took part at the end of the snapshot; null for those of <see cref="RaftOptions.Voters"/>.
/// </param>
public sealed record RaftRecovery(
    Term Term,
    MemberId Vote,
    LogIndex SnapshotIndex,
    Term SnapshotTerm,
    ReadOnlyMemory<Entry> Entries,
    LogIndex Commit,
    Membership? Members = null
)
{
    /// <summary>A member that was just formed.</summary>
    public static RaftRecovery Empty { get; } = new(default, default, default, default, default, default);
}

/// <summary>Raft as a pure machine. This file holds the state of figure 2 and the rules for all servers.</summary>
/// <remarks>
/// <para>It is driven by calls, never waits, and <see cref="Collect"/> gives what it wants done after a turn. Duties of
/// the driver: (1) persist what <see cref="OrderEffects.Persist"/> holds and call <see cref="Persisted"/> once it is
/// flushed, one batch at a time; (2) send <see cref="OrderEffects.Messages"/> at once: the machine holds back by itself
/// what asserts something not yet flushed; (3) hand <see cref="OrderEffects.Delivered"/> to the state machine in order.
/// A broken invariant throws <see cref="OrderInvariantException"/>, upon which the member stops.</para>
/// <para>"Paper" is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", extended version,
/// 2014; "thesis" is Ongaro, 2014.</para>
/// <para>Persist before send: a message is created only by <see cref="Send"/>, which holds it back until the term and
/// vote of that moment are flushed, and an acknowledgement of entries is never created before they are flushed
/// (<see cref="RaftLog.Flushed"/>). The one exception is the paper's (thesis §10.2.1): a leader sends entries while its
/// own flush runs, and counts itself only up to what is flushed. Delivery never passes min(commit, flushed
/// here).</para>
/// </remarks>
public sealed partial class RaftMachine
{
    private readonly RaftOptions _options;
    private readonly SeededRandom _random;
    private readonly OrderEffects _effects = new();
    private readonly List<(MemberId To, OrderMessage Message)> _held = [];
    private readonly RaftLog _log;

    private Instant _now;
    private MemberId _vote;
    private LogIndex _delivered;
    private long _hardVersion;
    private long _hardFlushed;
    private long _hardFlushing;
    private long _mark;
    private bool _persistUnderWay;
    private bool _isCommitIndexDue;
    private Instant _persistSince;
    private bool _hasRoom = true;

    public RaftMachine(RaftOptions options, RaftRecovery recovery, ulong seed, Instant now)
    {
        _options = options;
        _random = new SeededRandom(seed);
        _now = now;
        Term = recovery.Term;
        _vote = recovery.Vote;
        _log = new RaftLog(recovery.SnapshotIndex, recovery.SnapshotTerm, recovery.Entries.Span);
        _memberships.Add((recovery.SnapshotIndex, recovery.Members ?? new Membership(options.Voters)));
        UseMembers();
        foreach (var entry in recovery.Entries.Span)
        {
            Follow(entry);
        }

        CommitIndex = LogIndex.Max(recovery.SnapshotIndex, LogIndex.Min(recovery.Commit, _log.Last));
        _delivered = recovery.SnapshotIndex;
        ResetElectionTimer();
        if (_voters.Count == 1 && HasVote)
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
    public LogIndex LastIndex => _log.Last;

    /// <summary>The last entry that is flushed here.</summary>
    public LogIndex FlushedIndex => _log.Flushed;

    /// <summary>The last entry that the log no longer holds in memory.</summary>
    public LogIndex BaseIndex => _log.Base;

    /// <summary>
    /// The term of an entry, or null when it is cut off or not there. For checkers and for naming snapshots.
    /// </summary>
    public Term? TermAt(LogIndex index) => _log.TermAt(index);

    /// <summary>The entry at an index behind <see cref="BaseIndex"/>. For checkers.</summary>
    public Entry EntryAt(LogIndex index) => _log[index];

    /// <summary>When <see cref="Tick"/> wants to be called next.</summary>
    public Instant NextTimer =>
        _delivered < Deliverable ? _now
        : Role == RaftRole.Leader ? LeaderTimer
        : _electionDeadline;

    /// <summary>Whether the batch under way takes longer to be flushed than an election does.</summary>
    private bool DiskHangs => _persistUnderWay && _now - _persistSince >= _options.ElectionTimeoutMin;

    private LogIndex Deliverable => LogIndex.Min(CommitIndex, _log.Flushed);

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
    public void Receive(MemberId from, OrderMessage message, Instant now)
    {
        _now = now;
        if (message is not RaftMessage raft || from == _options.Self)
        {
            return;
        }

        // Asking for a pre-vote changes nobody's term, and its yes carries a term that does not exist yet.
        switch (raft)
        {
            case PreVoteRequest request:
                AnswerPreVote(from, request);
                return;
            case PreVoteReply { Granted: true } reply:
                CountPreVote(from, reply);
                return;
            case VoteRequest request when request.Term > Term && !request.Transfer && HearsLeader:
                return; // Thesis §4.2.3: whoever hears a leader is not disturbed by a campaign.
        }

        if (raft.Term > Term)
        {
            BecomeFollower(raft.Term, MemberId.None);
        }

        if (raft.Term < Term)
        {
            AnswerStale(from, raft);
            return;
        }

        Dispatch(from, raft);
    }

    /// <summary>A connection to or from a peer is open again.</summary>
    public void LinkUp(MemberId peer)
    {
        if (Role == RaftRole.Leader && ProgressOf(peer) is { } progress && peer != _options.Self)
        {
            RestartSending(progress);
        }
    }

    /// <summary>A peer's connection is closed: its process most likely ended.</summary>
    public void LinkDown(MemberId peer, Instant now)
    {
        _now = now;
        if (Role == RaftRole.Leader || peer != Leader || _options.ClosedLinkStagger <= TimeSpan.Zero)
        {
            return;
        }

        // The members behind the lost leader go in turn: two that campaign at once would split the vote, and that costs
        // a whole time-out. The first one waits a little too, until the others have seen it: who still hears the leader
        // gives no pre-vote.
        ForgetLeader();
        (_lost, _turnsUntil) = (peer, now + _options.ElectionTimeoutMin);
        _electionDeadline = Instant.Min(
            _electionDeadline,
            now + (((8 * TurnOf(_options.Self)) + 1) * _options.ClosedLinkStagger / 8)
        );
    }

    /// <summary>The batch with this mark is flushed.</summary>
    public void Persisted(long mark)
    {
        if (!_persistUnderWay || mark != _mark)
        {
            throw new OrderInvariantException($"Batch {mark} is reported as flushed, but {_mark} is under way.");
        }

        _persistUnderWay = false;
        _log.Written();
        _hardFlushed = _hardFlushing;
        if (_hardFlushed == _hardVersion)
        {
            _effects.Messages.AddRange(_held);
            _held.Clear();
            CountOwnVote();
        }
    }

    /// <summary>The disk has no room for more, or has room again.</summary>
    /// <remarks>
    /// Without room nothing is taken in that would have to be written, and coordination is handed over where possible.
    /// </remarks>
    public void RoomChanged(bool hasRoom, Instant now)
    {
        _hasRoom = hasRoom;
        if (!hasRoom)
        {
            Transfer(MemberId.None, now);
        }
    }

    /// <summary>
    /// Ends the turn and gives what has to be done. With <paramref name="diskIdle"/> a batch to write may be among it.
    /// </summary>
    /// <remarks>
    /// The driver calls <see cref="Release"/> when it has carried out the effects, before it calls anything else.
    /// </remarks>
    public OrderEffects Collect(bool diskIdle)
    {
        if (Role == RaftRole.Leader)
        {
            AdvanceLeaderCommit();
        }

        if (Role == RaftRole.Leader)
        {
            ConfirmReads();
            SendToFollowers();
        }
        else
        {
            AcknowledgeEntries();
        }

        Deliver();
        if (diskIdle && !_persistUnderWay)
        {
            TakePersist();
        }

        return _effects;
    }

    /// <summary>Empties the effects that <see cref="Collect"/> gave.</summary>
    public void Release() => _effects.Clear();

    private void Dispatch(MemberId from, RaftMessage message)
    {
        switch (message)
        {
            case VoteRequest request:
                AnswerVote(from, request);
                break;
            case VoteReply reply:
                CountVote(from, reply);
                break;
            case AppendRequest { Entries.Length: > 0 } when !_hasRoom:
                FollowLeader(from);
                break;
            case AppendRequest request:
                TakeEntries(from, request);
                break;
            case AppendAccepted reply:
                EntriesAccepted(from, reply);
                break;
            case AppendRejected reply:
                EntriesRejected(from, reply);
                break;
            case Heartbeat beat:
                TakeHeartbeat(from, beat);
                break;
            case HeartbeatReply reply:
                HeartbeatAnswered(from, reply);
                break;
            case CommitNotice notice:
                TakeCommit(from, notice);
                break;
            case ReadIndexRequest request:
                TakeReadRequest(from, request);
                break;
            case ReadIndexReply reply:
                TakeReadReply(reply);
                break;
            case SnapshotChunk chunk:
                TakeChunk(from, chunk);
                break;
            case SnapshotProgress progress:
                ChunkAnswered(from, progress);
                break;
            case TimeoutNow:
                TakeOver(from);
                break;
            case PreVoteReply:
                break; // A no of the own term: the campaign ends by its timer.
            default:
                throw new OrderInvariantException($"No rule for {message.GetType().Name}.");
        }
    }

    /// <summary>
    /// Somebody is behind: tell the new term, so that a leader or candidate of an old one steps down (paper §5.1).
    /// </summary>
    private void AnswerStale(MemberId from, RaftMessage message)
    {
        switch (message)
        {
            case VoteRequest:
                Send(from, new VoteReply(Term, Granted: false));
                break;
            case AppendRequest request:
                Send(from, new AppendRejected(Term, request.Previous, default, default));
                break;
            case Heartbeat:
                // Its round is one of its own term: in the newer one, whose leader may be the same member, it confirms
                // no read.
                Send(from, new HeartbeatReply(Term, Round: 0, default, default));
                break;
            case SnapshotChunk chunk:
                Send(from, new SnapshotProgress(Term, chunk.Index, chunk.Offset));
                break;
        }
    }

    /// <summary>The only way out for a message: it leaves when the term and vote of this moment are flushed.</summary>
    private void Send(MemberId to, OrderMessage message)
    {
        if (_hardFlushed == _hardVersion)
        {
            _effects.Messages.Add((to, message));
        }
        else
        {
            _held.Add((to, message));
        }
    }

    private void SendToVoters(OrderMessage message)
    {
        foreach (var voter in _voting)
        {
            if (voter.Member != _options.Self)
            {
                Send(voter.Member, message);
            }
        }
    }

    /// <summary>Makes the next batch to persist carry the commit index, even if nothing else has changed.</summary>
    public void PersistCommitIndex() => _isCommitIndexDue = true;

    private void SetHardState(Term term, MemberId vote)
    {
        if (term == Term && vote == _vote)
        {
            return;
        }

        Term = term;
        _vote = vote;
        _hardVersion++;
    }

    private void TakePersist()
    {
        if (_hardVersion == _hardFlushed && !_log.HasUnwritten && !_isCommitIndexDue)
        {
            return;
        }

        _isCommitIndexDue = false;
        var previous = _log.WrittenUpTo;
        var previousTerm = _log.TermAt(previous)
            ?? throw new OrderInvariantException($"No entry {previous} to write behind.");
        var entries = _log.TakeUnwritten(_options.MaxPersistBytes);
        _hardFlushing = _hardVersion;
        _persistUnderWay = true;
        _persistSince = _now;
        _effects.Persist = new PersistBatch(++_mark, Term, _vote, previous, previousTerm, entries, CommitIndex);
    }

    private void AdvanceCommit(LogIndex index)
    {
        if (index > _log.Last)
        {
            throw new OrderInvariantException(
                $"Index {index} is committed and was acknowledged here, but the log ends at {_log.Last}: this disk has lost it. "
                    + "Keep this member stopped and its directory aside; the others go on without it (docs/GUARANTEES.md)."
            );
        }

        CommitIndex = LogIndex.Max(CommitIndex, index);
    }

    /// <summary>
    /// After a restart a whole log may be due: it is delivered in parts, so that heartbeats and votes do not wait.
    /// </summary>
    private void Deliver()
    {
        var upTo = LogIndex.Min(Deliverable, _delivered + _options.MaxDeliveredEntries);
        while (_delivered < upTo)
        {
            _delivered += 1;
            _effects.Delivered.Add(_log[_delivered]);
        }

        if (_incomingIndex <= _delivered)
        {
            ForgetIncoming(); // The log has brought what it would.
        }
    }
}
