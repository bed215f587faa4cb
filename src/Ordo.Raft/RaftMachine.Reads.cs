using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

// Linearizable reads without a log entry: ReadIndex, paper §8 and thesis §6.4. There is no lease: a leader's clock
// proves nothing.
public sealed partial class RaftMachine
{
    /// <summary>
    /// The most barriers of followers that wait at a leader; beyond it they are dropped and asked again.
    /// </summary>
    private const int MaxWaitingReads = 65_536;

    /// <summary>
    /// The most barriers that wait for a leader's answer; when it is reached, all of them are asked anew.
    /// </summary>
    private const int MaxForwardedReads = 1024;

    private readonly List<(MemberId From, long Ticket)> _waitingReads = [];
    private readonly List<(MemberId From, long Ticket)> _readsInCurrentRound = [];
    private readonly List<long> _forwardedReads = [];
    private LogIndex _readIndex;
    private long _readHeartbeatRound;
    private long _heartbeatRound;

    /// <summary>Asks for a point in the order that covers everything acknowledged before this call.</summary>
    /// <remarks>The effects answer with the same ticket, unless the answer is lost: the caller asks again under a new
    /// one after a while. Tickets are never used again, not after a restart either: a late answer must not pass a newer
    /// barrier.</remarks>
    public void RequestReadBarrier(long ticket)
    {
        if (Role == RaftRole.Leader)
        {
            _waitingReads.Add((_options.Self, ticket));
        }
        else if (Leader.IsNone)
        {
            _effects.FailedReadBarriers.Add(ticket);
        }
        else
        {
            if (_forwardedReads.Count >= MaxForwardedReads)
            {
                FailForwardedReads();
            }

            _forwardedReads.Add(ticket);
            Send(Leader, new ReadIndexRequest(Term, ticket));
        }
    }

    private void ResetReads()
    {
        _heartbeatRound = 0;
        _waitingReads.Clear();
        _readsInCurrentRound.Clear();
    }

    private void HandleReadIndexRequest(MemberId from, ReadIndexRequest request)
    {
        if (Role == RaftRole.Leader && _waitingReads.Count < MaxWaitingReads)
        {
            _waitingReads.Add((from, request.RequestId));
        }
    }

    private void HandleReadIndexReply(ReadIndexReply reply)
    {
        if (!_forwardedReads.Remove(reply.RequestId))
        {
            return;
        }

        AdvanceCommit(LogIndex.Min(reply.ReadIndex, LogIndex.Max(_lastIndexMatchingLeader, CommitIndex)));
        _effects.CompletedReadBarriers.Add((reply.RequestId, reply.ReadIndex));
    }

    /// <summary>
    /// Ends the round under way when a majority has confirmed it, then starts the next for those who waited.
    /// </summary>
    /// <remarks>
    /// A read joins only a round that starts after it came; none starts before an entry of the own term is committed.
    /// </remarks>
    private void ConfirmReads()
    {
        if (_readsInCurrentRound.Count > 0 && IsReadRoundConfirmed())
        {
            CompleteReadRound();
        }

        if (_readsInCurrentRound.Count > 0 || _waitingReads.Count == 0 || CommitIndex < _termStartIndex)
        {
            return;
        }

        _readHeartbeatRound = _heartbeatRound + 1;
        _readIndex = CommitIndex;
        _readsInCurrentRound.AddRange(_waitingReads);
        _waitingReads.Clear();
        if (IsReadRoundConfirmed())
        {
            CompleteReadRound();
        }
        else
        {
            SendHeartbeats();
        }
    }

    private bool IsReadRoundConfirmed()
    {
        var confirmed = 0;
        foreach (var voter in _voterProgress)
        {
            confirmed += voter.Member == _options.Self || voter.AckedHeartbeatRound >= _readHeartbeatRound ? 1 : 0;
        }

        return confirmed >= _voters.QuorumSize;
    }

    private void CompleteReadRound()
    {
        foreach (var (from, ticket) in _readsInCurrentRound)
        {
            if (from == _options.Self)
            {
                _effects.CompletedReadBarriers.Add((ticket, _readIndex));
                continue;
            }

            if (FindProgress(from) is { } progress)
            {
                progress.AwaitedCommitIndex = LogIndex.Max(progress.AwaitedCommitIndex, _readIndex);
            }

            Send(from, new ReadIndexReply(Term, ticket, _readIndex));
        }

        _readsInCurrentRound.Clear();
    }

    /// <summary>The leadership is over: own barriers fail, followers ask the next leader.</summary>
    private void FailReads()
    {
        FailLocalReads(_waitingReads);
        FailLocalReads(_readsInCurrentRound);
    }

    private void FailLocalReads(List<(MemberId From, long Ticket)> reads)
    {
        foreach (var (from, ticket) in reads)
        {
            if (from == _options.Self)
            {
                _effects.FailedReadBarriers.Add(ticket);
            }
        }

        reads.Clear();
    }

    private void FailForwardedReads()
    {
        _effects.FailedReadBarriers.AddRange(_forwardedReads);
        _forwardedReads.Clear();
    }
}
