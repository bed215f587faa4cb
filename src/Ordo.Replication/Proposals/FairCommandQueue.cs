using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// Orders waiting commands so that every <see cref="CommandSource"/> gets an equal share of the estimated work. The
/// commands of one source keep their order.
/// </summary>
/// <remarks>
/// <para>
/// This is a form of fair queuing (Demers, Keshav and Shenker, SIGCOMM 1989). It uses a virtual clock that counts work
/// instead of seconds. A command starts on that clock when the previous command of its source finishes, and it finishes
/// after its estimated work. The command with the earliest finish is next. For example, if each command of user A costs
/// 10 and each of user B costs 1, B gets ten commands through for each one of A. A source that was idle starts at the
/// current virtual time, so it cannot save up credit.
/// </para>
/// <para>
/// A user's renewals are a source of their own and need little work, so they overtake a backlog of other commands. They
/// have no strict priority, because a flood of renewals could then starve all other commands.
/// </para>
/// </remarks>
internal sealed class FairCommandQueue(MemberOptions options)
{
    /// <summary>How many queues of idle sources are kept for reuse, so that steady traffic allocates none.</summary>
    private const int MaxIdleQueues = 64;

    private readonly Dictionary<CommandSource, SourceQueue> _queuesBySource = [];
    private readonly PriorityQueue<SourceQueue, long> _waitingQueues = new();

    /// <summary>The queue of the latest command. Commands arrive in bursts, so this saves most lookups.</summary>
    private SourceQueue? _latestQueue;

    /// <summary>
    /// The current time of the virtual clock. It is the highest start time of all commands that have been dequeued.
    /// </summary>
    private long _virtualTime;

    /// <summary>The number of waiting commands.</summary>
    public int Count { get; private set; }

    /// <summary>The queue whose turn it is, or null if all queues are empty.</summary>
    public SourceQueue? Next => _waitingQueues.TryPeek(out var queue, out _) ? queue : null;

    /// <summary>Adds a command. Returns false if its source has too many pending commands or bytes.</summary>
    public bool TryEnqueue(SubmitCommandInput input, OrdoState state)
    {
        var queue = GetQueue(CommandSource.Of(input, state));

        // Check only what is already pending, without adding the size of this command. Otherwise, a large batch could
        // be rejected while a smaller command that was sent after it is accepted, which would change their order.
        var pendingCount = queue.WaitingRequestCount + queue.InFlightRequestCount;
        if (pendingCount >= options.MaxPendingCommands || queue.Bytes >= options.MaxWaitingBytes)
        {
            return false;
        }

        queue.Enqueue(input);
        Count++;
        if (queue.Count == 1)
        {
            queue.FirstStart = Math.Max(queue.FirstStart, _virtualTime);
            Schedule(queue, state);
        }

        return true;
    }

    /// <summary>Removes the first command of <see cref="Next"/>.</summary>
    public SubmitCommandInput Dequeue(IStateView state)
    {
        var queue = _waitingQueues.Dequeue();
        var input = queue.Dequeue();
        Count--;
        _virtualTime = Math.Max(_virtualTime, queue.FirstStart);
        queue.FirstStart += queue.FirstWork;
        Schedule(queue, state);
        return input;
    }

    /// <summary>
    /// Discards the empty queues if there are too many. Call it only while no command is pending, because a queue also
    /// counts its source's commands that are in the log but not applied yet.
    /// </summary>
    public void TrimIdleQueues()
    {
        if (_queuesBySource.Count > MaxIdleQueues)
        {
            _queuesBySource.Clear();
            _latestQueue = null;
        }
    }

    /// <summary>Fails the waiting commands whose deadline has passed. Returns the earliest deadline left.</summary>
    public Instant FailExpired(Instant now, Failure failure, IStateView state, MemberEffects effects)
    {
        var nextDeadline = Instant.DistantFuture;
        foreach (var queue in UnscheduleAll())
        {
            for (var remaining = queue.Count; remaining > 0; remaining--)
            {
                var deadline = queue.First.Deadline;
                if (deadline <= now)
                {
                    FailFirst(queue, failure, effects);
                }
                else
                {
                    nextDeadline = Instant.Min(nextDeadline, deadline);
                    queue.MoveFirstToEnd();
                }
            }

            Schedule(queue, state);
        }

        return nextDeadline;
    }

    /// <summary>Fails all waiting commands.</summary>
    public void FailAll(Failure failure, MemberEffects effects)
    {
        foreach (var queue in UnscheduleAll())
        {
            while (queue.Count > 0)
            {
                FailFirst(queue, failure, effects);
            }
        }
    }

    private SourceQueue GetQueue(CommandSource source)
    {
        if (_latestQueue is not null && _latestQueue.Source == source)
        {
            return _latestQueue;
        }

        if (!_queuesBySource.TryGetValue(source, out _latestQueue))
        {
            _latestQueue = new SourceQueue(source);
            _queuesBySource.Add(source, _latestQueue);
        }

        return _latestQueue;
    }

    /// <summary>Lets the first command of a queue, if there is one, compete with those of the other queues.</summary>
    private void Schedule(SourceQueue queue, IStateView state)
    {
        if (queue.Count > 0)
        {
            queue.FirstWork = queue.First.Command.EstimateWork(state);
            var isPrerequisite = queue.Source.Class == CommandClass.Prerequisite;
            _waitingQueues.Enqueue(queue, isPrerequisite ? long.MinValue : queue.FirstStart + queue.FirstWork);
        }
    }

    private SourceQueue[] UnscheduleAll()
    {
        SourceQueue[] queues = [.. _waitingQueues.UnorderedItems.Select(item => item.Element)];
        _waitingQueues.Clear();
        return queues;
    }

    private void FailFirst(SourceQueue queue, Failure failure, MemberEffects effects)
    {
        effects.CommandFailures.Add((queue.Dequeue().Callback, failure));
        Count--;
    }
}
