namespace Ordo.Server.Runtime;

/// <summary>
/// Lets concurrent callers share an expensive read, such as a linearizable read or a request to an issuer of tokens.
/// This limits the load that unauthenticated clients can cause. This class is thread-safe.
/// </summary>
/// <remarks>
/// A read that has already started may miss a change that a new caller knows about. That caller therefore gets the
/// result of the next read, and can have to wait for two reads.
/// </remarks>
/// <param name="pause">
/// Returns a task that delays the next read, which limits how often reads run. It is called when a read has ended.
/// </param>
internal sealed class SharedRead<T>(Func<Task<T>> read, Func<Task>? pause = null)
{
    private readonly Lock _lock = new();
    private Task _startedRead = Task.CompletedTask;
    private Task<T>? _nextRead;

    /// <summary>Returns the result of a read that starts after this call has begun.</summary>
    public Task<T> ReadAsync()
    {
        lock (_lock)
        {
            return _nextRead ??= ReadAfterAsync(_startedRead);
        }
    }

    private async Task<T> ReadAfterAsync(Task previous)
    {
        // Yielding lets ReadAsync store this task and release the lock first.
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            _startedRead = pause is null
                ? _nextRead!
                : _nextRead!.ContinueWith(_ => pause(), TaskScheduler.Default).Unwrap();
            _nextRead = null;
        }

        return await read();
    }
}
