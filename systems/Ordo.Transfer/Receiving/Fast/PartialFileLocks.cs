namespace Ordo.Transfer.Receiving.Fast;

/// <summary>Prevents two sessions from writing to the same partial file.</summary>
/// <param name="timeout">How long to wait for another session to release a lock.</param>
internal sealed class PartialFileLocks(TimeSpan timeout)
{
    /// <summary>
    /// How long a session waits for the lock on a partial file by default. If the sender has restarted, this time is
    /// enough for the receiver to close the old session and release its locks.
    /// </summary>
    private static readonly TimeSpan DefaultLockTimeout = TimeSpan.FromSeconds(4);

    private readonly object _lock = new(); // Monitor.Wait does not support System.Threading.Lock.
    private readonly HashSet<string> _lockedPaths = [];

    public PartialFileLocks()
        : this(DefaultLockTimeout) { }

    public LatestSessionRegistry LatestSessionPerSender { get; } = new();

    public RecentlyStoredFiles RecentlyStoredFiles { get; } = new();

    /// <summary>Waits for the lock on a path. Returns false after a timeout or cancellation.</summary>
    /// <param name="isCanceled">
    /// Checks for cancellation. Call <see cref="WakeAllWaiters"/> when its result changes.
    /// </param>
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

    /// <summary>Wakes all waiting threads so that they check for cancellation.</summary>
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
