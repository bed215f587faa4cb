using Microsoft.AspNetCore.Http;
using Ordo.Server.Access;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>What a client is told about a command that was ordered and changed nothing.</summary>
internal static class CommandProblemFactory
{
    public static HttpProblem FromResult(in CommandResult result, Command command) =>
        result.Status switch
        {
            CommandStatus.Unauthenticated => Caller.UnauthenticatedProblem,
            CommandStatus.Forbidden => Forbidden(command),
            CommandStatus.NotFound
                when command
                    is SetConsumerOffsetCommand { TopicId: not 0 }
                        or SealCheckpointCommand { TopicId: not 0 } => new(
                StatusCodes.Status404NotFound,
                "topic-not-found",
                $"The cursor belongs to a topic '{((TopicCommand)command).TopicName}' that was since removed, recreated or "
                    + "restored. Read the topic again to get a current cursor."
            ),
            CommandStatus.NotFound when command is TopicCommand topic => UnknownTopic(topic.TopicName),
            CommandStatus.NotFound when command is SetAccessCommand set => new(
                StatusCodes.Status404NotFound,
                "user-not-found",
                $"There is no user '{set.UserName}'."
            ),
            CommandStatus.NoAdminRemaining => Conflict(
                "last-admin",
                "Nobody would be left who may do everything. Give somebody the right admin on everything first."
            ),
            CommandStatus.UserLimitExceeded => HttpProblem.Unavailable(
                "user-limit-exceeded",
                "There is no room for another user. Remove one first."
            ),
            CommandStatus.NotFound when command is ReleaseFenceCommand release => new(
                StatusCodes.Status404NotFound,
                "sequence-not-found",
                $"There is no sequence '{release.SequenceName}'. Create it with the settings that it had, and then state its last number. It stays fenced until then."
            ),
            CommandStatus.NotFound => UnknownSequence(GetResourceName(command)),
            CommandStatus.SequenceRemoved => Conflict(
                "sequence-removed",
                $"The sequence '{GetResourceName(command)}' was removed. Create it to take ids again{FormatRecreateSequenceHint(result.FirstIdOrOffset)}."
            ),
            CommandStatus.SequenceExhausted when command is ReleaseFenceCommand => Conflict(
                "exhausted",
                $"Some sequence would be above {long.MaxValue} then. Nothing was released."
            ),
            CommandStatus.FencedAfterRestore when command is ReleaseFenceCommand release => Conflict(
                "fenced-after-restore",
                $"'{release.SequenceName}' may have issued numbers that this release does not cover, so it stays fenced. "
                    + $"State its last number with 'ordo seq release --above {release.SequenceName}=NUMBER'. For a period that never issued any, state its number with the ID 0. "
                    + $"If the whole sequence never issued any, use --never-used {release.SequenceName}."
            ),
            CommandStatus.ConfigurationMismatch when command is ReleaseFenceCommand release => Conflict(
                "configuration-mismatch",
                $"'{release.SequenceName}' has issued numbers. State the last one with 'ordo seq release --above {release.SequenceName}=NUMBER'."
            ),
            CommandStatus.FencedAfterRestore => Conflict("fenced-after-restore", DescribeRestoreFence(result, command)),
            CommandStatus.ConfigurationMismatch when command is TopicCommand topic => Conflict(
                "configuration-mismatch",
                $"The topic '{topic.TopicName}' exists with other limits. Change them, or leave them out."
            ),
            CommandStatus.ConfigurationMismatch when command is CreateRegisterCommand create => Conflict(
                "configuration-mismatch",
                $"The sequence '{create.RegisterName}' exists with another format, period, start or key retention; see 'ordo seq show {create.RegisterName}'."
            ),
            CommandStatus.ConfigurationMismatch when result.NumberTemplate is { } form => Conflict(
                "configuration-mismatch",
                $"The sequence '{GetResourceName(command)}' exists with a format, and gives numbers such as {form.Format(1)}."
            ),
            CommandStatus.ConfigurationMismatch => Conflict(
                "configuration-mismatch",
                $"The sequence '{GetResourceName(command)}' exists with start {result.SequenceStart}, step {result.SequenceStep} and a key retention of {result.IdempotencyKeyRetentionMs} ms."
            ),
            CommandStatus.SequenceExhausted when command is NextIdsCommand next => SequenceExhausted(
                next,
                remaining: null
            ),
            CommandStatus.SequenceExhausted => Conflict(
                "exhausted",
                $"'{GetResourceName(command)}' cannot give that many numbers in this period."
            ),
            CommandStatus.IdempotencyKeyReused => new(
                StatusCodes.Status422UnprocessableEntity,
                "key-reused",
                "This key was used for another request. Repeat that request as it was, or use a new key."
            ),
            CommandStatus.RequestNumberReused => new(
                StatusCodes.Status422UnprocessableEntity,
                "request-number-reused",
                "The session used this request number for another request. Repeat that request as it was, or count on."
            ),
            CommandStatus.KeyQuotaExceeded => QuotaExceeded(result, "key-quota-exceeded", QuotaResource.Keys),
            CommandStatus.SequenceQuotaExceeded => QuotaExceeded(
                result,
                "sequence-quota-exceeded",
                QuotaResource.Sequences
            ),
            CommandStatus.SessionNotFound when command is CloseSessionCommand close => new(
                StatusCodes.Status404NotFound,
                "session-not-found",
                $"There is no session {close.SessionId}."
            ),
            CommandStatus.SessionNotFound => Conflict(
                "session-not-found",
                "The session does not exist: it was closed, was idle for 24 hours, or belongs to another user. Open a new one."
            ),
            CommandStatus.SessionWindowExceeded => Conflict(
                "session-window-exceeded",
                $"A request number must be less than {SessionRequestId.RequestWindowSize} above the lowest awaited one. Wait for earlier answers first."
            ),
            CommandStatus.ResponseDiscarded => Conflict(
                "response-discarded",
                "The client said before that it no longer waits for this request number, so its answer is gone."
            ),
            CommandStatus.SessionQuotaExceeded => QuotaExceeded(
                result,
                "session-quota-exceeded",
                QuotaResource.Sessions
            ),
            CommandStatus.ResponseQuotaExceeded => QuotaExceeded(
                result,
                "response-quota-exceeded",
                QuotaResource.Responses
            ),
            CommandStatus.FeatureLevelTooLow => HttpProblem.Unavailable(
                "unavailable",
                "The cluster does not know such requests yet. Retry after a moment."
            ),
            CommandStatus.TopicQuotaExceeded => QuotaExceeded(result, "topic-quota-exceeded", QuotaResource.Topics),
            CommandStatus.ConsumerQuotaExceeded => QuotaExceeded(
                result,
                "topic-quota-exceeded",
                QuotaResource.Consumers
            ),
            CommandStatus.MessageQuotaExceeded => QuotaExceeded(result, "topic-quota-exceeded", QuotaResource.Messages),
            CommandStatus.MessageNotFound when command is SetConsumerOffsetCommand { NextOffset: > 0 } beyond => new(
                StatusCodes.Status404NotFound,
                "message-not-found",
                $"Offset {beyond.NextOffset} is beyond the end of the topic '{beyond.TopicName}'. Move the consumer no further "
                    + "than the offset that the next message will get."
            ),
            CommandStatus.MessageNotFound when command is SetConsumerOffsetCommand move => new(
                StatusCodes.Status404NotFound,
                "consumer-not-found",
                $"The topic '{move.TopicName}' has no reader '{move.ConsumerName}'."
            ),
            CommandStatus.MessageNotFound => new(
                StatusCodes.Status404NotFound,
                "message-not-found",
                "There is no such message: it was let go, or not published yet."
            ),
            CommandStatus.CheckpointOutdated when command is SkipMessageCommand => Conflict(
                "checkpoint-outdated",
                "A replica has applied this message: a checkpoint stands for it. Run a version that can apply it everywhere."
            ),
            CommandStatus.CheckpointOutdated => Conflict(
                "checkpoint-outdated",
                "There is a newer checkpoint. Load that one."
            ),
            CommandStatus.CheckpointIncomplete => Conflict(
                "checkpoint-incomplete",
                "Another checkpoint was begun meanwhile. Save this one again if it is still needed."
            ),
            >= CommandStatus.RegisterNotFound => FromRegisterResult(
                result,
                GetResourceName(command),
                (command as VoidNumberCommand)?.FormattedNumberOrId ?? "",
                command
            ),
            _ => throw new InvalidOperationException($"No problem belongs to {result.Status}."),
        };

    /// <param name="number">The number that was asked for; empty when none was.</param>
    /// <param name="command">Null for a read.</param>
    public static HttpProblem FromRegisterResult(
        in CommandResult result,
        string name,
        string number,
        Command? command = null
    ) =>
        result.Status switch
        {
            CommandStatus.NotFound => UnknownSequence(name),
            CommandStatus.RegisterNotFound => Conflict(
                "not-a-register",
                $"The sequence '{name}' has no format: it gives ids, which have neither texts nor dates. Ask without a date, or create another one with a format."
            ),
            CommandStatus.DateRequired => new(
                StatusCodes.Status400BadRequest,
                "date-missing",
                $"'{name}' gives numbers to documents: say what the document is dated, with date=2026-12-31, or with --date in 'ordo next'."
            ),
            CommandStatus.PeriodClosed => Conflict(
                "period-closed",
                $"The period of this date was closed on {UnixTime.ToUtc(result.IdempotencyKeyExpiresAtMs):yyyy-MM-dd}. Date the document in an open one."
            ),
            CommandStatus.RegisterQuotaExceeded when command is ReleaseFenceCommand => Conflict(
                "register-quota-exceeded",
                $"There is no room for a line for each number up to there. See that it is not mistyped; then archive what the register has: 'ordo seq register {name} --archive FILE'."
            ),
            CommandStatus.RegisterQuotaExceeded => QuotaExceeded(
                result,
                "register-quota-exceeded",
                QuotaResource.Registers
            ),
            CommandStatus.NumberVoided when command is VoidNumberCommand => Conflict(
                "number-voided",
                $"{result.NumberTemplate!.Format(result.FirstIdOrOffset)} is void already, since {UnixTime.ToUtc(result.IdempotencyKeyExpiresAtMs):yyyy-MM-dd}."
            ),
            CommandStatus.NumberVoided => Conflict(
                "number-voided",
                $"This request got {DescribeVoidedNumbers(result)} void by now. If there is a document after all, ask for another number under a new key."
            ),
            CommandStatus.NumberNotFound when command is ReleaseFenceCommand => new(
                StatusCodes.Status400BadRequest,
                "number-required",
                $"'{name}' has a format: say the last number in use as it is printed, such as INV-2026-00017; one of each period that is in use. If the format changed after the backup, set it again first."
            ),
            CommandStatus.NumberNotFound => new(
                StatusCodes.Status404NotFound,
                "number-not-found",
                $"'{name}' has given no number {ClientInputText.QuoteAndTruncate(number)}."
            ),
            CommandStatus.NumberAmbiguous => Conflict(
                "number-ambiguous",
                $"Several periods of '{name}' have given a {number}. Say the number as it is printed."
            ),
            CommandStatus.NumberArchived => Conflict(
                "number-archived",
                $"{ClientInputText.QuoteAndTruncate(number)} is archived: note in the archive what became of it."
            ),
            CommandStatus.PeriodNotFound => new(
                StatusCodes.Status404NotFound,
                "period-not-found",
                $"'{name}' has no such period; see 'ordo seq show {name}'."
            ),
            CommandStatus.RegisterNotEmpty => Conflict(
                "register-not-empty",
                $"The register of '{name}' has numbers that are not archived. Archive them first: 'ordo seq register {name} --archive FILE'."
            ),
            CommandStatus.RegisterChanged => Conflict(
                "register-changed",
                "The register has changed since it was read. Archive it again."
            ),
            CommandStatus.InvalidFormat => new(
                StatusCodes.Status400BadRequest,
                "invalid",
                "A format has {id} once, and what tells its periods apart: {yyyy} for years, {MM} as well for months, {dd} as well for days; such as INV-{yyyy}-{id:00000}."
            ),
            CommandStatus.FormatConflict => Conflict(
                "format-conflict",
                $"With this format two numbers of '{name}' could have the same text. Take one that differs more, in its letters for instance."
            ),
            CommandStatus.FormatImmutable => Conflict(
                "format-immutable",
                $"A format changes from the next period on, and the numbers of '{name}' never start again."
            ),
            _ => throw new InvalidOperationException($"No problem belongs to {result.Status}."),
        };

    private static HttpProblem Forbidden(Command command)
    {
        var (permission, name) = CommandPermissions.GetRequiredPermissionAndTarget(command);
        var isDeclaration = command is CreateSequenceCommand or CreateRegisterCommand or SetTopicCommand;
        return Caller.CreateForbiddenProblem("The user", isDeclaration ? Permission.Admin : permission, name);
    }

    /// <summary>A user's quota gives 429, so that a load balancer does not take the member for unhealthy.</summary>
    private static HttpProblem QuotaExceeded(in CommandResult result, string code, QuotaResource resource)
    {
        var quota =
            $"quota for {resource.ToString().ToLowerInvariant()} is exhausted. {QuotaAdvice.GetAdviceText(resource)}";
        return result.IsUserQuotaExceeded
            ? new HttpProblem(
                StatusCodes.Status429TooManyRequests,
                code,
                $"This user's {quota} An admin can repeat the user's 'ordo access grant' with --keep-token and a higher --quota."
            )
            : HttpProblem.Unavailable(code, $"The cluster's {quota} See 'ordo cluster quotas'.");
    }

    private static string DescribeRestoreFence(in CommandResult result, Command command)
    {
        var name = GetResourceName(command);
        var cause =
            $"The cluster was restored from a backup of {DateTimeOffset.FromUnixTimeMilliseconds(result.IdempotencyKeyExpiresAtMs):yyyy-MM-dd HH:mm:ss} UTC. "
            + $"It does not know which numbers of '{name}' were issued after that, or which keys were used.";
        if (result.NumberTemplate is { } form)
        {
            return $"{cause} Find the last number in use in the period of {form.DocumentDateText}, and run 'ordo seq release --above {name}=NUMBER' with it as it is printed. "
                + $"If that period issued nothing after the backup, use {form.Format(Math.Max(result.LastIdOrOffset, 0))}. For future periods, see --allow-new-periods.";
        }

        return command is IssueNumbersCommand
            ? $"{cause} Create the sequence with its format, and run 'ordo seq release --above {name}=NUMBER' with the last number of each period in use."
            : $"{cause} Find the last ID in use, and run 'ordo seq release --above {name}=ID'. For a name that was never used, see --never-used and --allow-new-names.";
    }

    private static string DescribeVoidedNumbers(in CommandResult result) =>
        result.NumberTemplate is not { } form ? "a number that is"
        : result.LastIdOrOffset == result.FirstIdOrOffset ? $"{form.Format(result.FirstIdOrOffset)}, which is"
        : $"{form.Format(result.FirstIdOrOffset)} to {form.Format(result.LastIdOrOffset)}, some of which are";

    /// <summary>
    /// A sequence is at its end; what is left is not told of a repeated answer, as it may be enough by now.
    /// </summary>
    public static HttpProblem SequenceExhausted(NextIdsCommand next, long? remaining) =>
        Conflict(
            "exhausted",
            $"The sequence '{next.Name}' cannot give {FormatIdCount(next.Count)} up to {long.MaxValue}{(remaining < next.Count ? $": {FormatIdCount(remaining.Value)} left" : "")}."
        );

    public static HttpProblem UnknownSequence(string name) =>
        new(StatusCodes.Status404NotFound, "sequence-not-found", $"There is no sequence '{name}'.");

    public static HttpProblem OffsetOutOfRange(TopicPage page, string topic)
    {
        var cause = page.CursorError switch
        {
            CursorError.TopicIdMismatch =>
                $"The topic '{topic}' was recreated or restored after this cursor was issued.",
            CursorError.BeyondEnd =>
                $"The offset is beyond the end of the topic '{topic}', which may have been recreated or restored.",
            CursorError.UnknownConsumer =>
                $"The topic '{topic}' does not know this consumer and may have been recreated. To start a new consumer "
                    + $"at an offset, first PUT it to /v1/topics/{topic}/readers/NAME.",
            _ => $"The topic '{topic}' no longer has these messages.",
        };
        var action =
            page.CheckpointOffset > 0 ? $"Load the checkpoint of offset {page.CheckpointOffset}, and go on" : "Go on";
        return new(
            StatusCodes.Status410Gone,
            "offset-out-of-range",
            $"{cause} {action} from offset {page.NextCursor.NextOffset}."
        );
    }

    public static HttpProblem UnknownTopic(string name) =>
        new(StatusCodes.Status404NotFound, "topic-not-found", $"There is no topic '{name}'.");

    // A sequence that was at its end has no next id.
    private static string FormatRecreateSequenceHint(long next) =>
        next == long.MaxValue ? "" : $": with start {next} and the step it had, to go on where it ended";

    private static string FormatIdCount(long count) => count == 1 ? "1 id" : $"{count} ids";

    private static string GetResourceName(Command command) =>
        CommandPermissions.GetRequiredPermissionAndTarget(command).Name;

    private static HttpProblem Conflict(string code, string detail) => new(StatusCodes.Status409Conflict, code, detail);
}
