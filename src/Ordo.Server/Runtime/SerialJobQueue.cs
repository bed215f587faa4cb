namespace Ordo.Server.Runtime;

/// <summary>Jobs that are done one after the other, on a thread that is there while there are some.</summary>
/// <remarks>
/// No thread of the pool: writing to a disk blocks, and the pool may have one thread only, which the loop needs.
/// </remarks>
internal sealed class SerialJobQueue
{
    private static readonly TimeSpan WorkerIdleTimeout = TimeSpan.FromMilliseconds(20); // The parts of a snapshot follow each other.

    private readonly Queue<Action> _jobs = new(); // Also the lock.
    private bool _isWorkerRunning;

    /// <summary>Completes when all jobs are done.</summary>
    public Task WhenIdle { get; private set; } = Task.CompletedTask;

    public void Add(IEnumerable<Action> jobs, Action<Action> execute)
    {
        foreach (var job in jobs)
        {
            lock (_jobs)
            {
                _jobs.Enqueue(() => execute(job));
                Monitor.Pulse(_jobs);
                if (!_isWorkerRunning)
                {
                    _isWorkerRunning = true;
                    WhenIdle = Task.Factory.StartNew(
                        RunWorkerLoop,
                        CancellationToken.None,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    );
                }
            }
        }
    }

    private void RunWorkerLoop()
    {
        while (DequeueOrWait() is { } job)
        {
            job();
        }
    }

    private Action? DequeueOrWait()
    {
        lock (_jobs)
        {
            if (_jobs.Count == 0)
            {
                Monitor.Wait(_jobs, WorkerIdleTimeout);
            }

            _isWorkerRunning = _jobs.TryDequeue(out var job);
            return job;
        }
    }
}
