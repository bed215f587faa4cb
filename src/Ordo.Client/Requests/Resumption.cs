namespace Ordo.Client.Requests;

/// <summary>Resumes the callers that one event has ended, one after another on a thread of the pool.</summary>
/// <remarks>
/// A work item for each caller would cost more than the rest of its call. But a caller can block, or run for a long
/// time. A thread therefore queues this object once more before it starts, so that another thread takes over the rest.
/// </remarks>
/// <param name="finish">Runs when the last caller has been started, or is null.</param>
internal sealed class Resumption(List<WaitingCaller> callers, IThreadPoolWorkItem? finish) : IThreadPoolWorkItem
{
    private readonly int _stepCount = callers.Count + (finish is null ? 0 : 1);
    private int _nextStep;

    public void Start() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute()
    {
        if (Volatile.Read(ref _nextStep) < _stepCount - 1)
        {
            Start();
        }

        var threadContext = ExecutionContext.Capture()!;
        while (Interlocked.Increment(ref _nextStep) - 1 is var step && step < _stepCount)
        {
            if (step < callers.Count)
            {
                callers[step].Resume();

                // A caller that has suppressed the flow of its context would pass its AsyncLocal values to the next.
                ExecutionContext.Restore(threadContext);
            }
            else
            {
                finish!.Execute();
            }
        }
    }
}
