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
    private const int MaxWaitingReadBarriers = 65_536;

    /// <summary>
    /// The most barriers that wait for a leader's answer; when it is reached, all of them are asked anew.
    /// </summary>
    private const int MaxForwardedReadBarriers = 1024;

    private readonly List<(MemberId From, long BarrierId)> _readBarriersAwaitingNextRound = [];
    private readonly List<(MemberId From, long BarrierId)> _readBarriersInCurrentRound = [];
    private readonly List<long> _forwardedReadBarrierIds = [];
    private LogIndex _readIndex;
    private long _heartbeatRoundConfirmingReads;
    private long _heartbeatRound;

    /// <summary>Asks for a point in the order that covers everything acknowledged before this call.</summary>
    /// <remarks>The effects answer with the same ticket, unless the answer is lost: the caller asks again under a new
    /// one after a while. Tickets are never used again, not after a restart either: a late answer must not pass a newer
    /// barrier.</remarks>
    public void RequestReadBarrier(long barrierId)
    {
        if (Role == RaftRole.Leader)
        {
            _readBarriersAwaitingNextRound.Add((_options.Self, barrierId));
        }
        else if (Leader.IsNone)
        {
            _effects.FailedReadBarriers.Add(barrierId);
        }
        else
        {
            if (_forwardedReadBarrierIds.Count >= MaxForwardedReadBarriers)
            {
                FailForwardedReads();
            }

            _forwardedReadBarrierIds.Add(barrierId);
            Send(Leader, new ReadIndexRequest(Term, barrierId));
        }
    }

    private void ResetReadsAndHeartbeatRound()
    {
        _heartbeatRound = 0;
        _readBarriersAwaitingNextRound.Clear();
        _readBarriersInCurrentRound.Clear();
    }

    private void HandleReadIndexRequest(MemberId from, ReadIndexRequest request)
    {
        if (Role == RaftRole.Leader && _readBarriersAwaitingNextRound.Count < MaxWaitingReadBarriers)
        {
            _readBarriersAwaitingNextRound.Add((from, request.RequestId));
        }
    }

    private void HandleReadIndexReply(ReadIndexReply reply)
    {
        if (!_forwardedReadBarrierIds.Remove(reply.RequestId))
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
    private void AdvanceReadIndexRounds()
    {
        if (_readBarriersInCurrentRound.Count > 0 && IsReadRoundConfirmed())
        {
            CompleteReadRound();
        }

        if (
            _readBarriersInCurrentRound.Count > 0
            || _readBarriersAwaitingNextRound.Count == 0
            || CommitIndex < _termStartIndex
        )
        {
            return;
        }

        _heartbeatRoundConfirmingReads = _heartbeatRound + 1;
        _readIndex = CommitIndex;
        _readBarriersInCurrentRound.AddRange(_readBarriersAwaitingNextRound);
        _readBarriersAwaitingNextRound.Clear();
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
            confirmed +=
                voter.Member == _options.Self || voter.AckedHeartbeatRound >= _heartbeatRoundConfirmingReads ? 1 : 0;
        }

        return confirmed >= _voters.QuorumSize;
    }

    private void CompleteReadRound()
    {
        foreach (var (from, barrierId) in _readBarriersInCurrentRound)
        {
            if (from == _options.Self)
            {
                _effects.CompletedReadBarriers.Add((barrierId, _readIndex));
                continue;
            }

            if (FindFollowerProgress(from) is { } progress)
            {
                progress.CommitIndexAwaitedByClients = LogIndex.Max(progress.CommitIndexAwaitedByClients, _readIndex);
            }

            Send(from, new ReadIndexReply(Term, barrierId, _readIndex));
        }

        _readBarriersInCurrentRound.Clear();
    }

    /// <summary>The leadership is over: own barriers fail, followers ask the next leader.</summary>
    private void FailOwnReadsAndDropFollowerReads()
    {
        FailOwnReadsAndClearList(_readBarriersAwaitingNextRound);
        FailOwnReadsAndClearList(_readBarriersInCurrentRound);
    }

    private void FailOwnReadsAndClearList(List<(MemberId From, long BarrierId)> reads)
    {
        foreach (var (from, barrierId) in reads)
        {
            if (from == _options.Self)
            {
                _effects.FailedReadBarriers.Add(barrierId);
            }
        }

        reads.Clear();
    }

    private void FailForwardedReads()
    {
        _effects.FailedReadBarriers.AddRange(_forwardedReadBarrierIds);
        _forwardedReadBarrierIds.Clear();
    }
}
