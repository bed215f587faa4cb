using Ordo.Primitives;

namespace Ordo.Server.Runtime;

/// <summary>Shares the CPU time of the front ends between flows. It is thread-safe.</summary>
/// <remarks>
/// <para>
/// The thread pool runs work in the order of arrival. A thousand expensive requests in its queue would delay other
/// users, the event loop and the heartbeats. Requests wait here instead, and the pool sees only a few workers.
/// </para>
/// <para>
/// A worker runs the oldest item of the flow that has used the least time. The time is measured, so no operation has
/// to declare its cost. See Goyal, Vin and Cheng, "Start-time Fair Queueing", SIGCOMM 1996.
/// </para>
/// <para>
/// The operating system gives the event loop no more CPU time than a worker. If the member has only a fraction of a
/// core, busy workers would slow down every step, and with it every user. After a slow step, the scheduler therefore
/// throttles the flows that have exceeded their <see cref="CpuAllowance"/>.
/// </para>
/// </remarks>
internal sealed class FairScheduler(int maxWorkers, TimeProvider clock) : IThreadPoolWorkItem
{
    /// <summary>Throttling lasts this many times as long as a step has exceeded <see cref="SlowStepTime"/>.</summary>
    private const int ThrottlingFactor = 8;

    /// <summary>How long a worker keeps its thread before it goes to the back of the thread pool's queue.</summary>
    private static readonly TimeSpan TimeSlice = TimeSpan.FromMilliseconds(1);

    /// <summary>The least time that an item is charged, so that flows take turns even with a coarse clock.</summary>
    private static readonly TimeSpan MinItemTime = TimeSpan.FromMicroseconds(1);

    /// <summary>A step is planned to take less than half of this time.</summary>
    private static readonly TimeSpan SlowStepTime = TimeSpan.FromMilliseconds(30);

    private static readonly TimeSpan MaxThrottlingTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ThrottledRetryInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>What this thread's item is charged beyond its measured time, or null outside of an item.</summary>
    [ThreadStatic]
    private static TimeSpan? _extraTime;

    private readonly Lock _lock = new();
    private readonly PriorityQueue<Flow, TimeSpan> _waitingFlows = new();

    /// <summary>The virtual time of the flow that was served last.</summary>
    private TimeSpan _virtualTime;
    private int _workerCount;
    private bool _isSpareWorkerRunning;
    private Instant _throttlesUntil = Instant.DistantPast;

    /// <summary>The most threads that work for clients at once, apart from the spare worker.</summary>
    public static int DefaultMaxWorkers { get; } = Math.Max(Environment.ProcessorCount, 2);

    /// <summary>
    /// Whether one more worker may run for flows that are within their allowance. An item cannot be interrupted, so
    /// those flows would otherwise wait for an expensive item before each of their turns.
    /// </summary>
    public bool HasSpareWorker { get; init; }

    public static bool IsInTurn => _extraTime is not null;

    /// <summary>
    /// Charges for work that runs on the thread pool. This also uses up the time slice, so the worker lines up behind
    /// that work before it causes more.
    /// </summary>
    public static void ChargeCurrentTurn(TimeSpan time) => _extraTime += time;

    /// <summary>Reports how long a step of the event loop has taken.</summary>
    public void OnStepEnded(TimeSpan duration)
    {
        if (duration <= SlowStepTime)
        {
            return;
        }

        // A step that was only slightly slow throttles briefly, so that a member at full load loses little.
        var now = clock.GetInstant();
        var end = Instant.Min(now + ((duration - SlowStepTime) * ThrottlingFactor), now + MaxThrottlingTime);
        lock (_lock)
        {
            _throttlesUntil = Instant.Max(_throttlesUntil, end);
        }
    }

    public void Enqueue(Flow flow, SendOrPostCallback callback, object? state)
    {
        IThreadPoolWorkItem? worker;
        lock (_lock)
        {
            flow.Items.Enqueue((callback, state));
            if (flow.Items.Count == 1)
            {
                Activate(flow);
            }

            worker = TryAddWorker(flow);
        }

        Start(worker);
    }

    void IThreadPoolWorkItem.Execute() => Work(this);

    private static void Start(IThreadPoolWorkItem? worker)
    {
        if (worker is not null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(worker, preferLocal: false);
        }
    }

    /// <summary>An item is charged only when it ends, so a flow with a running item may have used any time.</summary>
    private static bool IsLight(Flow flow, Instant now) => flow.RunningCount == 0 && !flow.Allowance.IsExceeded(now);

    private void Work(IThreadPoolWorkItem worker)
    {
        var usedTime = TimeSpan.Zero;
        while (usedTime < TimeSlice)
        {
            var startedAt = clock.GetInstant();
            if (DequeueOrRetire(worker is SpareWorker, startedAt) is not var (flow, callback, state))
            {
                return;
            }

            // The thread pool resets the context when this method returns.
            SynchronizationContext.SetSynchronizationContext(flow);
            _extraTime = MinItemTime;
            callback(state);
            var endedAt = clock.GetInstant();
            var itemTime = endedAt - startedAt + _extraTime.Value;
            _extraTime = null;
            usedTime += itemTime;
            lock (_lock)
            {
                flow.RunningCount--;
                flow.VirtualTime += itemTime / flow.Weight;
                flow.Allowance.Spend(itemTime, endedAt);
            }
        }

        Start(worker);
    }

    /// <summary>Returns the next item. If there is none, the calling worker no longer counts and must end.</summary>
    private (Flow Flow, SendOrPostCallback Callback, object? State)? DequeueOrRetire(bool isSpare, Instant now)
    {
        lock (_lock)
        {
            while (DequeueFlow(isSpare, now) is var (flow, queuedTime))
            {
                if (queuedTime < flow.VirtualTime)
                {
                    // The flow has been charged since it was queued, so it may no longer be first.
                    _waitingFlows.Enqueue(flow, flow.VirtualTime);
                    continue;
                }

                if (now < _throttlesUntil && flow.CanBeThrottled && flow.Allowance.IsExceeded(now))
                {
                    _ = RetryLaterAsync(flow);
                    continue;
                }

                // The spare worker serves flows out of order, which must not advance the time of the others.
                _virtualTime = isSpare ? _virtualTime : queuedTime;
                flow.RunningCount++;
                var (callback, state) = flow.Items.Dequeue();
                if (flow.Items.Count > 0)
                {
                    _waitingFlows.Enqueue(flow, flow.VirtualTime);
                }

                return (flow, callback, state);
            }

            if (isSpare)
            {
                _isSpareWorkerRunning = false;
            }
            else
            {
                _workerCount--;
            }

            return null;
        }
    }

    private (Flow Flow, TimeSpan QueuedTime)? DequeueFlow(bool isSpare, Instant now)
    {
        if (!isSpare)
        {
            return _waitingFlows.TryDequeue(out var flow, out var queuedTime) ? (flow, queuedTime) : null;
        }

        (Flow Flow, TimeSpan QueuedTime)? first = null;
        foreach (var (flow, queuedTime) in _waitingFlows.UnorderedItems)
        {
            if (IsLight(flow, now) && (first is null || queuedTime < first.Value.QueuedTime))
            {
                first = (flow, queuedTime);
            }
        }

        return first is var (taken, _) && _waitingFlows.Remove(taken, out _, out _) ? first : null;
    }

    private async Task RetryLaterAsync(Flow flow)
    {
        await Task.Delay(ThrottledRetryInterval, clock).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            Activate(flow);
            Start(TryAddWorker(flow));
        }
    }

    /// <summary>Lets a flow compete for turns. It has earned no credit while it was idle or throttled.</summary>
    private void Activate(Flow flow)
    {
        flow.VirtualTime = flow.VirtualTime > _virtualTime ? flow.VirtualTime : _virtualTime;
        _waitingFlows.Enqueue(flow, flow.VirtualTime);
    }

    /// <summary>Returns a worker that the caller must start, or null if none is needed or allowed.</summary>
    private IThreadPoolWorkItem? TryAddWorker(Flow flow)
    {
        if (_waitingFlows.Count == 0)
        {
            return null;
        }

        if (_workerCount < maxWorkers)
        {
            _workerCount++;
            return this;
        }

        if (HasSpareWorker && !_isSpareWorkerRunning && flow.Items.Count == 1 && IsLight(flow, clock.GetInstant()))
        {
            _isSpareWorkerRunning = true;
            return new SpareWorker(this);
        }

        return null;
    }

    private sealed class SpareWorker(FairScheduler scheduler) : IThreadPoolWorkItem
    {
        public void Execute() => scheduler.Work(this);
    }
}
