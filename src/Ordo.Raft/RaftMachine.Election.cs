using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

// Elections and leadership: paper §5.2 and §5.4.1; pre-vote: thesis §9.6; check-quorum: thesis §6.2; a member that
// hears a leader does not vote: thesis §4.2.3.
public sealed partial class RaftMachine
{
    private readonly HashSet<MemberId> _supporters = [];
    private Instant _electionDeadline;
    private Instant _leaderHeard = Instant.Never;
    private bool _transferCampaign;

    // The connection of the leader _lost closed: until then the others campaign in turn.
    private MemberId _lost;
    private Instant _turnsUntil = Instant.Never;

    /// <summary>
    /// A leader was heard within the shortest election time-out, so that nobody else may be elected meanwhile.
    /// </summary>
    private bool HearsLeader =>
        (_options.PreVote || _options.CheckQuorum)
        && (Role == RaftRole.Leader || (!Leader.IsNone && _now - _leaderHeard < _options.ElectionTimeoutMin));

    private void ResetElectionTimer() =>
        _electionDeadline = _now + _random.Between(_options.ElectionTimeoutMin, _options.ElectionTimeoutMax);

    /// <summary>Whose turn it is after the lost leader: 0 for the next member in the list.</summary>
    private int TurnOf(MemberId member) => _voters.DistanceOf(_lost, member) - 1;

    /// <summary>How long to ask for pre-votes; votes get a whole time-out, since they wait for disks.</summary>
    private void ResetPreVoteTimer()
    {
        ResetElectionTimer();
        if (_now < _turnsUntil)
        {
            // Everybody has a turn before this member's next: a refusal by one that still heard the leader costs no
            // whole time-out.
            _electionDeadline = _now + (_voters.Count * _options.ClosedLinkStagger);
        }
    }

    /// <summary>The time-out passed, or the leader's connection closed, without a leader.</summary>
    private void Campaign()
    {
        if (DiskHangs)
        {
            ResetElectionTimer(); // It could flush no vote, and depose those who can.
            return;
        }

        if (!MayCampaign)
        {
            ForgetLeader();
            ResetElectionTimer();
            return;
        }

        ForgetLeader();
        ResetPreVoteTimer();
        if (!_options.PreVote)
        {
            StartElection(transfer: false);
            return;
        }

        Role = RaftRole.PreCandidate;
        _supporters.Clear();
        _supporters.Add(_options.Self);
        SendToVoters(new PreVoteRequest(Term.Next(), _log.Last, _log.LastTerm));
        if (IsSupported())
        {
            StartElection(transfer: false);
        }
    }

    private void StartElection(bool transfer)
    {
        ForgetLeader();
        ResetElectionTimer();
        Role = RaftRole.Candidate;
        _transferCampaign = transfer;
        _supporters.Clear();
        EnterTerm(Term.Next(), _options.Self);
        SendToVoters(new VoteRequest(Term, _log.Last, _log.LastTerm, _transferCampaign));
    }

    private void AnswerPreVote(MemberId from, PreVoteRequest request)
    {
        var granted =
            request.Term > Term
            && !HearsLeader
            && _log.IsUpToDate(request.LastIndex, request.LastTerm)
            && !GoesBefore(from, request);
        if (granted && _now < _turnsUntil)
        {
            // Its campaign is under way: this member's turn comes when that has had its time.
            _electionDeadline = Instant.Max(_electionDeadline, _now + (_voters.Count * _options.ClosedLinkStagger));
        }

        Send(from, new PreVoteReply(granted ? request.Term : Term, granted));
    }

    /// <summary>Of two with equal logs that campaign at once after a lost leader, the first in turn goes on.</summary>
    private bool GoesBefore(MemberId other, PreVoteRequest request) =>
        Role == RaftRole.PreCandidate
        && _now < _turnsUntil
        && (request.LastIndex, request.LastTerm) == (_log.Last, _log.LastTerm)
        && TurnOf(_options.Self) < TurnOf(other);

    private void CountPreVote(MemberId from, PreVoteReply reply)
    {
        if (Role != RaftRole.PreCandidate || reply.Term != Term.Next())
        {
            return;
        }

        _supporters.Add(from);
        if (IsSupported())
        {
            StartElection(transfer: false);
        }
    }

    private void AnswerVote(MemberId from, VoteRequest request)
    {
        var free = _vote.IsNone || _vote == from;
        var granted = free && Leader.IsNone && _log.IsUpToDate(request.LastIndex, request.LastTerm);
        if (granted)
        {
            SetHardState(Term, from);
            ResetElectionTimer();
        }

        Send(from, new VoteReply(Term, granted));
    }

    private void CountVote(MemberId from, VoteReply reply)
    {
        if (Role != RaftRole.Candidate || !reply.Granted)
        {
            return;
        }

        _supporters.Add(from);
        BecomeLeaderByMajority();
    }

    /// <summary>A candidate's own vote counts like any other: once it is flushed.</summary>
    private void CountOwnVote()
    {
        if (Role == RaftRole.Candidate)
        {
            _supporters.Add(_options.Self);
            BecomeLeaderByMajority();
        }
    }

    private void BecomeLeaderByMajority()
    {
        if (IsSupported())
        {
            BecomeLeader();
        }
    }

    private bool IsSupported() =>
        _voting.Length > 0
        && Array.FindAll(_voting, voter => _supporters.Contains(voter.Member)).Length >= _voters.Majority;

    private void BecomeLeader()
    {
        Role = RaftRole.Leader;
        Leader = _options.Self;
        _transferTo = MemberId.None;
        _uncommittedBytes = 0;
        _heartbeatDue = _now;
        _quorumDeadline = _now + _options.ElectionTimeoutMin;
        foreach (var progress in _progress)
        {
            progress.Reset(_log.Last);
        }

        ResetReads();
        if (!_options.SkipNoOpWhenCommitted || CommitIndex < _log.Last)
        {
            _log.Append(new Entry(_log.Last + 1, Term, EntryKind.NoOp, default));
        }

        _termStart = _log.Last;
    }

    private void EndLeadership()
    {
        FailReads();
        ForgetSnapshot();
        _transferTo = MemberId.None;
        _matched = default;
        _told = default;
        _acknowledged = default;
    }

    private void TickLeader()
    {
        if (_now >= _quorumDeadline && !HeardMajority() && _options.CheckQuorum)
        {
            BecomeFollower(Term, MemberId.None);
            return;
        }

        if (!_transferTo.IsNone && _now >= _transferDeadline)
        {
            _transferTo = MemberId.None;
        }

        if (_transferTo.IsNone && DiskHangs && OthersAreAhead())
        {
            Transfer(MemberId.None, _now);
        }

        if (_now >= _heartbeatDue)
        {
            SendHeartbeats();
        }
    }

    private bool HeardMajority()
    {
        var heard = CountVoters(voter => voter.Active);
        Array.ForEach(_others, progress => progress.ListenAnew());

        _quorumDeadline = _now + _options.ElectionTimeoutMin;
        return heard >= _voters.Majority;
    }

    /// <summary>
    /// A majority has flushed more than this leader: it goes on without it. Where members share a disk, none is ahead.
    /// </summary>
    private bool OthersAreAhead()
    {
        var ahead = Array.FindAll(_voting, voter => voter.Member != _options.Self && voter.Match > _log.Flushed).Length;

        // When the disk hangs for long, one suffices: the others may lag behind just because this leader cannot read
        // its snapshot for them.
        return ahead >= (_now - _persistSince < 2 * _options.ElectionTimeoutMax ? _voters.Majority : 1);
    }

    /// <summary>
    /// A new term: what is held back for the old one is void, and nothing is known to match the log of a leader to
    /// come.
    /// </summary>
    private void EnterTerm(Term term, MemberId vote)
    {
        _held.Clear();
        _matched = default;
        _told = default;
        _acknowledged = default;
        _acknowledgeDue = false;
        ForgetIncoming();
        SetHardState(term, vote);
    }

    /// <summary>
    /// Follows in a term, maybe without knowing its leader yet; whatever belonged to an earlier term is over.
    /// </summary>
    private void BecomeFollower(Term term, MemberId leader)
    {
        if (Role == RaftRole.Leader)
        {
            EndLeadership();
        }

        if (term > Term)
        {
            EnterTerm(term, MemberId.None);
        }

        if (Role != RaftRole.Follower || leader != Leader)
        {
            FailForwardedReads();
        }

        if (Role == RaftRole.Leader)
        {
            ResetElectionTimer();
        }

        Role = RaftRole.Follower;
        Leader = leader;
    }

    /// <summary>A message of the term's leader: everybody follows it, and its time-out starts anew.</summary>
    private void FollowLeader(MemberId leader)
    {
        if (Role == RaftRole.Leader || (!Leader.IsNone && Leader != leader))
        {
            throw new OrderInvariantException($"Two leaders in term {Term}: {Leader} and {leader}.");
        }

        if (Role != RaftRole.Follower || Leader != leader)
        {
            BecomeFollower(Term, leader);
        }

        _leaderHeard = _now;
        _turnsUntil = Instant.Never;
        ResetElectionTimer();
    }

    private void ForgetLeader()
    {
        FailForwardedReads();
        Leader = MemberId.None;
        _leaderHeard = Instant.Never;
    }
}
