namespace Ordo.Transfer.Receiving.Fast;

/// <summary>The unfinished files that sessions write to: no two write to the same.</summary>
/// <param name="timeout">How long to wait for a file that another session has.</param>
internal sealed class PartialFileLocks(TimeSpan timeout)
{
    /// <summary>
    /// The session of a sender that was started anew gets a file from its forerunner, which is ended after less.
    /// </summary>
    private static readonly TimeSpan DefaultLockTimeout = TimeSpan.FromSeconds(4);

    private readonly object _lock = new(); // A monitor, since one session waits for another.
    private readonly HashSet<string> _lockedPaths = [];

    public PartialFileLocks()
        : this(DefaultLockTimeout) { }

    /// <summary>Which session of each sender is the latest, so that the others store nothing more.</summary>
    public LatestSessionRegistry LatestSessionPerSender { get; } = new();

    public RecentlyStoredFiles RecentlyStoredFiles { get; } = new();

    /// <summary>Takes a file for one session; waits a moment when another has it.</summary>
    /// <param name="isCanceled">Whether nobody wants it any more; see <see cref="WakeAllWaiters"/>.</param>
    /// <returns>False when the other keeps it, or nobody wants it any more.</returns>
    public bool TryAcquire(string path, Func<bool> isCanceled)
    {
        var deadline = Environment.TickCount64 + (long)timeout.TotalMilliseconds;
        lock (_lock)
        {
            while (!_lockedPaths.Add(path))
            {
                var remainingMs = deadline - Environment.TickCount64;
                if (remainingMs <= 0 || isCanceled())
                {
                    return false;
                }

                Monitor.Wait(_lock, TimeSpan.FromMilliseconds(remainingMs));
            }

            return true;
        }
    }

    /// <summary>Has those who wait see whether they are stopped.</summary>
    public void WakeAllWaiters()
    {
        lock (_lock)
        {
            Monitor.PulseAll(_lock);
        }
    }

    public void Release(string path)
    {
        lock (_lock)
        {
            _lockedPaths.Remove(path);
            Monitor.PulseAll(_lock);
        }
    }
}
