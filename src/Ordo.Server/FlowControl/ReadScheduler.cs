using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.FlowControl;

/// <summary>Shares the event loop's time for reads between flows.</summary>
/// <remarks>
/// <para>
/// One quorum check or one published message can make thousands of reads ready at once. They wait here, and each step
/// runs them for a short time only. A later state is always at least as new, so a delayed read stays linearizable.
/// </para>
/// <para>
/// A result is charged to its flow only when the flow picks it up. A flow's next batch therefore runs only after the
/// flow has picked up the previous one, so that results and the tree versions in them cannot pile up uncounted.
/// </para>
/// <para>
/// Reads of large messages can create garbage faster than a background collection removes it. The runtime would then
/// pause the member for a full collection. A flow therefore rests after each batch, in proportion to its allocations.
/// </para>
/// </remarks>
/// <param name="heapBytes">The heap size that the member plans for. A flow can allocate half of it per second.</param>
/// <param name="wakeEventLoop">Makes the event loop run a step. Any thread may call it.</param>
internal sealed class ReadScheduler(TimeProvider clock, long heapBytes, Action wakeEventLoop)
{
    private const long MinBytesPerSecond = 128L * 1024 * 1024;

    private static readonly TimeSpan TimePerStep = TimeSpan.FromMilliseconds(2);

    /// <summary>A timer cannot measure a shorter rest, and ordinary reads must not wait for one.</summary>
    private static readonly TimeSpan MinRest = TimeSpan.FromMilliseconds(1);

    private readonly double _bytesPerSecond = Math.Max(heapBytes / 2, MinBytesPerSecond);

    /// <summary>Guards all fields. The event loop calls the public methods, and flows end their batches.</summary>
    private readonly Lock _lock = new();

    /// <summary>The flows that are in <see cref="_runnableFlows"/> or have yet to pick up a batch.</summary>
    private readonly Dictionary<Flow, Queue<IStateReadCallback>> _readsByFlow = [];
    private readonly Queue<Flow> _runnableFlows = [];

    /// <summary>Returns a callback that queues the read when it is ready, instead of running it.</summary>
    /// <remarks>A read from outside any flow comes from the member or its application, and is not delayed.</remarks>
    public IStateReadCallback BindToCurrentFlow(IStateReadCallback read) =>
        SynchronizationContext.Current is Flow flow ? new ScheduledRead(this, flow, read) : read;

    /// <summary>Runs the reads for one step, and requests another step if time runs out.</summary>
    public void RunReads(IStateView state, MemberEffects effects)
    {
        long? startedAt = null;
        while (TakeRunnableFlow() is var (flow, reads))
        {
            startedAt ??= clock.GetTimestamp();
            var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
            var hasTime = true;
            while (hasTime && reads.TryDequeue(out var read))
            {
                effects.RunRead(read, state);
                hasTime = clock.GetElapsedTime(startedAt.Value) < TimePerStep;
            }

            _ = EndBatchAsync(flow, GC.GetAllocatedBytesForCurrentThread() - allocatedBefore);
            if (!hasTime)
            {
                wakeEventLoop();
                return;
            }
        }
    }

    public void FailAll(in Failure failure)
    {
        lock (_lock)
        {
            foreach (var reads in _readsByFlow.Values)
            {
                while (reads.TryDequeue(out var read))
                {
                    read.OnFailed(failure);
                }
            }
        }
    }

    private void Enqueue(Flow flow, IStateReadCallback read)
    {
        lock (_lock)
        {
            if (!_readsByFlow.TryGetValue(flow, out var reads))
            {
                _readsByFlow[flow] = reads = [];
                _runnableFlows.Enqueue(flow);
            }

            reads.Enqueue(read);
        }
    }

    /// <summary>Starts a batch. Until it ends, only the event loop uses the flow's queue.</summary>
    private (Flow Flow, Queue<IStateReadCallback> Reads)? TakeRunnableFlow()
    {
        lock (_lock)
        {
            return _runnableFlows.TryDequeue(out var flow) ? (flow, _readsByFlow[flow]) : null;
        }
    }

    private async Task EndBatchAsync(Flow flow, long allocatedBytes)
    {
        var rest = TimeSpan.FromSeconds(allocatedBytes / _bytesPerSecond);
        if (rest >= MinRest)
        {
            await Task.Delay(rest, clock);
        }

        // The callers of the batch's reads are ahead of this method in the flow's queue.
        await flow.WaitForTurn();
        lock (_lock)
        {
            if (_readsByFlow[flow].Count == 0)
            {
                _readsByFlow.Remove(flow);
                return;
            }

            _runnableFlows.Enqueue(flow);
        }

        wakeEventLoop();
    }

    private sealed class ScheduledRead(ReadScheduler scheduler, Flow flow, IStateReadCallback read) : IStateReadCallback
    {
        public void OnReadReady(IStateView state) => scheduler.Enqueue(flow, read);

        public void OnFailed(in Failure failure) => read.OnFailed(failure);
    }
}
