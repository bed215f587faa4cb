using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Decides whether a member is ready. All health checks use this type.</summary>
/// <remarks>
/// The probe is submitted as a linearizable read, so it detects a lost quorum even on an idle member. The member is
/// ready if a quorum confirms the read in time, the member is running, and its log backend accepts commands.
/// </remarks>
/// <param name="lifecycle">The state machine that knows whether the member is running.</param>
/// <param name="getTime">Reads the member's monotonic clock.</param>
/// <param name="timeout">How long to wait for a quorum to confirm the read.</param>
/// <param name="onCompleted">Receives the result, exactly once.</param>
public sealed class ReadinessProbe(
    LifecycleMachine lifecycle,
    Func<Instant> getTime,
    TimeSpan timeout,
    Action<Readiness> onCompleted
) : IStateReadCallback
{
    private readonly Instant _deadline = getTime() + timeout;

    /// <summary>The request to submit to the member.</summary>
    public ReadInput CreateInput() => new(this, IsLocal: false, _deadline);

    public void OnReadReady(IStateView state)
    {
        var reason = lifecycle.Status.Rejection ?? lifecycle.Progress.BackendHealth.CommandRejection;
        onCompleted(new Readiness(reason));
    }

    public void OnFailed(in Failure failure)
    {
        if (getTime() < _deadline)
        {
            onCompleted(new Readiness(failure.Reason));
            return;
        }

        // Prefer the backend's reason for rejecting commands, because it is more specific than the timeout message.
        var reason = lifecycle.Progress.BackendHealth.CommandRejection
            ?? lifecycle.Options.LogBackend.DescribeBarrierTimeout(timeout);
        onCompleted(new Readiness(reason, HasTimedOut: true));
    }
}

/// <summary>The result of a <see cref="ReadinessProbe"/>.</summary>
/// <param name="NotReadyReason">Why the member is not ready, or null if it is.</param>
/// <param name="HasTimedOut">Whether the probe's linearizable read timed out.</param>
public readonly record struct Readiness(string? NotReadyReason, bool HasTimedOut = false);
