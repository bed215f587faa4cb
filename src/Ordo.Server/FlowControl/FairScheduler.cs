namespace Ordo.Server.FlowControl;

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
/// </remarks>
internal sealed class FairScheduler(int maxWorkers, TimeProvider clock) : IThreadPoolWorkItem
{
    /// <summary>How long a worker keeps its thread before it goes to the back of the thread pool's queue.</summary>
    private static readonly TimeSpan TimeSlice = TimeSpan.FromMilliseconds(1);

    /// <summary>The least time that an item is charged, so that flows take turns even with a coarse clock.</summary>
    private static readonly TimeSpan MinItemTime = TimeSpan.FromMicroseconds(1);

    private readonly Lock _lock = new();
    private readonly PriorityQueue<Flow, TimeSpan> _waitingFlows = new();

    /// <summary>The virtual time of the flow that was served last.</summary>
    private TimeSpan _virtualTime;
    private int _workerCount;

    /// <summary>The most threads that work for clients at once.</summary>
    public static int DefaultMaxWorkers { get; } = Math.Max(Environment.ProcessorCount, 2);

    public void Enqueue(Flow flow, SendOrPostCallback callback, object? state)
    {
        lock (_lock)
        {
            flow.Items.Enqueue((callback, state));
            if (flow.Items.Count == 1)
            {
                // The flow has earned no credit while it was idle.
                flow.VirtualTime = flow.VirtualTime > _virtualTime ? flow.VirtualTime : _virtualTime;
                _waitingFlows.Enqueue(flow, flow.VirtualTime);
            }

            if (_workerCount == maxWorkers)
            {
                return;
            }

            _workerCount++;
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Runs one time slice of a worker.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        var usedTime = TimeSpan.Zero;
        while (usedTime < TimeSlice)
        {
            if (DequeueOrRetire() is not var (flow, callback, state))
            {
                return;
            }

            // Debt also uses up the time slice. The worker thus lines up behind the work that the flow has put on the
            // thread pool, before it lets the flow cause more.
            var debt = flow.TakeDebt();
            var startedAt = clock.GetTimestamp();

            // The thread pool resets the context when this method returns.
            SynchronizationContext.SetSynchronizationContext(flow);
            callback(state);
            var itemTime = MinItemTime + debt + clock.GetElapsedTime(startedAt);
            usedTime += itemTime;
            lock (_lock)
            {
                flow.VirtualTime += itemTime;
            }
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Returns the next item. If there is none, the calling worker no longer counts and must end.</summary>
    private (Flow Flow, SendOrPostCallback Callback, object? State)? DequeueOrRetire()
    {
        lock (_lock)
        {
            while (_waitingFlows.TryDequeue(out var flow, out var queuedTime))
            {
                if (queuedTime < flow.VirtualTime)
                {
                    // The flow has been charged since it was queued, so it may no longer be first.
                    _waitingFlows.Enqueue(flow, flow.VirtualTime);
                    continue;
                }

                _virtualTime = queuedTime;
                var (callback, state) = flow.Items.Dequeue();
                if (flow.Items.Count > 0)
                {
                    _waitingFlows.Enqueue(flow, flow.VirtualTime);
                }

                return (flow, callback, state);
            }

            _workerCount--;
            return null;
        }
    }
}
