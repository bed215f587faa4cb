using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>
/// The linearizable reads of this member's clients, run once the state has reached the index that a barrier gave.
/// </summary>
internal sealed class ReadQueue(ulong incarnation, MemberOptions options)
{
    private const int MaxBarriers = 2; // One on its way and one behind it keep the line busy; more would only split the batches.

    private readonly List<ReadBatch> _inFlight = [];
    private readonly PriorityQueue<ReadInput, long> _confirmed = new();
    private List<ReadInput> _waiting = []; // A read joins only a barrier that is asked for after it came.

    // An answer to a barrier of an earlier life of this member must not pass one of this life: tickets start with the
    // boot number.
    private long _ticket = (long)(incarnation << 32);
    private Instant _nextDeadline = Instant.DistantFuture;

    private sealed record ReadBatch(long Ticket, List<ReadInput> Reads, Instant RequestedAt);

    public int Count { get; private set; }

    public Instant NextTimer =>
        _inFlight.Count > 0
            ? Instant.Min(_nextDeadline, _inFlight[0].RequestedAt + options.ResendTimeout)
            : _nextDeadline;

    public bool TryAdd(ReadInput read)
    {
        if (Count >= options.MaxPendingReads)
        {
            return false;
        }

        Count++;
        _waiting.Add(read);
        _nextDeadline = Instant.Min(_nextDeadline, read.Deadline);
        return true;
    }

    public bool CanRequestBarrier(RaftMachine raft) =>
        _waiting.Count > 0 && _inFlight.Count < MaxBarriers && !raft.Leader.IsNone;

    /// <summary>Asks for a barrier for what gathered, if somebody leads.</summary>
    public void RequestBarrier(RaftMachine raft, Instant now)
    {
        if (!CanRequestBarrier(raft))
        {
            return;
        }

        _inFlight.Add(new ReadBatch(++_ticket, _waiting, now));
        _waiting = [];
        raft.RequestReadBarrier(_ticket);
    }

    public void OnBarrierConfirmed(long ticket, LogIndex index)
    {
        if (Remove(ticket) is not { } batch)
        {
            return;
        }

        foreach (var read in batch.Reads)
        {
            _confirmed.Enqueue(read, index.Value);
        }
    }

    /// <summary>A barrier will never hold: its reads join the next one.</summary>
    public void OnBarrierFailed(long ticket)
    {
        if (Remove(ticket) is { } batch)
        {
            _waiting.AddRange(batch.Reads);
        }
    }

    /// <summary>The state has reached an index: reads confirmed up to it are run.</summary>
    public void OnApplied(LogIndex index, MemberEffects effects)
    {
        while (_confirmed.TryPeek(out _, out var readIndex) && readIndex <= index.Value)
        {
            Count--;
            effects.Reads.Add(_confirmed.Dequeue().Callback);
        }
    }

    /// <summary>Lets deadlines pass, and asks again for barriers that got lost.</summary>
    public void CheckTimeouts(Instant now, MemberEffects effects)
    {
        while (_inFlight.Count > 0 && now >= _inFlight[0].RequestedAt + options.ResendTimeout)
        {
            OnBarrierFailed(_inFlight[0].Ticket);
        }

        if (now < _nextDeadline)
        {
            return;
        }

        _nextDeadline = Instant.DistantFuture;
        RemoveExpired(_waiting, now, effects);
        foreach (var batch in _inFlight)
        {
            RemoveExpired(batch.Reads, now, effects);
        }

        ExpireConfirmed(now, effects);
    }

    public void FailAll(MemberEffects effects)
    {
        foreach (
            var read in _waiting
                .Concat(_inFlight.SelectMany(batch => batch.Reads))
                .Concat(_confirmed.UnorderedItems.Select(item => item.Element))
        )
        {
            effects.ReadFailures.Add((read.Callback, new Failure(FailureKind.Unavailable, Member.StoppingMessage)));
        }
    }

    private void ExpireConfirmed(Instant now, MemberEffects effects)
    {
        var entries = _confirmed.UnorderedItems.ToArray();
        _confirmed.Clear();
        foreach (var (read, index) in entries)
        {
            if (!TryExpire(read, now, effects))
            {
                _confirmed.Enqueue(read, index);
            }
        }
    }

    private void RemoveExpired(List<ReadInput> reads, Instant now, MemberEffects effects) =>
        reads.RemoveAll(read => TryExpire(read, now, effects));

    private bool TryExpire(ReadInput read, Instant now, MemberEffects effects)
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

    private ReadBatch? Remove(long ticket)
    {
        var index = _inFlight.FindIndex(batch => batch.Ticket == ticket);
        if (index < 0)
        {
            return null;
        }

        var batch = _inFlight[index];
        _inFlight.RemoveAt(index);
        return batch;
    }
}
