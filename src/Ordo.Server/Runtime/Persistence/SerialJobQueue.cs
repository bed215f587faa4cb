namespace Ordo.Server.Runtime;

/// <summary>Runs jobs in order on a dedicated thread, which exits when the queue is idle.</summary>
/// <remarks>
/// The jobs block on disk I/O, so they do not use the thread pool. The pool may have only one thread, which the event
/// loop needs.
/// </remarks>
internal sealed class SerialJobQueue
{
    /// <summary>
    /// How long the idle thread waits for another job before it exits. The wait lets one thread handle consecutive
    /// chunks of a snapshot.
    /// </summary>
    private static readonly TimeSpan WorkerIdleTimeout = TimeSpan.FromMilliseconds(20);

    private readonly Queue<Action> _jobs = new(); // The queue also serves as the lock.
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
#pragma warning disable RS0030 // This timeout only frees an idle thread, which must happen even if the clock is stopped.
                Monitor.Wait(_jobs, WorkerIdleTimeout);
#pragma warning restore RS0030
            }

            _isWorkerRunning = _jobs.TryDequeue(out var job);
            return job;
        }
    }
}
