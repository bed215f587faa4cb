using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>One request number under which a client has sent a caller's request.</summary>
/// <param name="Index">How many valid requests of other callers precede it under that number.</param>
internal readonly record struct CallerAttempt(ulong SessionId, ulong RequestNumber, ulong Nonce, int Index);

/// <summary>
/// Checks that a caller of the real client receives what the log has decided for its own request, in every field. It
/// also checks that the request takes effect at most once, and not at all if the caller's error says so.
/// </summary>
/// <remarks>It must use neither the server's code for replies nor the client's code that splits them.</remarks>
internal sealed class CallerResultChecker
{
    private readonly Dictionary<(ulong SessionId, ulong Number, ulong Nonce), List<CommandExecution>> _executions = [];

    public void OnCommandApplied(CommandExecution execution)
    {
        if (execution.Envelope.SessionRequestId is { } id)
        {
            var key = (id.SessionId, id.RequestNumber, id.Nonce);
            _executions.TryAdd(key, []);
            _executions[key].Add(execution);
        }
    }

    /// <summary>Checks a successful write, and returns the position at which it was executed.</summary>
    public ulong CheckResult(SimulatedWrite write)
    {
        var (execution, index) = FindSuccess(write);
        if (execution is null)
        {
            throw CreateViolation(write, "succeeded, but has not taken effect");
        }

        if (!IsOwnRequest(write, execution.Envelope.Command, index))
        {
            throw CreateViolation(write, $"was executed as {execution.Envelope.Command}");
        }

        if (write.Predecessors.FirstOrDefault(earlier => IsOvertaken(earlier, execution.Position)) is { } overtaken)
        {
            throw CreateViolation(write, $"has overtaken {overtaken.Request}");
        }

        var expected = GetExpectedFields(write, execution.Result, index);
        var received =
            write.Result is long first && expected is [var only]
                ? [only with { First = first, Last = first }] // The caller gets no other field.
                : GetReceivedFields(write.Result);
        if (!received.SequenceEqual(expected))
        {
            throw CreateViolation(
                write,
                $"returned {string.Join(", ", received)} instead of {string.Join(", ", expected)}"
            );
        }

        return execution.Position;
    }

    public void CheckRejection(SimulatedWrite write, OrdoRejectedException rejection)
    {
        var code = rejection.ErrorCode;
        var isExplained = code switch
        {
            // These two requests never reach the log.
            OrdoErrorCode.Invalid => write.IsInvalid,
            OrdoErrorCode.DiskSpaceLow => write.Request is PublishRequest,
            _ => FindExecutions(write)
                .Any(own =>
                    GetErrorCode(own.Execution.Result) == code
                    && GetStoredDocument(own.Execution.Result) == (rejection.Number, rejection.Date)
                ),
        };
        if (!isExplained)
        {
            var statuses = FindExecutions(write).Select(own => own.Execution.Result.Status);
            throw CreateViolation(write, $"was rejected with {code}, but the log has [{string.Join(", ", statuses)}]");
        }
    }

    /// <summary>Call this at the end of the run, because an attempt can outlive its write.</summary>
    public void CheckEffectCount(SimulatedWrite write)
    {
        var mayHaveEffect = write.Failure is null or OrdoOutcomeUnknownException;
        var count = FindExecutions(write)
            .Count(own => own.Execution.Result is { Status: CommandStatus.Ok, IsReplayed: false });
        if (count > (mayHaveEffect ? 1 : 0))
        {
            throw CreateViolation(
                write,
                $"took effect {count} times, and ended with {write.Failure?.GetType().Name ?? "success"}"
            );
        }
    }

    private static bool IsOwnRequest(SimulatedWrite write, Command command, int index) =>
        (write.Request, command) switch
        {
            (NextRequest request, NextIdsCommand next) => (request.Name, request.IdempotencyKey)
                == (next.Name, next.IdempotencyKey ?? ""),
            (NextRequest request, IssueNumbersCommand issue) => (
                request.IdempotencyKey,
                request.Date,
                request.Reference
            ) == (issue.IdempotencyKey ?? "", $"{issue.DocumentDate:O}", issue.Reference ?? ""),
            (PublishRequest request, PublishCommand publish) => request
                .Messages.Select(message => message.Data.ToStringUtf8())
                .SequenceEqual(
                    publish
                        .Messages.Skip(index)
                        .Take(request.Messages.Count)
                        .Select(message => TopicOffsetChecker.DecodeMessageText(message.Data))
                ),
            _ => write.Request is not (NextRequest or PublishRequest),
        };

    /// <param name="index">How many IDs or offsets of the result belong to earlier callers.</param>
    private static List<Fields> GetExpectedFields(SimulatedWrite write, CommandResult result, int index)
    {
        var isReplayed = result.Replay == ReplaySource.IdempotencyKey;
        if (write.Request is PublishRequest publish)
        {
            var offset = result.Offsets.FirstOffset + index;
            var keyEnd = ToTime(result.Offsets.KeyRetentionEndsAtMs);
            return [new(offset, offset + publish.Messages.Count - 1, Step: 1, isReplayed, keyEnd)];
        }

        if (write.Request is not NextRequest next)
        {
            return [];
        }

        var (ids, count) = (result.Ids, next.HasCount ? (int)next.Count : 1);
        var first = ids.FirstId + (index * ids.Step);
        var range = new Fields(
            first,
            first + ((count - 1) * ids.Step),
            ids.Step,
            isReplayed,
            ToTime(ids.KeyRetentionEndsAtMs)
        );
        if (ids.Template is not { } template)
        {
            return [range];
        }

        var series = template.Series.Length > 0 ? template.Series : null;
        return
        [
            .. Enumerable
                .Range(0, count)
                .Select(offset =>
                    range with
                    {
                        First = first + offset,
                        Last = first + offset,
                        Document = (template.Format(first + offset), template.DocumentDate, series),
                    }
                ),
        ];
    }

    private static List<Fields> GetReceivedFields(object? result) =>
        result switch
        {
            IdRange ids => [new(ids.First, ids.Last, ids.Step, ids.Replayed, ids.KeyRetentionEndsAt)],
            OffsetRange offsets =>
            [
                new(offsets.First, offsets.Last, Step: 1, offsets.Replayed, offsets.KeyRetentionEndsAt),
            ],
            DocumentNumber number =>
            [
                new(number.Id, number.Id, Step: 1, number.Replayed, number.KeyRetentionEndsAt)
                {
                    Document = (number.Number, number.Date, number.Series),
                },
            ],
            IReadOnlyList<DocumentNumber> numbers => [.. numbers.SelectMany(GetReceivedFields)],
            _ => [],
        };

    private static DateTimeOffset? ToTime(long unixMs) =>
        unixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(unixMs, CommandCodec.MaxUnixTimeMs));

    private static (string? Number, DateOnly? Date) GetStoredDocument(in CommandResult result) =>
        result is { Status: CommandStatus.IdempotencyKeyReused, Payload: IssuedIds { Template: { } template } ids }
            ? (template.Format(ids.FirstId), template.DocumentDate)
            : (null, null);

    /// <summary>Returns the error for each rejection that a <see cref="SessionClient"/> can get.</summary>
    private static OrdoErrorCode? GetErrorCode(in CommandResult result) =>
        result.Status switch
        {
            CommandStatus.QuotaExceeded when result.ExceedsBudget => OrdoErrorCode.QuotaExceeded,
            CommandStatus.ConfigurationMismatch => OrdoErrorCode.ConfigurationMismatch,
            CommandStatus.IdempotencyKeyReused => OrdoErrorCode.KeyReused,
            CommandStatus.SequenceNotFound => OrdoErrorCode.SequenceNotFound,
            CommandStatus.SequenceDeleted => OrdoErrorCode.SequenceDeleted,
            CommandStatus.SequenceSuspended => OrdoErrorCode.SequenceSuspended,
            CommandStatus.RegisterNotFound => OrdoErrorCode.FormatMismatch,
            CommandStatus.PeriodClosed or CommandStatus.PeriodTrimmed => OrdoErrorCode.PeriodClosed,
            CommandStatus.NumberVoided => OrdoErrorCode.NumberVoided,
            CommandStatus.TopicNotFound => OrdoErrorCode.TopicNotFound,
            CommandStatus.OffsetMismatch => OrdoErrorCode.OffsetMismatch,
            _ => null,
        };

    private static InvariantViolationException CreateViolation(SimulatedWrite write, string description) =>
        new(
            nameof(CallerResultChecker),
            $"the write {write.Request} with {string.Join(", ", write.Attempts)} {description}"
        );

    /// <remarks>A write that has ended with an unknown outcome may take effect after later ones.</remarks>
    private bool IsOvertaken(SimulatedWrite earlier, ulong position) =>
        earlier.Batch is not null || (earlier.Failure is null && FindSuccess(earlier).Execution?.Position > position);

    /// <remarks>A session's replay only repeats the result of an earlier attempt.</remarks>
    private (CommandExecution? Execution, int Index) FindSuccess(SimulatedWrite write) =>
        FindExecutions(write)
            .FirstOrDefault(own =>
                own.Execution.Result is { Status: CommandStatus.Ok, Replay: not ReplaySource.Session }
            );

    /// <summary>Returns the write's part of each applied attempt, and its index within that part's result.</summary>
    private IEnumerable<(CommandExecution Execution, int Index)> FindExecutions(SimulatedWrite write)
    {
        foreach (var (sessionId, number, nonce, index) in write.Attempts)
        {
            foreach (var execution in _executions.GetValueOrDefault((sessionId, number, nonce), []))
            {
                if (!write.IsInvalid)
                {
                    yield return execution.SplitGroup() is [_, ..] parts ? (parts[index], 0) : (execution, index);
                }
                else if (execution.Result.Status != CommandStatus.Ok)
                {
                    // The command has only the valid requests of the group, but its rejection can apply to all.
                    yield return (execution, 0);
                }
            }
        }
    }

    /// <summary>What a caller learns about a range of IDs or offsets, or about one document number.</summary>
    private sealed record Fields(long First, long Last, long Step, bool IsReplayed, DateTimeOffset? KeyRetentionEndsAt)
    {
        public (string Number, DateOnly Date, string? Series)? Document { get; init; }
    }
}
