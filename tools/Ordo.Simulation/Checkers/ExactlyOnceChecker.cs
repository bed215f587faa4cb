using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that no request is applied twice. The checker recognizes a request by its idempotency key, or by its serial
/// number in a client session. Each member process also numbers the commands that it proposes, and they must be applied
/// in that order. Every response must match the result of applying the request. A request that failed as unavailable
/// must have no effect.
/// </summary>
internal sealed class ExactlyOnceChecker
{
    private readonly Dictionary<(MemberId Member, ulong Incarnation), ulong> _lastCommandNumberByIncarnation = [];
    private readonly Dictionary<(string Name, string Key), CommandExecution> _executionsByIdempotencyKey = [];
    private readonly Dictionary<(ulong Session, ulong Number), CommandExecution> _executionsBySessionRequest = [];
    private readonly HashSet<ulong> _endedSessionIds = [];
    private readonly Dictionary<
        (MemberId Member, ulong Incarnation, string Name, int Count),
        AtMostOnceRequestCounts
    > _atMostOnceRequestCounts = [];

    /// <summary>
    /// Counts the outcomes of requests at one member process. Only requests without an idempotency key or session
    /// count.
    /// </summary>
    private sealed class AtMostOnceRequestCounts
    {
        public int AppliedCount { get; set; }

        public int AcknowledgedCount { get; set; }

        public int UnknownOutcomeCount { get; set; }
    }

    /// <summary>
    /// Returns a command's idempotency key and the name of its sequence or topic, or null if it has no key. Topic names
    /// get the prefix "/", so that they cannot collide with sequence names. The keys of document numbers can
    /// be trimmed during a run, and are left to <see cref="DocumentKeyChecker"/>.
    /// </summary>
    public static (string Name, string Key)? GetScopedIdempotencyKey(Command command) =>
        command switch
        {
            NextIdsCommand { IdempotencyKey: { } key } next => (next.Name, key),
            PublishCommand { IdempotencyKey: { } key } publish => ("/" + publish.TopicName, key),
            _ => null,
        };

    /// <summary>
    /// Each member process numbers its proposed commands 1, 2, 3 and so on. This method checks that the state machine
    /// applies them in that order, without gaps. Randomly generated commands get only this check, because they misuse
    /// idempotency keys and sessions on purpose.
    /// </summary>
    public void CheckCommandNumberIsConsecutive(CommandExecution execution)
    {
        if (execution.IndexInEntry > 0)
        {
            return; // A batch has only one number.
        }

        var envelope = execution.Envelope;
        var incarnation = (envelope.Origin.Member, envelope.Origin.Incarnation);
        if (envelope.Origin.CommandNumber != _lastCommandNumberByIncarnation.GetValueOrDefault(incarnation) + 1)
        {
            throw CreateViolation(
                $"origin {envelope.Origin} took effect after number "
                    + $"{_lastCommandNumberByIncarnation.GetValueOrDefault(incarnation)}"
            );
        }

        _lastCommandNumberByIncarnation[incarnation] = envelope.Origin.CommandNumber;
    }

    public void OnCommandApplied(CommandExecution execution)
    {
        var envelope = execution.Envelope;
        if (envelope.SessionRequestId is { } session)
        {
            OnAppliedInSession(session, execution);
        }

        if (GetScopedIdempotencyKey(envelope.Command) is { } key)
        {
            OnAppliedWithIdempotencyKey(key, execution);
        }
        else if (envelope is { Command: NextIdsCommand plain, SessionRequestId: null } && execution.IssuesNewIds)
        {
            GetOrCreateRequestCounts(
                envelope.Origin.Member,
                envelope.Origin.Incarnation,
                plain.Name,
                plain.Count
            ).AppliedCount++;
        }
    }

    /// <summary>
    /// Finds and returns the applied command with the given idempotency key. Checks that the client received that
    /// command's result.
    /// </summary>
    public CommandExecution CheckResponse(string name, string key, in CommandResult result) =>
        CheckSameResult(GetExecution(name, key), result, $"key {key} of {name}");

    /// <summary>Returns the command that has used an idempotency key, for which a client has a response.</summary>
    public CommandExecution GetExecution(string name, string key) =>
        _executionsByIdempotencyKey.GetValueOrDefault((name, key))
        ?? throw CreateViolation($"key {key} of {name} has a response but was never applied");

    /// <summary>
    /// Finds and returns the applied command for a request in a client session. Checks that the client received that
    /// command's result.
    /// </summary>
    public CommandExecution CheckResponse(SessionRequestId request, in CommandResult result)
    {
        var description = $"request {request.RequestNumber} of session {request.SessionId}";
        var original = FindExecution(request)
            ?? throw CreateViolation($"{description} has a response but was never applied");
        return CheckSameResult(original, result, description);
    }

    /// <summary>Returns the command that has used a request number of a client session, or null.</summary>
    public CommandExecution? FindExecution(SessionRequestId request) =>
        _executionsBySessionRequest.GetValueOrDefault((request.SessionId, request.RequestNumber));

    /// <summary>
    /// Runs when the cluster rejects an idempotency key as reused. Checks that an earlier command really used the key.
    /// </summary>
    public void CheckKeyReuseRejection(string name, string key)
    {
        if (!_executionsByIdempotencyKey.ContainsKey((name, key)))
        {
            throw CreateViolation($"key {key} of {name} was rejected as reused, but was never used");
        }
    }

    /// <summary>Records the outcome of a request that has no idempotency key or session.</summary>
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

    /// <summary>
    /// Checks that a request was never applied. Call this if every attempt to send the request failed as unavailable.
    /// </summary>
    public void CheckNeverApplied(string name, string key)
    {
        if (_executionsByIdempotencyKey.ContainsKey((name, key)))
        {
            throw CreateViolation($"key {key} of {name} was applied, although every attempt failed as unavailable");
        }
    }

    /// <summary>
    /// Checks how many requests without an idempotency key or session were applied. For example, if 10 were
    /// acknowledged and 2 have an unknown outcome, the cluster must have applied 10 to 12.
    /// </summary>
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
                    $"{counts.AppliedCount} requests for {count} IDs of {name} at M{member} "
                        + $"(incarnation {incarnation}) were applied, but {counts.AcknowledgedCount} were "
                        + $"acknowledged and {counts.UnknownOutcomeCount} had an unknown outcome"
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
        IsSameResult(original.Result, response)
            ? original
            : throw CreateViolation($"{description} returned {response}, but its result was {original.Result}");

    /// <remarks>A replay may divide the runs of a group, and withholds the numbers of a trimmed period.</remarks>
    private static bool IsSameResult(CommandResult original, CommandResult response)
    {
        if (original.Payload is not GroupResults first || response.Payload is not GroupResults repeated)
        {
            return original with { Replay = ReplaySource.None } == response with { Replay = ReplaySource.None };
        }

        var (expected, actual) = (NextGroupCommand.SplitRuns(first), NextGroupCommand.SplitRuns(repeated));
        return expected.Count() == actual.Count()
            && expected
                .Zip(actual)
                .All(pair => pair.Second.Status == CommandStatus.ResponseDiscarded || pair.First == pair.Second);
    }

    private void OnAppliedWithIdempotencyKey((string Name, string Key) key, CommandExecution execution)
    {
        var result = execution.Result;
        if (
            result is { Status: CommandStatus.Ok, IsReplayed: false }
            && !_executionsByIdempotencyKey.TryAdd(key, execution)
        )
        {
            throw CreateViolation(
                $"key {key.Key} of {key.Name} took effect at position {_executionsByIdempotencyKey[key].Position} "
                    + $"and again at {execution.Position}"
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
        if (execution.Result.Status == CommandStatus.SessionNotFound)
        {
            _endedSessionIds.Add(request.SessionId);
        }
        else if (_endedSessionIds.Contains(request.SessionId))
        {
            throw CreateViolation($"session {request.SessionId} accepted a request after it had ended");
        }
        else if (
            execution.Result.Replay == ReplaySource.Session
            || (execution.Result.IsReplayed && FindExecution(request) is not null)
        )
        {
            CheckResponse(request, execution.Result);
        }
        else if (
            execution.Result.Status is not (CommandStatus.SessionWindowExceeded or CommandStatus.ResponseDiscarded)
            && !execution.Result.ExceedsBudget
            && !execution.Result.ExceedsResponseQuota
            && !_executionsBySessionRequest.TryAdd((request.SessionId, request.RequestNumber), execution)
        )
        {
            throw CreateViolation(
                $"request {request.RequestNumber} of session {request.SessionId} took effect twice, again at "
                    + $"position {execution.Position}"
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
