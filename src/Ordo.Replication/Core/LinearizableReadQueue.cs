using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>
/// Holds linearizable reads until a read barrier is confirmed and the member has applied the barrier's index. A read
/// barrier is a request for a log index that includes all acknowledged writes, like ReadIndex in Raft.
/// </summary>
public sealed class LinearizableReadQueue(ulong incarnation, MemberOptions options)
{
    /// <summary>
    /// While this many read barriers are unconfirmed, new reads wait and then share the next barrier. Only the retry
    /// after a timeout may exceed the limit. Two barriers are enough to keep the connection busy. A higher limit would
    /// only spread the same reads over more barriers.
    /// </summary>
    private const int MaxInFlightBarriers = 2;

    private readonly List<ReadBatch> _inFlightBatches = [];
    private readonly PriorityQueue<ReadInput, long> _confirmedReadsAwaitingApply = new();

    /// <summary>
    /// The reads that wait for the next barrier. A read must not join a barrier that was requested before the read
    /// arrived, because the read could then miss a write.
    /// </summary>
    private List<ReadInput> _readsAwaitingBarrierRequest = [];

    // The upper half of each barrier ID comes from the incarnation, which differs for each start of the process. A late
    // reply to a barrier from before a restart therefore cannot confirm a new barrier.
    private long _lastBarrierId = (long)(incarnation << 32);
    private Instant _nextDeadline = Instant.DistantFuture;
    private Instant _retryAt = Instant.DistantFuture;
    private bool _isRetryDue;

    private sealed record ReadBatch(long BarrierId, List<ReadInput> Reads);

    public int Count { get; private set; }

    public Instant NextTimeoutAt => _inFlightBatches.Count > 0 ? Instant.Min(_nextDeadline, _retryAt) : _nextDeadline;

    /// <summary>Adds a read, which stays until its deadline at the latest.</summary>
    /// <remarks>
    /// The queue has no limit of its own. Flow control limits the calls that arrive over the network. A program
    /// that embeds the member must limit its own concurrent calls.
    /// </remarks>
    public void Add(ReadInput read)
    {
        Count++;
        _readsAwaitingBarrierRequest.Add(read);
        _nextDeadline = Instant.Min(_nextDeadline, read.Deadline);
    }

    /// <summary>
    /// Whether to request a barrier now. This is the case if the latest barrier has timed out, or if reads are waiting
    /// and fewer than <see cref="MaxInFlightBarriers"/> barriers are unconfirmed.
    /// </summary>
    public bool CanStartBarrier =>
        _isRetryDue || (_readsAwaitingBarrierRequest.Count > 0 && _inFlightBatches.Count < MaxInFlightBarriers);

    /// <summary>Assigns the waiting reads to a new barrier, and returns the ID under which to request it.</summary>
    public long StartBarrier(Instant now)
    {
        _inFlightBatches.Add(new ReadBatch(++_lastBarrierId, _readsAwaitingBarrierRequest));
        _readsAwaitingBarrierRequest = [];
        _retryAt = now + options.ResendTimeout;
        _isRetryDue = false;
        return _lastBarrierId;
    }

    /// <summary>
    /// Confirms all reads that arrived before the barrier was requested, including those of earlier barriers.
    /// </summary>
    public void OnBarrierConfirmed(long barrierId, LogIndex index)
    {
        if (barrierId > _lastBarrierId)
        {
            return; // The barrier is from before a restart.
        }

        while (_inFlightBatches is [var batch, ..] && batch.BarrierId <= barrierId)
        {
            _inFlightBatches.RemoveAt(0);
            foreach (var read in batch.Reads)
            {
                _confirmedReadsAwaitingApply.Enqueue(read, index.Value);
            }
        }
    }

    /// <summary>Moves the reads of a failed barrier to the next barrier.</summary>
    public void OnBarrierFailed(long barrierId)
    {
        if (_inFlightBatches.Find(batch => batch.BarrierId == barrierId) is { } failed)
        {
            _inFlightBatches.Remove(failed);
            _readsAwaitingBarrierRequest.AddRange(failed.Reads);
        }
    }

    /// <summary>
    /// Lets reads run once their barrier is confirmed and the member has applied the barrier's log index.
    /// </summary>
    public void ReleaseReadsUpToAppliedIndex(LogIndex index, MemberEffects effects)
    {
        while (_confirmedReadsAwaitingApply.TryPeek(out _, out var readIndex) && readIndex <= index.Value)
        {
            Count--;
            effects.ReadsToRun.Add(_confirmedReadsAwaitingApply.Dequeue().Callback);
        }
    }

    /// <summary>Retries barriers that have timed out, and fails reads whose deadline has passed.</summary>
    public void HandleTimeouts(Instant now, MemberEffects effects)
    {
        if (now >= _retryAt)
        {
            // Request another barrier, but leave the reads with their old ones. The old reply may only be late, and on
            // a slow link every reply is. Whichever reply arrives first confirms the reads.
            _inFlightBatches.RemoveAll(batch => batch.Reads.Count == 0);
            _isRetryDue = _inFlightBatches.Count > 0;
            _retryAt = Instant.DistantFuture;
        }

        if (now < _nextDeadline)
        {
            return;
        }

        _nextDeadline = Instant.DistantFuture;
        ExpireReads(_readsAwaitingBarrierRequest, now, effects);
        foreach (var batch in _inFlightBatches)
        {
            ExpireReads(batch.Reads, now, effects);
        }

        FailExpiredConfirmedReads(now, effects);
    }

    public void FailAll(string reason, MemberEffects effects)
    {
        foreach (
            var read in _readsAwaitingBarrierRequest
                .Concat(_inFlightBatches.SelectMany(batch => batch.Reads))
                .Concat(_confirmedReadsAwaitingApply.UnorderedItems.Select(item => item.Element))
        )
        {
            effects.ReadFailures.Add((read.Callback, new Failure(FailureKind.Unavailable, reason)));
        }

        _readsAwaitingBarrierRequest.Clear();
        _inFlightBatches.Clear();
        _confirmedReadsAwaitingApply.Clear();
        Count = 0;
    }

    private void FailExpiredConfirmedReads(Instant now, MemberEffects effects)
    {
        var entries = _confirmedReadsAwaitingApply.UnorderedItems.ToArray();
        _confirmedReadsAwaitingApply.Clear();
        foreach (var (read, index) in entries)
        {
            if (!TryExpireRead(read, now, effects))
            {
                _confirmedReadsAwaitingApply.Enqueue(read, index);
            }
        }
    }

    private void ExpireReads(List<ReadInput> reads, Instant now, MemberEffects effects) =>
        reads.RemoveAll(read => TryExpireRead(read, now, effects));

    private bool TryExpireRead(ReadInput read, Instant now, MemberEffects effects)
    {
        if (read.Deadline > now)
        {
            _nextDeadline = Instant.Min(_nextDeadline, read.Deadline);
            return false;
        }

        Count--;
        effects.ReadFailures.Add(
            (
                read.Callback,
                new Failure(
                    FailureKind.Unavailable,
                    "No quorum responded before the deadline. Check that more than half of the members are running."
                )
            )
        );
        return true;
    }
}
