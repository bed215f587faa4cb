using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// INVARIANTS 12 to 15: each origin, key and (session, number) is executed once, in the order of its member's numbers;
/// every answer to a request is that of the one execution; what was refused as not done has no effect.
/// </summary>
internal sealed class ExactlyOnceChecker
{
    private readonly Dictionary<(MemberId Member, ulong Incarnation), ulong> _lastCommandNumberByIncarnation = [];
    private readonly Dictionary<(string Name, string Key), CommandExecution> _executionsByIdempotencyKey = [];
    private readonly Dictionary<(ulong Session, ulong Number), CommandExecution> _executionsBySessionRequest = [];
    private readonly Dictionary<
        (MemberId Member, ulong Incarnation, string Name, int Count),
        AtMostOnceRequestCounts
    > _atMostOnceRequestCounts = [];

    /// <summary>
    /// Requests without key and session at one life of a member: how many took effect, and how many may have.
    /// </summary>
    private sealed class AtMostOnceRequestCounts
    {
        public int AppliedCount { get; set; }

        public int AcknowledgedCount { get; set; }

        public int UnknownOutcomeCount { get; set; }
    }

    /// <summary>
    /// Whose key a command carries: keys of sequences and of topics have nothing to do with each other.
    /// </summary>
    public static (string Name, string Key)? GetScopedIdempotencyKey(Command command) =>
        command switch
        {
            NextIdsCommand { IdempotencyKey: { } key } next => (next.Name, key),
            IssueNumbersCommand { IdempotencyKey: { } key } issue => (issue.RegisterName, key),
            PublishCommand { IdempotencyKey: { } key } publish => ("/" + publish.TopicName, key),
            _ => null,
        };

    /// <summary>Checks only the origin, for a command whose keys and sessions are misused on purpose.</summary>
    public void CheckCommandNumberIsConsecutive(CommandExecution execution)
    {
        var envelope = execution.Envelope;
        var incarnation = (envelope.Origin.Member, envelope.Origin.Incarnation);
        if (envelope.Origin.CommandNumber != _lastCommandNumberByIncarnation.GetValueOrDefault(incarnation) + 1)
        {
            throw CreateViolation(
                $"origin {envelope.Origin} took effect after number {_lastCommandNumberByIncarnation.GetValueOrDefault(incarnation)}"
            );
        }

        _lastCommandNumberByIncarnation[incarnation] = envelope.Origin.CommandNumber;
    }

    /// <summary>A command took effect.</summary>
    public void OnCommandApplied(CommandExecution execution)
    {
        CheckCommandNumberIsConsecutive(execution);
        var envelope = execution.Envelope;
        if (envelope.SessionRequestId is { } session)
        {
            OnAppliedInSession(session, execution);
        }
        else if (GetScopedIdempotencyKey(envelope.Command) is { } key)
        {
            OnAppliedWithIdempotencyKey(key, execution);
        }
        else if (envelope.Command is NextIdsCommand plain && execution.IssuesNewIds)
        {
            GetOrCreateRequestCounts(
                envelope.Origin.Member,
                envelope.Origin.Incarnation,
                plain.Name,
                plain.Count
            ).AppliedCount++;
        }
    }

    /// <summary>A keyed request is answered: gives the execution that it must be the answer of.</summary>
    public CommandExecution CheckResponse(string name, string key, in CommandResult result)
    {
        var original = _executionsByIdempotencyKey.GetValueOrDefault((name, key))
            ?? throw CreateViolation($"key {key} of {name} was answered and never took effect");
        return CheckSameResult(original, result, $"key {key} of {name}");
    }

    /// <summary>A session's request is answered: gives the execution that it must be the answer of.</summary>
    public CommandExecution CheckResponse(SessionRequestId request, in CommandResult result)
    {
        var description = $"request {request.RequestNumber} of session {request.SessionId}";
        var original = _executionsBySessionRequest.GetValueOrDefault((request.SessionId, request.RequestNumber))
            ?? throw CreateViolation($"{description} was answered and never took effect");
        return CheckSameResult(original, result, description);
    }

    /// <summary>A request under a key that was used for something else is refused.</summary>
    public void CheckKeyReuseRejection(string name, string key)
    {
        if (!_executionsByIdempotencyKey.ContainsKey((name, key)))
        {
            throw CreateViolation($"key {key} of {name} was refused as used for another request, but was never used");
        }
    }

    /// <summary>A request without key and session ended: with an answer, or with an unknown outcome.</summary>
    public void OnAtMostOnceRequestCompleted(
        MemberId member,
        ulong incarnation,
        NextIdsCommand command,
        bool acknowledged
    )
    {
        var counts = GetOrCreateRequestCounts(member, incarnation, command.Name, command.Count);
        counts.AcknowledgedCount += acknowledged ? 1 : 0;
        counts.UnknownOutcomeCount += acknowledged ? 0 : 1;
    }

    /// <summary>Every attempt of a keyed request was refused as not done.</summary>
    public void CheckNeverApplied(string name, string key)
    {
        if (_executionsByIdempotencyKey.ContainsKey((name, key)))
        {
            throw CreateViolation($"key {key} of {name} was refused as not done each time, and took effect");
        }
    }

    /// <summary>Everything is over: nothing took effect that nobody asked for or that was refused.</summary>
    public void CheckFinalState()
    {
        foreach (var ((member, incarnation, name, count), counts) in _atMostOnceRequestCounts)
        {
            if (
                counts.AppliedCount < counts.AcknowledgedCount
                || counts.AppliedCount > counts.AcknowledgedCount + counts.UnknownOutcomeCount
            )
            {
                throw CreateViolation(
                    $"of the requests for {count} of {name} at M{member} (boot {incarnation}) {counts.AcknowledgedCount} were answered and {counts.UnknownOutcomeCount} unknown, "
                        + $"but {counts.AppliedCount} took effect"
                );
            }
        }
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(ExactlyOnceChecker), description);

    private static CommandExecution CheckSameResult(
        CommandExecution original,
        in CommandResult response,
        string description
    ) =>
        original.Result with { Replay = ReplaySource.None } == response with { Replay = ReplaySource.None }
            ? original
            : throw CreateViolation($"{description} was answered {response}, but it got {original.Result}");

    private void OnAppliedWithIdempotencyKey((string Name, string Key) key, CommandExecution execution)
    {
        var result = execution.Result;
        if (
            result is { Status: CommandStatus.Ok, IsReplayed: false }
            && !_executionsByIdempotencyKey.TryAdd(key, execution)
        )
        {
            throw CreateViolation(
                $"key {key.Key} of {key.Name} took effect at position {_executionsByIdempotencyKey[key].Position} and again at {execution.Position}"
            );
        }

        if (result is { Status: CommandStatus.Ok, IsReplayed: true })
        {
            CheckResponse(key.Name, key.Key, result);
        }
        else if (result.Status == CommandStatus.IdempotencyKeyReused)
        {
            CheckKeyReuseRejection(key.Name, key.Key);
        }
    }

    private void OnAppliedInSession(SessionRequestId request, CommandExecution execution)
    {
        if (execution.Result.IsReplayed)
        {
            CheckResponse(request, execution.Result);
        }
        else if (
            execution.Result.Status
                is not (
                    CommandStatus.SessionNotFound
                    or CommandStatus.SessionWindowExceeded
                    or CommandStatus.ResponseDiscarded
                )
            && !execution.Result.ExceedsMessageQuota
            && !_executionsBySessionRequest.TryAdd((request.SessionId, request.RequestNumber), execution)
        )
        {
            throw CreateViolation(
                $"request {request.RequestNumber} of session {request.SessionId} took effect twice, again at position {execution.Position}"
            );
        }
    }

    private AtMostOnceRequestCounts GetOrCreateRequestCounts(MemberId member, ulong incarnation, string name, int count)
    {
        if (!_atMostOnceRequestCounts.TryGetValue((member, incarnation, name, count), out var counts))
        {
            _atMostOnceRequestCounts[(member, incarnation, name, count)] = counts = new AtMostOnceRequestCounts();
        }

        return counts;
    }
}
