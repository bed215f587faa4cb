using Google.Protobuf;
using Ordo.Client;
using Ordo.Client.Requests;

namespace Ordo.Simulation;

/// <summary>One caller of the real client. The <see cref="CallerResultChecker"/> checks its result.</summary>
/// <remarks>
/// The cluster executes each number of a session only once, but the client can give a write several numbers in several
/// sessions. This class therefore remembers all attempts.
/// </remarks>
/// <param name="toResult">Reads the caller's share of a reply, as one of the client's public methods does.</param>
internal sealed class SimulatedWrite(
    SimulationWorld world,
    IMessage request,
    Func<ReplyShare, object?> toResult,
    TimeSpan timeout,
    Action<SimulatedWrite> onEnded
) : WaitingCaller(request, timeout, CancellationToken.None)
{
    private readonly ulong _acknowledgedPositionAtStart = world
        .Checkers
        .LinearizabilityChecker
        .HighestAcknowledgedPosition;
    private readonly List<CallerAttempt> _attempts = [];

    /// <summary>Whether the request is invalid on purpose.</summary>
    public bool IsInvalid { get; init; }

    public IReadOnlyList<CallerAttempt> Attempts => _attempts;

    /// <summary>The unary calls for the same name that had not ended when this unary call began.</summary>
    public IReadOnlyList<SimulatedWrite> Predecessors { get; set; } = [];

    /// <summary>What the caller has received, or null.</summary>
    public object? Result { get; private set; }

    /// <summary>A retry keeps the index of its first attempt, even if earlier callers have left by then.</summary>
    public void RecordAttempt(CallerAttempt attempt)
    {
        if (!_attempts.Exists(earlier => earlier with { Index = attempt.Index } == attempt))
        {
            _attempts.Add(attempt);
        }
    }

    public override void Accept(ReplyShare share) => Result = toResult(share);

    public override void Resume()
    {
        world.Trace.WriteLine($"write {Request} ended: {Failure?.GetType().Name} {Result}");
        var checker = world.Checkers.CallerResultChecker;
        if (Failure is null)
        {
            world.Checkers.LinearizabilityChecker.OnCommandCompleted(
                _acknowledgedPositionAtStart,
                checker.CheckResult(this),
                "a write in a session"
            );
        }
        else if (Failure is OrdoRejectedException rejection)
        {
            checker.CheckRejection(this, rejection);
        }

        world.AddFinalCheck(() => checker.CheckEffectCount(this));
        onEnded(this);
    }
}
