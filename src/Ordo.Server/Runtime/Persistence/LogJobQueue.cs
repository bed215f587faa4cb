using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>The jobs that wait for the storage thread.</summary>
/// <remarks>
/// The consumer blocks immediately when the queue is empty. The .NET blocking collections spin first, which takes CPU
/// time from other members on the same machine.
/// </remarks>
internal sealed class LogJobQueue : IDisposable
{
    private readonly object _lock = new(); // Monitor waits without spinning.

    // The queue needs no size limit. It holds at most one log write and a few log compactions.
    private readonly Queue<LogJob> _jobs = new();
    private readonly ITimer _timer;
    private bool _isAddingCompleted;

    public LogJobQueue(TimeProvider clock) => _timer = clock.CreateStoppedTimer(WakeConsumer);

    /// <summary>Whether no job is left and none will come.</summary>
    public bool IsCompleted
    {
        get
        {
            lock (_lock)
            {
                return _isAddingCompleted && _jobs.Count == 0;
            }
        }
    }

    public void Add(in LogJob job)
    {
        lock (_lock)
        {
            _jobs.Enqueue(job);
            Monitor.Pulse(_lock);
        }
    }

    public void CompleteAdding()
    {
        lock (_lock)
        {
            _isAddingCompleted = true;
            Monitor.Pulse(_lock);
        }
    }

    /// <summary>Dequeues the next job. Returns false if none arrives within the timeout.</summary>
    /// <remarks>The wait ends early if the timer of the previous wait was already firing.</remarks>
    public bool TryDequeue(out LogJob job, TimeSpan timeout)
    {
        lock (_lock)
        {
            if (_jobs.Count == 0 && !_isAddingCompleted && timeout != TimeSpan.Zero)
            {
                _timer.Change(timeout, Timeout.InfiniteTimeSpan);
                Monitor.Wait(_lock);
            }

            return _jobs.TryDequeue(out job);
        }
    }

    public void Dispose() => _timer.Dispose();

    private void WakeConsumer()
    {
        lock (_lock)
        {
            Monitor.Pulse(_lock);
        }
    }
}
