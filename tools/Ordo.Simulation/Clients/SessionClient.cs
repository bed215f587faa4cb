using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A client that uses a session, which lets the cluster deduplicate retries. The client sends up to three concurrent
/// requests, and retries each until a result arrives. Some requests create or remove the client's own sequences. The
/// client sometimes closes its session, or abandons it as a killed process would. The cluster may evict the session.
/// </summary>
internal sealed class SessionClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    private const int MaxRequestsInFlight = 3;

    private readonly SortedDictionary<ulong, Request> _pendingRequests = [];
    private ulong _sessionId;
    private ulong _lastRequestNumber;
    private bool _isSessionEvicted;
    private int _scratchSequenceIndex;

    private sealed class Request(ulong number, Command command, ulong startPosition)
    {
        public ulong Number { get; } = number;

        public Command Command { get; } = command;

        public ulong AcknowledgedPositionAtStart { get; } = startPosition;

        public int AttemptsInFlight { get; set; }

        public int AttemptCount { get; set; }

        public bool HasReceivedResult { get; set; }
    }

    protected override void SendNextRequest()
    {
        if (_sessionId == 0 || _isSessionEvicted || ShouldBecomeIdle())
        {
            OpenSession();
        }
        else if (Random.Next(60) == 0)
        {
            CloseSession();
        }
        else if (ShouldBecomeIdle())
        {
            var acknowledgment = new AcknowledgeResponsesCommand(_sessionId, _lastRequestNumber + 1);
            SendCommand(PickHost(), acknowledgment, sessionRequestId: null, (_, _, _) => ScheduleNextRequest());
        }
        else
        {
            for (var remaining = Random.NextInRange(1, MaxRequestsInFlight); remaining > 0; remaining--)
            {
                StartRequest();
            }
        }
    }

    private bool ShouldBecomeIdle() => World.Profile.HasIdleSessions && Random.Next(15) == 0;

    private void OpenSession() =>
        SendCommand(PickHost(), new CreateSessionCommand(), sessionRequestId: null, (attempt, outcome, result) =>
        {
            if (outcome == AttemptOutcome.Completed)
            {
                World.Checkers.LinearizabilityChecker.OnCommandCompleted(
                    attempt.AcknowledgedPositionAtStart,
                    result.GetPayload<OpenedSession>().SessionId,
                    "the opening of a session"
                );
                _sessionId = result.GetPayload<OpenedSession>().SessionId;
                _lastRequestNumber = 0;
                _isSessionEvicted = false;
            }
            else if (IsStopping)
            {
                RetryLater(OpenSession);
                return;
            }

            ScheduleNextRequest();
        });

    private void CloseSession() =>
        SendCommand(PickHost(), new DeleteSessionCommand(_sessionId), sessionRequestId: null, (_, _, _) =>
        {
            _sessionId = 0; // The session is abandoned even if the command failed.
            ScheduleNextRequest();
        });

    private void StartRequest()
    {
        var request = new Request(
            ++_lastRequestNumber,
            PickCommand(),
            World.Checkers.LinearizabilityChecker.HighestAcknowledgedPosition
        );
        _pendingRequests.Add(request.Number, request);
        SendAttempt(request);
        if (Random.NextBool(0.1))
        {
            SendAttempt(request);
        }
    }

    private void SendAttempt(Request request)
    {
        request.AttemptsInFlight++;
        request.AttemptCount++;
        var requestId = new SessionRequestId(_sessionId, request.Number, _pendingRequests.Keys.First());
        SendCommand(PickHost(), request.Command, requestId, (_, outcome, result) =>
            OnAttemptCompleted(request, requestId, outcome, result)
        );
    }

    private void OnAttemptCompleted(
        Request request,
        SessionRequestId requestId,
        AttemptOutcome outcome,
        in CommandResult result
    )
    {
        request.AttemptsInFlight--;
        if (outcome == AttemptOutcome.Completed)
        {
            CheckResponse(request, requestId, result);
        }

        if (request.AttemptsInFlight > 0)
        {
            return;
        }

        if (!request.HasReceivedResult)
        {
            RetryLater(() => SendAttempt(request));
            return;
        }

        _pendingRequests.Remove(request.Number);
        if (_pendingRequests.Count == 0)
        {
            ScheduleNextRequest();
        }
    }

    private void CheckResponse(Request request, SessionRequestId requestId, in CommandResult result)
    {
        if (result.Status is CommandStatus.SessionWindowExceeded or CommandStatus.ResponseDiscarded)
        {
            throw new InvariantViolationException(
                nameof(ExactlyOnceChecker),
                $"request {requestId.RequestNumber} of session {requestId.SessionId} returned {result.Status}"
            );
        }

        if (result.ExceedsResponseQuota)
        {
            World.Counters.RequestsThrottled++;
            return;
        }

        request.HasReceivedResult = true;
        if (result.Status == CommandStatus.SessionNotFound)
        {
            OnSessionEvicted(request, requestId);
            return;
        }

        if (result.ExceedsBudget)
        {
            return; // The command had no effect, and its result is not stored.
        }

        var execution = World.Checkers.ExactlyOnceChecker.CheckResponse(requestId, result);
        World.Checkers.LinearizabilityChecker.OnCommandCompleted(
            request.AcknowledgedPositionAtStart,
            execution.Position,
            $"request {requestId.RequestNumber} of session {requestId.SessionId}"
        );
    }

    /// <summary>Checks that a request with a single attempt could safely be repeated in a new session.</summary>
    private void OnSessionEvicted(Request request, SessionRequestId requestId)
    {
        _isSessionEvicted = true;
        World.Counters.RequestsInEvictedSessions++;
        if (!World.Checkers.ExactlyOnceChecker.WasExecuted(requestId))
        {
            return;
        }

        World.Counters.ExecutedRequestsRetriedAfterEviction++;
        if (request.AttemptCount == 1)
        {
            throw new InvariantViolationException(
                nameof(ExactlyOnceChecker),
                $"request {requestId.RequestNumber} of session {requestId.SessionId} took effect, although its only "
                    + "attempt did not find the session"
            );
        }
    }

    private Command PickTopicCommand() =>
        Random.Next(12) switch
        {
            0 when Random.NextBool(0.5) => GenerateRetentionUpdate(ShortLivedTopicName),
            0 => new CreateTopicCommand(ShortLivedTopicName, PickRetention()),
            1 => new DeleteTopicCommand(ShortLivedTopicName),
            2 => GenerateRetentionUpdate(RetentionTopicName),
            < 7 => ExpectOffsetEveryThirdTime(GeneratePublishCommand(ShortLivedTopicName)),
            _ => ExpectOffsetEveryThirdTime(GeneratePublishCommand()),
        };

    /// <summary>
    /// Makes a publish command conditional on the topic's current next offset, if the request number is a multiple of
    /// three. The command is then rejected if another publish to the topic is applied first.
    /// </summary>
    private PublishCommand ExpectOffsetEveryThirdTime(PublishCommand publish) =>
        _lastRequestNumber % 3 == 0
            ? publish with
            {
                ExpectedOffset = World.Checkers.TopicOffsetChecker.GetNextOffset(publish.TopicName),
            }
            : publish;

    private Command PickCommand()
    {
        if (ShouldPublishThisTime)
        {
            return PickTopicCommand();
        }

        var scratch = $"scratch-{ClientNumber}-{_scratchSequenceIndex}";
        switch (Random.Next(8))
        {
            case 0:
                return new CreateSequenceCommand(scratch, Random.NextInRange(1, 1000), Random.NextInRange(1, 3));
            case 1:
                return new NextIdsCommand(scratch, PickIdCount(), CreateIfMissing: false);
            case 2:
                _scratchSequenceIndex += Random.Next(2);
                return new DeleteSequenceCommand(scratch, Purge: true);
            default:
                return new NextIdsCommand(PickSequenceName(), PickIdCount());
        }
    }
}
