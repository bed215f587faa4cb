using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Asks for ids, and publishes, without a key: it tries once and takes an unknown outcome as it is.</summary>
internal sealed class PlainClient(World world, int number) : Client(world, number)
{
    protected override void Ask()
    {
        if (Publishes)
        {
            Publish(PickPublication());
            return;
        }

        var command = new NextCommand(PickName(), PickCount());
        Try(Pick(), command, session: null, (attempt, ending, result) =>
        {
            Ended(attempt, command, ending, result);
            Think();
        });
    }

    private void Publish(PublishCommand command) => Try(Pick(), command, session: null, (attempt, ending, result) =>
        {
            if (ending == Ending.Answered && result.Status == CommandStatus.Ok)
            {
                World.Checks.RealTime.CommandAnswered(
                    attempt.Floor,
                    World.Checks.Offsets.Told(command, result).Position,
                    $"a publication to {command.Topic}"
                );
            }

            Think();
        });

    private void Ended(CommandAttempt attempt, NextCommand command, Ending ending, in CommandResult result)
    {
        var checks = World.Checks;
        if (ending == Ending.Answered)
        {
            var execution = checks.Ids.Told(command.Name, result);
            checks.RealTime.CommandAnswered(
                attempt.Floor,
                execution.Position,
                $"{result.First}..{result.Last} of {command.Name}"
            );
        }

        if (ending != Ending.NotDone && attempt.Boot > 0)
        {
            checks.Once.PlainEnded(attempt.Target.Id, attempt.Boot, command, acknowledged: ending == Ending.Answered);
        }
    }
}
