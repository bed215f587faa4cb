using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Sends generated commands of every kind, runs every kind of read at single members, and takes backups. It tries each
/// request once and expects nothing of the result. The checkers look at what was applied.
/// </summary>
internal sealed class RandomClient(World world, int number, CommandGenerator generator) : Client(world, number)
{
    protected override void Ask()
    {
        if (Random.Chance(0.005))
        {
            Read(state => World.Backups.Add(new Backup(state)), local: false);
        }
        else if (Random.Chance(0.2))
        {
            Read(state => StateReads.Pick(Random).Run(state, Random), local: Random.Chance(0.5));
        }
        else
        {
            Send(generator.Next(World.Checks.Snapshots!.Readable));
        }
    }

    private void Send(GeneratedRequest request) =>
        Try(
            Pick(),
            request.Command,
            request.Session,
            (_, _, result) =>
            {
                generator.OnResult(request.Command, result);
                World.Counters.RequestsFenced += result.Status == CommandStatus.Restored ? 1 : 0;
                Think();
            },
            request.Principal
        );

    private void Read(Action<OrdoState> read, bool local)
    {
        Action Run(OrdoState state)
        {
            read(state);
            return Think;
        }

        new StateAttempt(World, Pick(), Run, failed: Think, local).Start(PickDeadline());
    }
}
