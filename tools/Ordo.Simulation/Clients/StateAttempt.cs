using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One read of what a member has, mostly without asking others.</summary>
/// <param name="read">Looks, and gives what the client does once the answer has come back to it.</param>
/// <param name="failed">There is no answer: the member has ended, or is silent.</param>
internal sealed class StateAttempt(
    World world,
    Host target,
    Func<OrdoState, Action> read,
    Action failed,
    bool local = true
) : Attempt(world, target), IReadCaller
{
    public void Run(OrdoState state)
    {
        World.Counters.TopicReads++;
        AfterTravel(read(state));
    }

    public void Failed(in Failure failure) => AfterTravel(failed);

    protected override MemberInput Input(Instant deadline) => new ReadInput(this, local, deadline);

    protected override void Refused() => failed();

    protected override void TimedOut() => failed();
}
