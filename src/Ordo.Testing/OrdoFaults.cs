namespace Ordo.Testing;

/// <summary>Injects faults between the client of a test and its member.</summary>
/// <remarks>
/// Faults are queued, and each write consumes the next one when it is sent. A write is a call that issues IDs,
/// publishes, or creates, changes or removes something. Reads and checkpoint uploads consume no fault. A fault applies
/// to the whole call, including the client's retries. The call throws the same exception as in production, but without
/// waiting for its timeout. This class is thread-safe.
/// <para>
/// Acquiring and releasing a lock are writes too, but the client recovers from their lost requests and responses.
/// Keep-alives and other requests for leases consume no fault.
/// </para>
/// </remarks>
/// <example>
/// <code>
/// ordo.Faults.FailAsUnavailable();
/// await Assert.ThrowsAsync&lt;OrdoUnavailableException&gt;(() => shop.PlaceOrderAsync("order-1"));
/// </code>
/// </example>
public sealed class OrdoFaults
{
    private readonly Lock _lock = new();
    private readonly Queue<Fault> _pendingFaults = new();
    private readonly List<PausedCall> _pausedCalls = [];
    private readonly Func<LeaseFaults> _getLeaseFaults;
    private volatile bool _isLeaderLost;

    internal OrdoFaults(Func<LeaseFaults> getLeaseFaults) => _getLeaseFaults = getLeaseFaults;

    /// <summary>Gets the number of faults that no call has used yet.</summary>
    public int PendingCount
    {
        get
        {
            lock (_lock)
            {
                return _pendingFaults.Count;
            }
        }
    }

    /// <summary>
    /// Makes the next calls fail with <see cref="Client.OrdoUnavailableException"/>, as in an overloaded cluster. The
    /// member does not execute these calls.
    /// </summary>
    /// <param name="count">The number of calls, at least 1.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is less than 1.</exception>
    public void FailAsUnavailable(int count = 1) => EnqueueFaults(FaultKind.Unavailable, count);

    /// <summary>
    /// Drops the requests of the next calls. The member does not execute these calls, and they fail with
    /// <see cref="Client.OrdoOutcomeUnknownException"/>.
    /// </summary>
    /// <param name="count">The number of calls, at least 1.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is less than 1.</exception>
    public void DropRequests(int count = 1) => EnqueueFaults(FaultKind.RequestDropped, count);

    /// <summary>
    /// Drops the responses to the next calls. The member executes these calls, but they fail with
    /// <see cref="Client.OrdoOutcomeUnknownException"/>.
    /// </summary>
    /// <remarks>A retry with the same idempotency key returns the same IDs.</remarks>
    /// <param name="count">The number of calls, at least 1.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is less than 1.</exception>
    public void DropResponses(int count = 1) => EnqueueFaults(FaultKind.ResponseDropped, count);

    /// <summary>
    /// Pauses the next call before it reaches the member. The pause ends when the test resumes the call or the call
    /// times out.
    /// </summary>
    /// <remarks>
    /// Canceling a paused <c>NextAsync</c> or <c>PublishAsync</c> call throws
    /// <see cref="Client.OrdoCanceledException"/>. The client sends every other kind of write one at a time. Pausing
    /// <c>CreateAsync</c>, for example, therefore also delays the writes that are queued behind it.
    /// </remarks>
    /// <returns>The handle that resumes the call.</returns>
    public PausedCall PauseNextCall()
    {
        var pausedCall = new PausedCall();
        lock (_lock)
        {
            _pendingFaults.Enqueue(new Fault(FaultKind.Paused, pausedCall));
            _pausedCalls.Add(pausedCall);
        }

        return pausedCall;
    }

    /// <summary>
    /// Simulates a cluster without a leader. All writes and linearizable reads fail with
    /// <see cref="Client.OrdoUnavailableException"/> until you call <see cref="Reset"/>.
    /// </summary>
    /// <remarks>
    /// Local reads and the cluster description still work, as in production. Pending faults are not used up.
    /// </remarks>
    public void LoseLeader() => _isLeaderLost = true;

    /// <summary>Takes a lock away from all its current holders, by making their leases expire at once.</summary>
    /// <param name="name">The name of the lock.</param>
    /// <returns>A task that completes when each lease has expired, as in <see cref="ExpireLeaseAsync"/>.</returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="InvalidOperationException">The lock has no holder, or the member is not running.</exception>
    public Task LoseLockAsync(string name)
    {
        Client.ClientLimits.CheckName(name, "lock");
        return _getLeaseFaults().ExpireHoldersAsync(name);
    }

    /// <summary>Makes a lease expire at once, as if its keep-alives had been lost for a whole TTL.</summary>
    /// <param name="leaseId">The ID of the lease, such as <see cref="Client.IHeldLock.LeaseId"/>.</param>
    /// <returns>
    /// A task that completes when <see cref="Client.IHeldLock.Lost"/> is canceled and the member has released the lock.
    /// The callbacks of that token run on the thread pool, and may not have run yet.
    /// </returns>
    /// <exception cref="InvalidOperationException">The lease does not exist, or the member is not running.</exception>
    public Task ExpireLeaseAsync(long leaseId) => _getLeaseFaults().ExpireLeaseAsync((ulong)leaseId);

    /// <summary>
    /// Ends a simulated loss of the leader, discards the unused faults, and resumes all paused calls.
    /// </summary>
    public void Reset()
    {
        List<PausedCall> pausedCalls;
        lock (_lock)
        {
            _isLeaderLost = false;
            _pendingFaults.Clear();
            pausedCalls = [.. _pausedCalls];
            _pausedCalls.Clear();
        }

        pausedCalls.ForEach(call => call.Resume()); // This runs outside the lock, as a resumed call may add a fault.
    }

    internal bool IsLeaderLost => _isLeaderLost;

    /// <summary>Takes the next fault from the queue, so that a new call can use it.</summary>
    internal Fault DequeueFault()
    {
        lock (_lock)
        {
            return _pendingFaults.TryDequeue(out var fault) ? fault : default;
        }
    }

    private void EnqueueFaults(FaultKind kind, int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        lock (_lock)
        {
            for (var call = 0; call < count; call++)
            {
                _pendingFaults.Enqueue(new Fault(kind));
            }
        }
    }
}

/// <summary>A call that is held on its way to the member until the test resumes it.</summary>
public sealed class PausedCall
{
    private readonly TaskCompletionSource _pausedCompletionSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _resumedCompletionSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    internal PausedCall() { }

    /// <summary>Gets a task that completes when the client has sent the call. The member has not received it.</summary>
    public Task WhenPaused => _pausedCompletionSource.Task;

    /// <summary>Lets the call continue. If the call has not been made yet, it will not pause.</summary>
    public void Resume() => _resumedCompletionSource.TrySetResult();

    internal Task PauseAsync()
    {
        _pausedCompletionSource.TrySetResult();
        return _resumedCompletionSource.Task;
    }
}

/// <summary>The fault of one call. The default value means no fault.</summary>
internal readonly record struct Fault(FaultKind Kind, PausedCall? PausedCall = null);

internal enum FaultKind
{
    None,
    Unavailable,
    RequestDropped,
    ResponseDropped,
    Paused,
}
