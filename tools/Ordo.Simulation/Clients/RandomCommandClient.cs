using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A client that sends randomly generated commands of every kind, runs every kind of read on individual members, and
/// takes backups. The client sends each request once and does not check the result. Instead, the checkers verify the
/// commands that the cluster applied.
/// </summary>
internal sealed class RandomCommandClient(SimulationWorld world, int number, CommandGenerator generator)
    : SimulatedClient(world, number)
{
    protected override void SendNextRequest()
    {
        if (Random.NextBool(0.005))
        {
            ReadMemberState(state => World.Backups.Add(new InMemoryBackup((OrdoState)state)), isLocal: false);
        }
        else if (Random.NextBool(0.2))
        {
            ReadMemberState(state => StateReads.PickRandom(Random).Run(state, Random), isLocal: Random.NextBool(0.5));
        }
        else
        {
            SendGeneratedRequest(
                generator.GenerateNextRequest(World.Checkers.SnapshotEquivalenceChecker!.NeverReloadedState)
            );
        }
    }

    private void SendGeneratedRequest(GeneratedRequest request) =>
        SendCommand(
            PickHost(),
            request.Command,
            request.SessionRequestId,
            (_, _, result) =>
            {
                generator.RecordOpenedSession(request.Command, result);
                World.Counters.RequestsRejectedAsSuspended += result.Status == CommandStatus.SequenceSuspended ? 1 : 0;
                ScheduleNextRequest();
            },
            request.Principal
        );

    private void ReadMemberState(Action<IStateView> read, bool isLocal)
    {
        Action Run(IStateView state)
        {
            read(state);
            return ScheduleNextRequest;
        }

        new StateReadAttempt(World, PickHost(), Run, onFailed: ScheduleNextRequest, isLocal).Start(
            PickRequestTimeout()
        );
    }
}
