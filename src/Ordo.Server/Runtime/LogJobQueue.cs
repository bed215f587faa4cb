using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>The jobs that wait for the storage thread.</summary>
/// <remarks>It sleeps at once when there is none: spinning for the next one, as the collections of the platform do,
/// takes the cores from the members beside it (docs/BENCHMARKS.md).</remarks>
internal sealed class LogJobQueue
{
    private readonly object _lock = new(); // Monitor waits without spinning.
    private readonly Queue<LogJob> _jobs = new(); // One record and a few releases are under way at most.
    private bool _isAddingCompleted;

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

    /// <summary>Takes the next job, and waits for it up to a time. False when none came.</summary>
    public bool TryDequeue(out LogJob job, TimeSpan timeout)
    {
        lock (_lock)
        {
            if (_jobs.Count == 0 && !_isAddingCompleted && timeout != TimeSpan.Zero)
            {
                Monitor.Wait(_lock, timeout);
            }

            return _jobs.TryDequeue(out job);
        }
    }
}
