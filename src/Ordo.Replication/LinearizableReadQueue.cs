using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>
/// The linearizable reads of this member's clients, run once the state has reached the index that a barrier gave.
/// </summary>
public sealed class LinearizableReadQueue(ulong incarnation, MemberOptions options)
{
    private const int MaxInFlightBarriers = 2; // One on its way and one behind it keep the line busy; more would only split the batches.

    private readonly List<ReadBatch> _inFlightBatches = [];
    private readonly PriorityQueue<ReadInput, long> _confirmedReadsAwaitingApply = new();
    private List<ReadInput> _readsAwaitingBarrierRequest = []; // A read joins only a barrier that is asked for after it came.

    // An answer to a barrier of an earlier life of this member must not pass one of this life: tickets start with the
    // boot number.
    private long _lastBarrierId = (long)(incarnation << 32);
    private Instant _nextDeadline = Instant.DistantFuture;

    private sealed record ReadBatch(long BarrierId, List<ReadInput> Reads, Instant RequestedAt);

    public int Count { get; private set; }

    public Instant NextTimeoutAt =>
        _inFlightBatches.Count > 0
            ? Instant.Min(_nextDeadline, _inFlightBatches[0].RequestedAt + options.ResendTimeout)
            : _nextDeadline;

    public bool TryAdd(ReadInput read)
    {
        if (Count >= options.MaxPendingReads)
        {
            return false;
        }

        Count++;
        _readsAwaitingBarrierRequest.Add(read);
        _nextDeadline = Instant.Min(_nextDeadline, read.Deadline);
        return true;
    }

    /// <summary>Whether reads are waiting for a barrier, and another one may be requested.</summary>
    public bool CanStartBarrier =>
        _readsAwaitingBarrierRequest.Count > 0 && _inFlightBatches.Count < MaxInFlightBarriers;

    /// <summary>Assigns the waiting reads to a new barrier, and returns the ID under which to request it.</summary>
    public long StartBarrier(Instant now)
    {
        _inFlightBatches.Add(new ReadBatch(++_lastBarrierId, _readsAwaitingBarrierRequest, now));
        _readsAwaitingBarrierRequest = [];
        return _lastBarrierId;
    }

    public void OnBarrierConfirmed(long barrierId, LogIndex index)
    {
        if (RemoveInFlightBatch(barrierId) is not { } batch)
        {
            return;
        }

        foreach (var read in batch.Reads)
        {
            _confirmedReadsAwaitingApply.Enqueue(read, index.Value);
        }
    }

    /// <summary>A barrier will never hold: its reads join the next one.</summary>
    public void OnBarrierFailed(long barrierId)
    {
        if (RemoveInFlightBatch(barrierId) is { } batch)
        {
            _readsAwaitingBarrierRequest.AddRange(batch.Reads);
        }
    }

    /// <summary>The state has reached an index: reads confirmed up to it are run.</summary>
    public void ReleaseReadsUpToAppliedIndex(LogIndex index, MemberEffects effects)
    {
        while (_confirmedReadsAwaitingApply.TryPeek(out _, out var readIndex) && readIndex <= index.Value)
        {
            Count--;
            effects.ReadsToRun.Add(_confirmedReadsAwaitingApply.Dequeue().Callback);
        }
    }

    /// <summary>Lets deadlines pass, and asks again for barriers that got lost.</summary>
    public void HandleBarrierAndDeadlineTimeouts(Instant now, MemberEffects effects)
    {
        while (_inFlightBatches.Count > 0 && now >= _inFlightBatches[0].RequestedAt + options.ResendTimeout)
        {
            OnBarrierFailed(_inFlightBatches[0].BarrierId);
        }

        if (now < _nextDeadline)
        {
            return;
        }

        _nextDeadline = Instant.DistantFuture;
        FailAndRemoveExpiredReads(_readsAwaitingBarrierRequest, now, effects);
        foreach (var batch in _inFlightBatches)
        {
            FailAndRemoveExpiredReads(batch.Reads, now, effects);
        }

        FailExpiredConfirmedReads(now, effects);
    }

    public void FailAll(MemberEffects effects)
    {
        foreach (
            var read in _readsAwaitingBarrierRequest
                .Concat(_inFlightBatches.SelectMany(batch => batch.Reads))
                .Concat(_confirmedReadsAwaitingApply.UnorderedItems.Select(item => item.Element))
        )
        {
            effects.ReadFailures.Add((read.Callback, new Failure(FailureKind.Unavailable, Member.StoppingMessage)));
        }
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

    private void FailAndRemoveExpiredReads(List<ReadInput> reads, Instant now, MemberEffects effects) =>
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
                    "No majority confirmed the read before the deadline. Retry, or read what this member has: with the level local."
                )
            )
        );
        return true;
    }

    private ReadBatch? RemoveInFlightBatch(long barrierId)
    {
        var index = _inFlightBatches.FindIndex(batch => batch.BarrierId == barrierId);
        if (index < 0)
        {
            return null;
        }

        var batch = _inFlightBatches[index];
        _inFlightBatches.RemoveAt(index);
        return batch;
    }
}
