using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Requests IDs and publishes without an idempotency key. It never retries.</summary>
internal sealed class AtMostOnceClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    protected override void SendNextRequest()
    {
        if (ShouldPublishThisTime)
        {
            Publish(GeneratePublishCommand());
            return;
        }

        var command = new NextIdsCommand(PickSequenceName(), PickIdCount());
        SendCommand(PickHost(), command, sessionRequestId: null, (attempt, outcome, result) =>
        {
            OnNextIdsAttemptCompleted(attempt, command, outcome, result);
            ScheduleNextRequest();
        });
    }

    private void Publish(PublishCommand command) =>
        SendCommand(PickHost(), command, sessionRequestId: null, (attempt, outcome, result) =>
        {
            if (outcome == AttemptOutcome.Completed && result.Status == CommandStatus.Ok)
            {
                World.Checkers.LinearizabilityChecker.OnCommandCompleted(
                    attempt.AcknowledgedPositionAtStart,
                    World.Checkers.TopicOffsetChecker.CheckPublishResponse(command, result).Position,
                    $"a publication to {command.TopicName}"
                );
            }

            ScheduleNextRequest();
        });

    private void OnNextIdsAttemptCompleted(
        CommandAttempt attempt,
        NextIdsCommand command,
        AttemptOutcome outcome,
        in CommandResult result
    )
    {
        if (result.ExceedsBudget)
        {
            return; // The command had no effect.
        }

        var checkers = World.Checkers;
        if (outcome == AttemptOutcome.Completed)
        {
            var execution = checkers.IdOrderChecker.CheckResponse(command.Name, result);
            checkers.LinearizabilityChecker.OnCommandCompleted(
                attempt.AcknowledgedPositionAtStart,
                execution.Position,
                $"{result.Ids.FirstId}..{result.Ids.LastId} of {command.Name}"
            );
        }

        if (outcome != AttemptOutcome.Unavailable && attempt.TargetIncarnation > 0)
        {
            checkers.ExactlyOnceChecker.OnAtMostOnceRequestCompleted(
                attempt.TargetHost.MemberId,
                attempt.TargetIncarnation,
                command,
                acknowledged: outcome == AttemptOutcome.Completed
            );
        }
    }
}
