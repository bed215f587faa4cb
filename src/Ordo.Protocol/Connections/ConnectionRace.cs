namespace Ordo.Protocol;

/// <summary>Overlaps attempts to connect, as in RFC 8305, so that a silent target costs only a short delay.</summary>
/// <param name="targets">The members or IP addresses, in the order of preference.</param>
/// <param name="attemptDelay">How long an attempt may take before the next one starts as well.</param>
internal sealed class ConnectionRace<TTarget, TConnection>(
    IEnumerable<TTarget> targets,
    Func<TTarget, CancellationToken, Task<TConnection>> connect,
    TimeSpan attemptDelay,
    TimeProvider clock,
    CancellationToken cancellationToken
) : IAsyncDisposable
    where TConnection : IDisposable
{
    private readonly Queue<TTarget> _untried = new(targets);
    private readonly Dictionary<Task<TConnection>, TTarget> _pending = [];
    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

    public bool HasPendingAttempts => _pending.Count > 0;

    public bool HasUntriedTargets => _untried.Count > 0;

    /// <summary>Starts further attempts until one has succeeded or failed. The caller then owns that attempt.</summary>
    public async Task<(TTarget Target, Task<TConnection> Attempt)> WaitForNextAsync()
    {
        while (true)
        {
            if (_untried.TryDequeue(out var next))
            {
                _pending.Add(connect(next, _end.Token), next);
            }

            var delay = HasUntriedTargets ? attemptDelay : Timeout.InfiniteTimeSpan;
            Task anyResult = Task.WhenAny(_pending.Keys).WaitAsync(delay, clock, CancellationToken.None);
            await anyResult.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_pending.Keys.FirstOrDefault(attempt => attempt.IsCompleted) is { } completed)
            {
                _pending.Remove(completed, out var target);
                return (target!, completed);
            }
        }
    }

    /// <summary>Cancels the pending attempts, and closes those that succeed anyway.</summary>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        foreach (var attempt in _pending.Keys)
        {
            await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.IsCompletedSuccessfully)
            {
                (await attempt.ConfigureAwait(false)).Dispose();
            }
        }

        _end.Dispose();
    }
}
