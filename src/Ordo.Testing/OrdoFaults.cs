namespace Ordo.Testing;

/// <summary>What goes wrong with the calls of a test member.</summary>
/// <remarks>
/// Each call that takes ids, creates, changes or removes uses up one fault, in the order they were set. Reads and
/// checkpoints use none. A call ends as it does in production when its whole time-out has passed, but at once. All
/// methods may be called from any thread.
/// </remarks>
public sealed class OrdoFaults
{
    private readonly Lock _lock = new();
    private readonly Queue<Fault> _pendingFaults = new();
    private readonly List<PausedCall> _pausedCalls = [];
    private volatile bool _isLeaderLost;

    internal OrdoFaults() { }

    /// <summary>How many faults are set and not used up.</summary>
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
    /// The next calls are refused as a busy cluster refuses them: <c>OrdoUnavailableException</c>, and nothing happens.
    /// </summary>
    /// <param name="count">How many, at least 1.</param>
    public void FailAsUnavailable(int count = 1) => EnqueueFaults(FaultKind.Unavailable, count);

    /// <summary>
    /// The next calls are lost on their way to the cluster: <c>OrdoOutcomeUnknownException</c>, and nothing happened.
    /// </summary>
    /// <param name="count">How many, at least 1.</param>
    public void DropRequests(int count = 1) => EnqueueFaults(FaultKind.RequestDropped, count);

    /// <summary>The next calls take effect, and their answers are lost: <c>OrdoOutcomeUnknownException</c>.</summary>
    /// <remarks>With a key, asking again gets the same ids.</remarks>
    /// <param name="count">How many, at least 1.</param>
    public void DropResponses(int count = 1) => EnqueueFaults(FaultKind.ResponseDropped, count);

    /// <summary>
    /// The next call waits on its way until it is released; cancelled meanwhile: <c>OrdoCanceledException</c>.
    /// </summary>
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
    /// From now on nobody leads: every call is not done, linearizable reads included, until <see cref="Reset"/>.
    /// </summary>
    /// <remarks>
    /// Local reads and the cluster's description are answered, as in production. Faults that are set wait meanwhile.
    /// </remarks>
    public void LoseLeader() => _isLeaderLost = true;

    /// <summary>
    /// Everything is well: the leader is back, faults not used up are forgotten, and held calls go on.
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

        pausedCalls.ForEach(call => call.Resume()); // Outside the lock: what goes on may set the next fault.
    }

    internal bool IsLeaderLost => _isLeaderLost;

    /// <summary>The fault of the call that is made now.</summary>
    internal Fault DequeueFault()
    {
        lock (_lock)
        {
            return _isLeaderLost ? new Fault(FaultKind.Unavailable)
                : _pendingFaults.TryDequeue(out var fault) ? fault
                : default;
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

/// <summary>A call that stops on its way to the member until the test lets it go on.</summary>
public sealed class PausedCall
{
    private readonly TaskCompletionSource _pausedCompletionSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _resumedCompletionSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    internal PausedCall() { }

    /// <summary>Completes when the call has stopped: it has left its caller, and the member has not seen it.</summary>
    public Task WhenPaused => _pausedCompletionSource.Task;

    /// <summary>Lets the call go on, also one that comes later.</summary>
    public void Resume() => _resumedCompletionSource.TrySetResult();

    internal Task SignalPausedAndWaitForResumeAsync()
    {
        _pausedCompletionSource.TrySetResult();
        return _resumedCompletionSource.Task;
    }
}

/// <summary>One fault that is set for a call to come.</summary>
internal readonly record struct Fault(FaultKind Kind, PausedCall? PausedCall = null);

/// <summary>What becomes of one call.</summary>
internal enum FaultKind
{
    None,
    Unavailable,
    RequestDropped,
    ResponseDropped,
    Paused,
}
