using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One read of a sequence at one member.</summary>
internal sealed class SequenceReadAttempt(
    SimulationWorld world,
    SimulatedHost target,
    string name,
    bool isLocal,
    Action onCompleted
) : RequestAttempt(world, target), IReadCallback
{
    private readonly bool _isDuringLeaderFault = world.Faults.IsFaultyLeader(target.Id);

    public void Run(OrdoState state)
    {
        var position = state.Position;
        long? last = state.Sequences.TryGet(name, out var info) ? info.LastId : null;
        if (isLocal)
        {
            World.Checkers.ReadValues.CheckLocalRead($"M{Target.Id} boot {Incarnation}", position); // Now: answers may overtake each other on their way.
        }

        CompleteAfterNetworkDelay(() => CheckResult(position, last));
    }

    public void OnFailed(in Failure failure) => CompleteAfterNetworkDelay(() => Finish("failed"));

    protected override MemberInput CreateInput(Instant deadline) => new ReadInput(this, isLocal, deadline);

    protected override void OnConnectionRefused() => Finish("refused");

    protected override void OnTimedOut() => Finish("timed out");

    private void CheckResult(ulong position, long? last)
    {
        World.Checkers.ReadValues.CheckRead(name, position, last);
        if (!isLocal)
        {
            World.Checkers.Linearizability.OnReadCompleted(
                StartPosition,
                position,
                $"a read of {name} at M{Target.Id}"
            );
            World.Counters.ReadsCompleted++;
            World.Counters.ReadsDuringLeaderFault += _isDuringLeaderFault ? 1 : 0;
            World.Counters.ReadsAfterLeaderFault +=
                !_isDuringLeaderFault && World.Faults.WasFaultyLeader(Target.Id) ? 1 : 0;
        }

        Finish($"{last} at position {position}");
    }

    private void Finish(string description)
    {
        World.Counters.LinearizableReads += isLocal ? 0 : 1;
        World.Counters.LocalReads += isLocal ? 1 : 0;
        World.Trace.WriteLine($"#{Number} read of {name} at M{Target.Id}, local {isLocal}: {description}");
        onCompleted();
    }
}
