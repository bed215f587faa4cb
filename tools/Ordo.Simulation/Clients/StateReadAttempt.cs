using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One read of a member's state. It is a local read by default.</summary>
/// <param name="read">Reads the state, and returns the action to run when the response reaches the client.</param>
/// <param name="onFailed">Runs if the read fails or times out.</param>
internal sealed class StateReadAttempt(
    SimulationWorld world,
    SimulatedHost target,
    Func<IStateView, Action> read,
    Action onFailed,
    bool isLocal = true
) : RequestAttempt(world, target), IStateReadCallback
{
    public void OnReadReady(IStateView state)
    {
        World.Counters.StateReadsServed++;
        CompleteAfterNetworkDelay(read(state));
    }

    public void OnFailed(in Failure failure) => CompleteAfterNetworkDelay(onFailed);

    protected override MemberInput CreateMemberInput(Instant deadline) => new ReadInput(this, isLocal, deadline);

    protected override void OnConnectionRefused() => onFailed();

    protected override void OnTimedOut() => onFailed();
}
