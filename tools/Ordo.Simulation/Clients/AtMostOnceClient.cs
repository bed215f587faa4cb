using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Asks for ids, and publishes, without a key: it tries once and takes an unknown outcome as it is.</summary>
internal sealed class AtMostOnceClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    protected override void SendNextRequest()
    {
        if (ShouldPublish)
        {
            Publish(PickPublishCommand());
            return;
        }

        var command = new NextIdsCommand(PickSequenceName(), PickIdCount());
        SendCommand(PickHost(), command, session: null, (attempt, outcome, result) =>
        {
            OnAttemptCompleted(attempt, command, outcome, result);
            ScheduleNextRequest();
        });
    }

    private void Publish(PublishCommand command) =>
        SendCommand(PickHost(), command, session: null, (attempt, outcome, result) =>
        {
            if (outcome == AttemptOutcome.Completed && result.Status == CommandStatus.Ok)
            {
                World.Checkers.Linearizability.OnCommandCompleted(
                    attempt.AcknowledgedPositionAtStart,
                    World.Checkers.TopicOffsetChecker.CheckResponse(command, result).Position,
                    $"a publication to {command.Topic}"
                );
            }

            ScheduleNextRequest();
        });

    private void OnAttemptCompleted(
        CommandAttempt attempt,
        NextIdsCommand command,
        AttemptOutcome outcome,
        in CommandResult result
    )
    {
        var checkers = World.Checkers;
        if (outcome == AttemptOutcome.Completed)
        {
            var execution = checkers.IdOrder.CheckResponse(command.Name, result);
            checkers.Linearizability.OnCommandCompleted(
                attempt.AcknowledgedPositionAtStart,
                execution.Position,
                $"{result.FirstValue}..{result.LastValue} of {command.Name}"
            );
        }

        if (outcome != AttemptOutcome.Unavailable && attempt.TargetIncarnation > 0)
        {
            checkers.ExactlyOnce.OnAtMostOnceRequestCompleted(
                attempt.TargetHost.MemberId,
                attempt.TargetIncarnation,
                command,
                acknowledged: outcome == AttemptOutcome.Completed
            );
        }
    }
}
