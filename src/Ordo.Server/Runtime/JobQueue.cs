namespace Ordo.Server.Runtime;

/// <summary>Jobs that are done one after the other, on a thread that is there while there are some.</summary>
/// <remarks>
/// No thread of the pool: writing to a disk blocks, and the pool may have one thread only, which the loop needs.
/// </remarks>
internal sealed class JobQueue
{
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(20); // The parts of a snapshot follow each other.

    private readonly Queue<Action> _jobs = new(); // Also the lock.
    private bool _running;

    /// <summary>Completes when all jobs are done.</summary>
    public Task Idle { get; private set; } = Task.CompletedTask;

    public void Add(IEnumerable<Action> jobs, Action<Action> work)
    {
        foreach (var job in jobs)
        {
            lock (_jobs)
            {
                _jobs.Enqueue(() => work(job));
                Monitor.Pulse(_jobs);
                if (!_running)
                {
                    _running = true;
                    Idle = Task.Factory.StartNew(
                        Run,
                        CancellationToken.None,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    );
                }
            }
        }
    }

    private void Run()
    {
        while (Next() is { } job)
        {
            job();
        }
    }

    private Action? Next()
    {
        lock (_jobs)
        {
            if (_jobs.Count == 0)
            {
                Monitor.Wait(_jobs, Linger);
            }

            _running = _jobs.TryDequeue(out var job);
            return job;
        }
    }
}
