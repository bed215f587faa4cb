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
    private readonly Queue<Fault> _planned = new();
    private readonly List<HeldCall> _held = [];
    private volatile bool _leaderLost;

    internal OrdoFaults() { }

    /// <summary>How many faults are set and not used up.</summary>
    public int Planned
    {
        get
        {
            lock (_lock)
            {
                return _planned.Count;
            }
        }
    }

    /// <summary>
    /// The next calls are refused as a busy cluster refuses them: <c>OrdoNotDoneException</c>, and nothing happens.
    /// </summary>
    /// <param name="calls">How many, at least 1.</param>
    public void Refuse(int calls = 1) => Plan(FaultKind.Refused, calls);

    /// <summary>
    /// The next calls are lost on their way to the cluster: <c>OrdoUnknownException</c>, and nothing happened.
    /// </summary>
    /// <param name="calls">How many, at least 1.</param>
    public void LoseRequests(int calls = 1) => Plan(FaultKind.RequestLost, calls);

    /// <summary>The next calls take effect, and their answers are lost: <c>OrdoUnknownException</c>.</summary>
    /// <remarks>With a key, asking again gets the same ids.</remarks>
    /// <param name="calls">How many, at least 1.</param>
    public void LoseAnswers(int calls = 1) => Plan(FaultKind.AnswerLost, calls);

    /// <summary>
    /// The next call waits on its way until it is released; cancelled meanwhile: <c>OrdoCanceledException</c>.
    /// </summary>
    public HeldCall Hold()
    {
        var held = new HeldCall();
        lock (_lock)
        {
            _planned.Enqueue(new Fault(FaultKind.Held, held));
            _held.Add(held);
        }

        return held;
    }

    /// <summary>
    /// From now on nobody leads: every call is not done, linearizable reads included, until <see cref="Heal"/>.
    /// </summary>
    /// <remarks>
    /// Local reads and the cluster's description are answered, as in production. Faults that are set wait meanwhile.
    /// </remarks>
    public void LoseLeader() => _leaderLost = true;

    /// <summary>
    /// Everything is well: the leader is back, faults not used up are forgotten, and held calls go on.
    /// </summary>
    public void Heal()
    {
        List<HeldCall> held;
        lock (_lock)
        {
            _leaderLost = false;
            _planned.Clear();
            held = [.. _held];
            _held.Clear();
        }

        held.ForEach(call => call.Release()); // Outside the lock: what goes on may set the next fault.
    }

    internal bool LeaderLost => _leaderLost;

    /// <summary>The fault of the call that is made now.</summary>
    internal Fault Take()
    {
        lock (_lock)
        {
            return _leaderLost ? new Fault(FaultKind.Refused)
                : _planned.TryDequeue(out var fault) ? fault
                : default;
        }
    }

    private void Plan(FaultKind kind, int calls)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(calls, 1);
        lock (_lock)
        {
            for (var call = 0; call < calls; call++)
            {
                _planned.Enqueue(new Fault(kind));
            }
        }
    }
}

/// <summary>A call that stops on its way to the member until the test lets it go on.</summary>
public sealed class HeldCall
{
    private readonly TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal HeldCall() { }

    /// <summary>Completes when the call has stopped: it has left its caller, and the member has not seen it.</summary>
    public Task Arrived => _arrived.Task;

    /// <summary>Lets the call go on, also one that comes later.</summary>
    public void Release() => _released.TrySetResult();

    internal Task PassAsync()
    {
        _arrived.TrySetResult();
        return _released.Task;
    }
}

/// <summary>One fault that is set for a call to come.</summary>
internal readonly record struct Fault(FaultKind Kind, HeldCall? Held = null);

/// <summary>What becomes of one call.</summary>
internal enum FaultKind
{
    None,
    Refused,
    RequestLost,
    AnswerLost,
    Held,
}
