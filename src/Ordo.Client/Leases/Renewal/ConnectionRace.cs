namespace Ordo.Client;

/// <summary>Runs blocking connection attempts on their own threads until one of them wins. It is thread-safe.</summary>
/// <param name="attemptDelay">How long an attempt may take before the next one starts.</param>
/// <param name="timeout">How long to wait after all attempts have had that time.</param>
#pragma warning disable CA1001 // The token source has no timer, and a hung attempt may use it at any later time.
internal sealed class ConnectionRace(TimeProvider clock, TimeSpan attemptDelay, TimeSpan timeout)
#pragma warning restore CA1001
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _ended = new();
    private ILeaseConnection? _winner;
    private bool _isDecided;

    public CancellationToken Ended => _ended.Token;

    /// <summary>Tries the candidates in order. Blocks until all have failed or timed out, or the race ends.</summary>
    public void Run<T>(IEnumerable<T> candidates, Action<T> attempt)
    {
        var attempts = new List<Task>();
        foreach (var candidate in candidates.TakeWhile(_ => !Ended.IsCancellationRequested))
        {
            attempts.Add(DedicatedThread.RunAsync("Ordo connect", () => attempt(candidate)));
            Wait(attempts[^1], attemptDelay);
        }

        Wait(Task.WhenAll(attempts), timeout);
    }

    /// <summary>Returns false if it is too late, in which case the caller must close the connection.</summary>
    public bool TryWin(ILeaseConnection connection) => Decide(connection) == connection;

    /// <summary>Cancels the remaining attempts, and returns the winner if there is one.</summary>
    public ILeaseConnection? End() => Decide(connection: null);

    private ILeaseConnection? Decide(ILeaseConnection? connection)
    {
        lock (_lock)
        {
            if (_isDecided)
            {
                return _winner;
            }

            _isDecided = true;
            _winner = connection;
        }

        _ended.Cancel();
        return connection;
    }

#pragma warning disable VSTHRD002 // The thread is dedicated, so the wait cannot deadlock.
    private void Wait(Task task, TimeSpan limit) =>
        Task.WaitAny([task, Task.Delay(limit, clock, Ended)], CancellationToken.None);
#pragma warning restore VSTHRD002
}
