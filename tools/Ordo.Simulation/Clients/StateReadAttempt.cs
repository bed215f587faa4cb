using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One read of what a member has, mostly without asking others.</summary>
/// <param name="read">Looks, and gives what the client does once the answer has come back to it.</param>
/// <param name="onFailed">There is no answer: the member has ended, or is silent.</param>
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
