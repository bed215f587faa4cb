using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

// Elections and leadership: paper §5.2 and §5.4.1; pre-vote: thesis §9.6; check-quorum: thesis §6.2; a member that
// hears a leader does not vote: thesis §4.2.3.
public sealed partial class RaftMachine
{
    private readonly HashSet<MemberId> _votesGranted = [];
    private Instant _electionDeadline;
    private Instant _lastLeaderContact = Instant.DistantPast;
    private bool _isLeadershipTransferCampaign;

    // The connection of the leader _lost closed: until then the others campaign in turn.
    private MemberId _disconnectedLeaderId;
    private Instant _staggeredElectionPeriodEnd = Instant.DistantPast;

    /// <summary>
    /// A leader was heard within the shortest election time-out, so that nobody else may be elected meanwhile.
    /// </summary>
    private bool HasRecentLeaderContact =>
        (_options.PreVote || _options.CheckQuorum)
        && (Role == RaftRole.Leader || (!Leader.IsNone && _now - _lastLeaderContact < _options.ElectionTimeoutMin));

    private void ResetElectionTimer() =>
        _electionDeadline = _now + _random.NextInRange(_options.ElectionTimeoutMin, _options.ElectionTimeoutMax);

    /// <summary>Whose turn it is after the lost leader: 0 for the next member in the list.</summary>
    private int GetStaggeredCampaignPosition(MemberId member) =>
        _voters.GetRingDistance(_disconnectedLeaderId, member) - 1;

    /// <summary>How long to ask for pre-votes; votes get a whole time-out, since they wait for disks.</summary>
    private void ResetPreVoteTimer()
    {
        ResetElectionTimer();
        if (_now < _staggeredElectionPeriodEnd)
        {
            // Everybody has a turn before this member's next: a refusal by one that still heard the leader costs no
            // whole time-out.
            _electionDeadline = _now + (_voters.Count * _options.LeaderDisconnectElectionStagger);
        }
    }

    /// <summary>The time-out passed, or the leader's connection closed, without a leader.</summary>
    private void Campaign()
    {
        if (IsDiskStalled)
        {
            ResetElectionTimer(); // It could flush no vote, and depose those who can.
            return;
        }

        if (!CanCampaign)
        {
            ForgetLeaderAndFailForwardedReads();
            ResetElectionTimer();
            return;
        }

        ForgetLeaderAndFailForwardedReads();
        ResetPreVoteTimer();
        if (!_options.PreVote)
        {
            StartElection(isTransfer: false);
            return;
        }

        Role = RaftRole.PreCandidate;
        _votesGranted.Clear();
        _votesGranted.Add(_options.Self);
        SendToVoters(new PreVoteRequest(Term.Next(), _log.LastIndex, _log.LastTerm));
        if (HasVoteQuorum())
        {
            StartElection(isTransfer: false);
        }
    }

    private void StartElection(bool isTransfer)
    {
        ForgetLeaderAndFailForwardedReads();
        ResetElectionTimer();
        Role = RaftRole.Candidate;
        _isLeadershipTransferCampaign = isTransfer;
        _votesGranted.Clear();
        EnterTerm(Term.Next(), _options.Self);
        SendToVoters(new VoteRequest(Term, _log.LastIndex, _log.LastTerm, _isLeadershipTransferCampaign));
    }

    private void HandlePreVoteRequest(MemberId from, PreVoteRequest request)
    {
        var granted =
            request.Term > Term
            && !HasRecentLeaderContact
            && _log.IsCandidateUpToDate(request.LastLogIndex, request.LastLogTerm)
            && !HasCampaignPriorityOver(from, request);
        if (granted && _now < _staggeredElectionPeriodEnd)
        {
            // Its campaign is under way: this member's turn comes when that has had its time.
            _electionDeadline = Instant.Max(
                _electionDeadline,
                _now + (_voters.Count * _options.LeaderDisconnectElectionStagger)
            );
        }

        Send(from, new PreVoteReply(granted ? request.Term : Term, granted));
    }

    /// <summary>Of two with equal logs that campaign at once after a lost leader, the first in turn goes on.</summary>
    private bool HasCampaignPriorityOver(MemberId other, PreVoteRequest request) =>
        Role == RaftRole.PreCandidate
        && _now < _staggeredElectionPeriodEnd
        && (request.LastLogIndex, request.LastLogTerm) == (_log.LastIndex, _log.LastTerm)
        && GetStaggeredCampaignPosition(_options.Self) < GetStaggeredCampaignPosition(other);

    private void HandlePreVoteReply(MemberId from, PreVoteReply reply)
    {
        if (Role != RaftRole.PreCandidate || reply.Term != Term.Next())
        {
            return;
        }

        _votesGranted.Add(from);
        if (HasVoteQuorum())
        {
            StartElection(isTransfer: false);
        }
    }

    private void HandleVoteRequest(MemberId from, VoteRequest request)
    {
        var canVote = _votedFor.IsNone || _votedFor == from;
        var granted = canVote && Leader.IsNone && _log.IsCandidateUpToDate(request.LastLogIndex, request.LastLogTerm);
        if (granted)
        {
            SetHardState(Term, from);
            ResetElectionTimer();
        }

        Send(from, new VoteReply(Term, granted));
    }

    private void HandleVoteReply(MemberId from, VoteReply reply)
    {
        if (Role != RaftRole.Candidate || !reply.Granted)
        {
            return;
        }

        _votesGranted.Add(from);
        BecomeLeaderIfElected();
    }

    /// <summary>A candidate's own vote counts like any other: once it is flushed.</summary>
    private void CountOwnVote()
    {
        if (Role == RaftRole.Candidate)
        {
            _votesGranted.Add(_options.Self);
            BecomeLeaderIfElected();
        }
    }

    private void BecomeLeaderIfElected()
    {
        if (HasVoteQuorum())
        {
            BecomeLeader();
        }
    }

    private bool HasVoteQuorum() =>
        _voterProgress.Length > 0
        && Array.FindAll(_voterProgress, voter => _votesGranted.Contains(voter.Member)).Length >= _voters.QuorumSize;

    private void BecomeLeader()
    {
        Role = RaftRole.Leader;
        Leader = _options.Self;
        _leadershipTransferTarget = MemberId.None;
        _uncommittedBytes = 0;
        _nextHeartbeatAt = _now;
        _quorumCheckDeadline = _now + _options.ElectionTimeoutMin;
        foreach (var progress in _memberProgress)
        {
            progress.ResetForNewTerm(_log.LastIndex);
        }

        ResetReadsAndHeartbeatRound();
        if (!_options.SkipNoOpWhenLogIsFullyCommitted || CommitIndex < _log.LastIndex)
        {
            _log.Append(new RaftEntry(_log.LastIndex + 1, Term, EntryKind.NoOp, default));
        }

        _termStartIndex = _log.LastIndex;
    }

    private void ClearOwnLeadershipState()
    {
        FailOwnReadsAndDropFollowerReads();
        CloseOutgoingSnapshot();
        _leadershipTransferTarget = MemberId.None;
        _lastIndexMatchingLeader = default;
        _leaderCommitIndex = default;
        _lastIndexAckedToLeader = default;
    }

    private void TickLeader()
    {
        if (_now >= _quorumCheckDeadline && !CheckQuorumAndResetActivity() && _options.CheckQuorum)
        {
            BecomeFollower(Term, MemberId.None);
            return;
        }

        if (!_leadershipTransferTarget.IsNone && _now >= _leadershipTransferDeadline)
        {
            _leadershipTransferTarget = MemberId.None;
        }

        if (_leadershipTransferTarget.IsNone && IsDiskStalled && AreFollowersAheadOfLeader())
        {
            TryTransferLeadership(MemberId.None, _now);
        }

        if (_now >= _nextHeartbeatAt)
        {
            SendHeartbeats();
        }
    }

    private bool CheckQuorumAndResetActivity()
    {
        var activeVoters = CountVotersWhere(voter => voter.IsRecentlyActive);
        Array.ForEach(_peerProgress, progress => progress.StartNewQuorumCheckPeriod());

        _quorumCheckDeadline = _now + _options.ElectionTimeoutMin;
        return activeVoters >= _voters.QuorumSize;
    }

    /// <summary>
    /// A majority has flushed more than this leader: it goes on without it. Where members share a disk, none is ahead.
    /// </summary>
    private bool AreFollowersAheadOfLeader()
    {
        var ahead = Array
            .FindAll(_voterProgress, voter => voter.Member != _options.Self && voter.MatchIndex > _log.FlushedIndex)
            .Length;

        // When the disk hangs for long, one suffices: the others may lag behind just because this leader cannot read
        // its snapshot for them.
        return ahead >= (_now - _persistStartedAt < 2 * _options.ElectionTimeoutMax ? _voters.QuorumSize : 1);
    }

    /// <summary>
    /// A new term: what is held back for the old one is void, and nothing is known to match the log of a leader to
    /// come.
    /// </summary>
    private void EnterTerm(Term term, MemberId vote)
    {
        _messagesAwaitingFlush.Clear();
        _lastIndexMatchingLeader = default;
        _leaderCommitIndex = default;
        _lastIndexAckedToLeader = default;
        _isAppendAckDue = false;
        AbortIncomingSnapshot();
        SetHardState(term, vote);
    }

    /// <summary>
    /// Follows in a term, maybe without knowing its leader yet; whatever belonged to an earlier term is over.
    /// </summary>
    private void BecomeFollower(Term term, MemberId leader)
    {
        if (Role == RaftRole.Leader)
        {
            ClearOwnLeadershipState();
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
    private void OnLeaderContact(MemberId leader)
    {
        if (Role == RaftRole.Leader || (!Leader.IsNone && Leader != leader))
        {
            throw new RaftInvariantException($"Two leaders in term {Term}: {Leader} and {leader}.");
        }

        if (Role != RaftRole.Follower || Leader != leader)
        {
            BecomeFollower(Term, leader);
        }

        _lastLeaderContact = _now;
        _staggeredElectionPeriodEnd = Instant.DistantPast;
        ResetElectionTimer();
    }

    private void ForgetLeaderAndFailForwardedReads()
    {
        FailForwardedReads();
        Leader = MemberId.None;
        _lastLeaderContact = Instant.DistantPast;
    }
}
