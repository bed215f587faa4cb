using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.Raft;

// Linearizable reads with ReadIndex, which needs no log entry (paper §8 and thesis §6.4). Leader leases are not used,
// because their safety depends on clocks.
public sealed partial class RaftMachine
{
    /// <summary>
    /// The queue length at which a leader drops read barriers from followers. The followers retry them.
    /// </summary>
    private const int MaxWaitingReadBarriers = 65_536;

    /// <summary>
    /// How many read barriers a follower may have pending at the leader. At this limit, the follower fails all of them,
    /// and the caller must retry.
    /// </summary>
    private const int MaxForwardedReadBarriers = 1024;

    private readonly List<(MemberId From, long BarrierId)> _readBarriersAwaitingNextRound = [];
    private readonly List<(MemberId From, long BarrierId)> _readBarriersInCurrentRound = [];
    private readonly List<long> _forwardedReadBarrierIds = [];
    private LogIndex _readIndex;
    private long _heartbeatRoundConfirmingReads;
    private long _heartbeatRound;

    /// <summary>Requests a log index that includes every write acknowledged before this call.</summary>
    /// <remarks>
    /// The result appears in the effects under <paramref name="barrierId"/>. If a message is lost, no result appears,
    /// so the caller must time out and retry with a new ID. Never reuse an ID, even after a restart. With a reused ID,
    /// a delayed reply could give a newer barrier a stale index.
    /// </remarks>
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

    private void ResetReadRounds()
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
    /// Confirms the reads of the current heartbeat round once a quorum has replied. Starts another round if more reads
    /// are waiting.
    /// </summary>
    /// <remarks>
    /// A read must wait for a heartbeat round that starts after the read arrived. Replies to earlier rounds do not
    /// prove that this member is still the leader. No round starts until an entry of this term is committed, because
    /// the commit index may be stale until then.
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

    /// <summary>Fails local barriers when leadership ends. Followers retry theirs with the next leader.</summary>
    private void AbandonLeaderReads()
    {
        AbandonReads(_readBarriersAwaitingNextRound);
        AbandonReads(_readBarriersInCurrentRound);
    }

    private void AbandonReads(List<(MemberId From, long BarrierId)> reads)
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
