using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Sends commands with an idempotency key and retries them on any member, sometimes concurrently. It also resends
/// completed requests, and reuses keys for different requests on purpose.
/// </summary>
internal sealed class IdempotencyKeyClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    private readonly List<Command> _completedCommands = [];
    private int _generatedKeyCount;

    private sealed class Request(Command command, ulong startPosition)
    {
        public Command Command { get; } = command;

        /// <summary>
        /// How many commands the clients knew to be executed when this request was first sent. For example, 5 means
        /// that the request must execute as the cluster's sixth command or later.
        /// </summary>
        public ulong AcknowledgedPositionAtStart { get; } = startPosition;

        public int AttemptsInFlight { get; set; }

        public bool HasReceivedResult { get; set; }

        public bool MayHaveBeenApplied { get; set; }
    }

    protected override void SendNextRequest()
    {
        switch (Random.Next(10))
        {
            case 0 when _completedCommands.Count > 0:
                ResendCompletedRequest(_completedCommands[Random.Next(_completedCommands.Count)]);
                break;
            case 1 when _completedCommands.Count > 0:
                ReuseKeyForDifferentRequest(_completedCommands[Random.Next(_completedCommands.Count)]);
                break;
            default:
                var key = $"{ClientNumber}-{++_generatedKeyCount}";
                StartRequest(
                    ShouldPublishThisTime
                        ? GeneratePublishCommand(key: key)
                        : new NextIdsCommand(PickSequenceName(), PickIdCount(), IdempotencyKey: key)
                );
                break;
        }
    }

    private void StartRequest(Command command)
    {
        var request = new Request(command, World.Checkers.LinearizabilityChecker.HighestAcknowledgedPosition);
        if (command is NextIdsCommand { Count: 1 } next && World.Profile.HasBatches && _generatedKeyCount % 2 == 0)
        {
            SendMerged(request, next);
        }

        SendAttempt(request);
        if (Random.NextBool(0.1))
        {
            SendAttempt(request);
        }
    }

    /// <summary>Races the request with a command that has its key twice, a used key and a new one.</summary>
    private void SendMerged(Request request, NextIdsCommand next)
    {
        var key = next.IdempotencyKey!;
        var used = _completedCommands.OfType<NextIdsCommand>().LastOrDefault(other => other.Name == next.Name);
        string[] keys = [used?.IdempotencyKey ?? key, key, key, $"{key}-other"];
        var merged = new NextGroupCommand([.. keys.Select(other => next with { IdempotencyKey = other })]);
        request.MayHaveBeenApplied = true;
        request.AttemptsInFlight++;
        SendCommand(PickHost(), merged, sessionRequestId: null, (_, _, _) =>
            OnAttemptCompleted(request, AttemptOutcome.Unavailable, result: default)
        );
    }

    private void SendAttempt(Request request)
    {
        request.AttemptsInFlight++;
        SendCommand(PickHost(), request.Command, sessionRequestId: null, (_, outcome, result) =>
            OnAttemptCompleted(request, outcome, result)
        );
    }

    private void OnAttemptCompleted(Request request, AttemptOutcome outcome, in CommandResult result)
    {
        request.AttemptsInFlight--;
        var isQuotaExceeded = result.ExceedsBudget;
        request.MayHaveBeenApplied |= outcome != AttemptOutcome.Unavailable && !isQuotaExceeded;
        if (outcome == AttemptOutcome.Completed && !isQuotaExceeded)
        {
            CheckResponse(request.Command, request.AcknowledgedPositionAtStart, result);
            if (!request.HasReceivedResult)
            {
                _completedCommands.Add(request.Command);
            }

            request.HasReceivedResult = true;
        }

        if (request.AttemptsInFlight > 0)
        {
            return;
        }

        if (request.HasReceivedResult)
        {
            ScheduleNextRequest();
        }
        else if (isQuotaExceeded || (!IsStopping && Random.NextBool(0.1)))
        {
            AbandonRequest(request);
        }
        else
        {
            RetryLater(() => SendAttempt(request));
        }
    }

    private void AbandonRequest(Request request)
    {
        if (!request.MayHaveBeenApplied)
        {
            var (name, key) = ExactlyOnceChecker.GetScopedIdempotencyKey(request.Command)!.Value;
            World.AddFinalCheck(() => World.Checkers.ExactlyOnceChecker.CheckNeverApplied(name, key));
        }

        ScheduleNextRequest();
    }

    private void CheckResponse(Command command, ulong startPosition, in CommandResult result)
    {
        var (name, key) = ExactlyOnceChecker.GetScopedIdempotencyKey(command)!.Value;
        if (result.Status != CommandStatus.Ok)
        {
            throw new InvariantViolationException(
                nameof(ExactlyOnceChecker),
                $"key {key} of {name} returned {result.Status}"
            );
        }

        var execution = World.Checkers.ExactlyOnceChecker.CheckResponse(name, key, result);
        World.Checkers.LinearizabilityChecker.OnCommandCompleted(
            startPosition,
            execution.Position,
            $"key {key} of {name}"
        );
    }

    /// <summary>
    /// Gives about half of the retried publish commands an expected offset that is already taken. The cluster would
    /// reject a new command with that offset, but a retry must still get the original result.
    /// </summary>
    private Command ExpectTakenOffset(Command command) =>
        command is PublishCommand publish && _generatedKeyCount % 2 == 0
            ? publish with
            {
                ExpectedOffset = 1,
            }
            : command;

    private void ResendCompletedRequest(Command command) =>
        SendCommand(PickHost(), ExpectTakenOffset(command), sessionRequestId: null, (_, outcome, result) =>
        {
            if (outcome == AttemptOutcome.Completed)
            {
                CheckResponse(command, startPosition: 0, result);
            }

            ScheduleNextRequest();
        });

    private void ReuseKeyForDifferentRequest(Command command) =>
        SendCommand(PickHost(), CreateConflictingCommand(command), sessionRequestId: null, (_, outcome, result) =>
        {
            if (outcome == AttemptOutcome.Completed && result.Status != CommandStatus.IdempotencyKeyReused)
            {
                throw new InvariantViolationException(
                    nameof(ExactlyOnceChecker),
                    $"the key of {command} was used for another request and returned {result.Status}"
                );
            }

            ScheduleNextRequest();
        });

    private Command CreateConflictingCommand(Command command) =>
        command switch
        {
            NextIdsCommand next => next with { Count = next.Count + 1 },
            PublishCommand publish => publish with { Messages = [GenerateMessage()] },
            _ => command,
        };
}
