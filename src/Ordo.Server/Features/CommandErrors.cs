using System.Diagnostics;
using Ordo.Client;
using Ordo.Server.Access;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>
/// Turns the state machine's rejections into errors. Each message states the cause, and then what to do.
/// </summary>
internal static class CommandErrors
{
    public static OperationError LeaseNotFound { get; } =
        new(
            OrdoErrorCode.LeaseNotFound,
            "The lease does not exist. It has expired, was ended, or belongs to another user. Request a new lease."
        );

    public static OperationError FromResult(in CommandResult result, Command command)
    {
        var name = command.TargetName;
        var number = (command as VoidNumberCommand)?.FormattedNumber ?? "";
        var error = Create(result, command, name, number);
        return result.IsReplayedByIdempotencyKey ? error with { IsReplayed = true } : error;
    }

    /// <param name="number">The requested document number, such as R-2026-00001, or an empty string.</param>
    public static OperationError FromRegisterRead(CommandStatus status, string name, string number) =>
        Create(CommandResult.FromStatus(status), command: null, name, number);

    public static OperationError SequenceNotFound(string name) =>
        new(OrdoErrorCode.SequenceNotFound, $"There is no sequence '{name}'.");

    public static OperationError TopicNotFound(string name) =>
        new(OrdoErrorCode.TopicNotFound, $"There is no topic '{name}'.");

    public static OperationError ConsumerNotFound(string topic, string name) =>
        new(
            OrdoErrorCode.ConsumerNotFound,
            $"The topic '{topic}' has no consumer '{name}'. Check the name, or create the consumer."
        );

    public static OperationError LockHeld(string name) =>
        new(
            OrdoErrorCode.LockHeld,
            $"Another lease holds or has reserved the lock '{name}'. Wait for the lock, or try again later."
        );

    public static OperationError LockNotHeld(string name) =>
        new(
            OrdoErrorCode.LockNotHeld,
            $"This lease neither holds the lock '{name}' nor waits for it. It may have released the lock already."
        );

    public static OperationError StaleFencingToken(CommandFence? fence)
    {
        // The fence is null if a session replays this rejection for a retry from which the client has removed it.
        var cause = fence is null
            ? "The fencing token of the first attempt did not hold its lock"
            : $"The token {fence.Token} does not hold the lock '{fence.LockName}'";
        return new(
            OrdoErrorCode.StaleFencingToken,
            $"{cause}, so nothing was written. Stop the work that the lock protects, and acquire the lock again."
        );
    }

    public static OperationError KeyNotFound(string name, string key) =>
        new(
            OrdoErrorCode.IdempotencyKeyNotFound,
            $"The sequence '{name}' holds no key '{key}'. This idempotency " + "key has expired or was never used."
        );

    /// <summary>Returns the error for a request whose numbers have been voided since they were issued.</summary>
    public static OperationError NumbersVoided(in IssuedRange range)
    {
        var numbers = range.Template switch
        {
            null => "a number that is",
            var template when range.First == range.Last => $"{template.Format(range.First)}, which is",
            var template => $"{template.Format(range.First)} to {template.Format(range.Last)}, some of which are",
        };
        return new(
            OrdoErrorCode.NumberVoided,
            $"An earlier attempt of this request received {numbers} now void. If the document exists and "
                + "still needs a number, send a new request with a new idempotency key."
        );
    }

    public static OperationError OffsetOutOfRange(TopicPage page, string topic)
    {
        var cause = page.CursorError switch
        {
            CursorError.TopicIdMismatch =>
                $"The topic '{topic}' was recreated or restored after this cursor was issued.",
            CursorError.BeyondEnd =>
                $"The offset is beyond the end of the topic '{topic}', which may have been recreated or restored.",
            _ => $"The topic '{topic}' no longer has the messages at the requested offset.",
        };
        var action =
            page.CheckpointOffset > 0
                ? $"Load the checkpoint at offset {page.CheckpointOffset}, and continue"
                : "Continue";
        return new(OrdoErrorCode.OffsetOutOfRange, $"{cause} {action} from offset {page.NextCursor.NextOffset}.")
        {
            Resume = new ResumePoint(page.CheckpointOffset, page.TopicId, page.NextCursor.NextOffset),
        };
    }

    /// <param name="current">The sequence as it is now, if that is known.</param>
    public static string DescribeExhaustion(string name, int count, SequenceState? current)
    {
        var message = $"The sequence '{name}' cannot issue {FormatIdCount(count)} without exceeding {long.MaxValue}.";

        // Say how many IDs are left only if the request asked for more. The sequence may have enough by now: a retry
        // receives the original rejection even if the sequence has since been recreated.
        var remaining = ((Int128)long.MaxValue - current?.LastId) / current?.Step;
        return remaining < count ? $"{message} It has {FormatIdCount((long)remaining.Value)} left." : message;
    }

    // The switch has no default arm, so the compiler reports any status that is not handled (CS8509). The suppressed
    // warning, CS8524, concerns only integer values that the enum does not define.
#pragma warning disable CS8524
    /// <param name="command">The rejected command, or null for a read.</param>
    private static OperationError Create(in CommandResult result, Command? command, string name, string number) =>
        result.Status switch
        {
            CommandStatus.None or CommandStatus.Ok => throw new UnreachableException(
                $"{result.Status} is not an error."
            ),
            CommandStatus.FeatureLevelTooLow => OperationError.Unavailable(
                "This request needs a feature that the cluster has not enabled yet. Retry in a moment."
            ),
            CommandStatus.QuotaExceeded => Quota(result.GetPayload<ExceededQuota>()),
            CommandStatus.ConfigurationMismatch => new(
                OrdoErrorCode.ConfigurationMismatch,
                DescribeMismatch(result, command, name)
            ),

            // Users.
            CommandStatus.Unauthenticated => Caller.UnauthenticatedError,
            CommandStatus.Forbidden => Forbidden(command!),
            CommandStatus.UserNotFound => new(
                OrdoErrorCode.UserNotFound,
                $"There is no user '{((SetAccessCommand)command!).UserName}'."
            ),
            CommandStatus.NoAdminRemaining => new(
                OrdoErrorCode.LastAdmin,
                "The change was rejected, because no user would be left with the admin permission on all "
                    + "names. Grant that permission to another user first."
            ),
            CommandStatus.UserLimitExceeded => new(
                OrdoErrorCode.UserLimitExceeded,
                "The cluster has the maximum number of users. Remove a user with 'ordo access revoke' before "
                    + "you add another."
            ),

            // Client sessions and idempotency keys.
            CommandStatus.SessionNotFound when command is CloseSessionCommand close => new(
                OrdoErrorCode.SessionNotFound,
                $"There is no session {close.SessionId}.",
                ErrorVariant.ClosingSession
            ),
            CommandStatus.SessionNotFound => new(
                OrdoErrorCode.SessionNotFound,
                "The session was closed, has expired, was evicted, or belongs to another user. This attempt was not "
                    + "executed. If you have sent the request before, its outcome is unknown. Open a new session."
            ),
            CommandStatus.SessionWindowExceeded => new(
                OrdoErrorCode.SessionWindowExceeded,
                "This request is too far ahead of the oldest pending request in its session. Their request "
                    + $"numbers must differ by less than {SessionRequestId.RequestWindowSize}. Wait for the "
                    + "responses to earlier requests, and then retry."
            ),
            CommandStatus.ResponseDiscarded => new(
                OrdoErrorCode.ResponseDiscarded,
                "The response to this request is no longer stored. The client has already acknowledged "
                    + "receiving the response, so the cluster discarded it. Do not send this request number again."
            ),
            CommandStatus.RequestNumberReused => new(
                OrdoErrorCode.RequestNumberReused,
                "The session used this request number for another request. To retry the earlier request, send it "
                    + "unchanged. For a new request, use the next request number."
            ),
            CommandStatus.IdempotencyKeyReused when result.Payload is ReusedIdempotencyKey { Number: not "" } key =>
                new(
                    OrdoErrorCode.IdempotencyKeyReused,
                    $"This idempotency key belongs to {key.Number}, which was requested with another date, series or "
                        + "count. To retry that request, send it unchanged. For a new document, use a key that is "
                        + "unique in the whole sequence, for example one that includes the year and the series."
                ),
            CommandStatus.IdempotencyKeyReused => new(
                OrdoErrorCode.IdempotencyKeyReused,
                "This idempotency key was used for another request. To retry the earlier request, send it "
                    + "unchanged. For a new request, use a new key."
            ),

            // Sequences.
            CommandStatus.SequenceNotFound when RaisesCounter(command) => new(
                OrdoErrorCode.SequenceNotFound,
                $"There is no sequence '{name}'. Check the name, or first create the sequence with 'ordo seq create'."
            ),
            CommandStatus.SequenceNotFound when command is NextIdsCommand { CreateIfMissing: true } => new(
                OrdoErrorCode.SequenceNotFound,
                $"There is no sequence '{name}', and this cluster does not create sequences automatically. Check the "
                    + "name, or create the sequence with 'ordo seq create'."
            ),
            CommandStatus.SequenceNotFound => SequenceNotFound(name),
            CommandStatus.SequenceRemoved => SequenceRemoved(name, result.GetPayload<RemovedSequence>().NextId),
            CommandStatus.SequenceExhausted => new(OrdoErrorCode.SequenceExhausted, DescribeExhaustion(command, name)),

            // Advancing and resuming.
            CommandStatus.SequenceSuspended => Suspended(result.GetPayload<SuspendedSequence>(), name),
            CommandStatus.SequenceMustBeNamed => new(
                OrdoErrorCode.SequenceSuspended,
                $"'{name}' cannot resume as an omitted sequence, because its name was already suspended in the backup "
                    + "or was removed. Send its numbers in use, or state that it has none."
            ),
            CommandStatus.SkipRequired => new(
                OrdoErrorCode.SequenceSuspended,
                $"'{name}' has no format, so it needs a margin to resume as an omitted sequence. Send how many IDs to "
                    + "skip, or its highest ID in use."
            ),
            CommandStatus.SequenceAlreadyUsed => new(
                OrdoErrorCode.SequenceSuspended,
                $"The request states that '{name}' has no numbers, but it has issued some. Send its numbers in use."
            ),
            CommandStatus.SequencesStillSuspended => new(
                OrdoErrorCode.SequenceSuspended,
                "New names cannot resume while a sequence is suspended. Resume those that 'ordo seq ls' shows first."
            ),
            CommandStatus.InvalidNumber => InvalidNumber(result.GetPayload<UnrecognizedNumber>(), name),
            CommandStatus.NumberTooFarAhead => NumberTooFarAhead(result.GetPayload<DistantNumber>(), name),

            // Registers.
            CommandStatus.RegisterNotFound => new(
                OrdoErrorCode.NotARegister,
                $"The sequence '{name}' has no format, so it issues plain IDs. Omit the date, or create another "
                    + "sequence with a format."
            ),
            CommandStatus.DateRequired => new(
                OrdoErrorCode.DateMissing,
                $"'{name}' issues document numbers, which need the date of the document. Pass a date in .NET or "
                    + "gRPC, send date=2026-12-31 over HTTP, or use --date with 'ordo next'."
            ),
            CommandStatus.PeriodClosed => new(
                OrdoErrorCode.PeriodClosed,
                "The numbering period that contains the document date was closed on "
                    + $"{FormatDay(result.GetPayload<ClosedPeriod>().ClosedAtMs)}. A closed period issues no more "
                    + "numbers. Use a date in an open period. If this is a retry, look for the key in the archive "
                    + "first, because the document may already have a number."
            ),
            CommandStatus.PeriodNotFound => new(
                OrdoErrorCode.PeriodNotFound,
                $"'{name}' has no such period. A period has a name such as 2026, 2026-Q4 or 2026-W53. To list the "
                    + $"periods, run 'ordo seq show {name}'."
            ),
            CommandStatus.NumberAlreadyVoided => AlreadyVoided(result.GetPayload<VoidedNumber>()),
            CommandStatus.NumberVoided => NumbersVoided(IssuedRange.From(result)),
            CommandStatus.NumberNotFound => new(
                OrdoErrorCode.NumberNotFound,
                $"'{name}' has issued no {DescribeNumber(command, number)}. To list the issued numbers, "
                    + $"run 'ordo seq register {name}'."
            ),
            CommandStatus.NumberAmbiguous => new(
                OrdoErrorCode.NumberAmbiguous,
                $"'{name}' can have more than one {DescribeNumber(command, number)}, because it has several periods "
                    + "or series. Use the full formatted number, such as INV-2026-00017, instead of the ID."
            ),
            CommandStatus.NumberArchived => new(
                OrdoErrorCode.NumberArchived,
                $"The {DescribeNumber(command, number)} is archived, so the cluster can no longer show or void "
                    + "it. Find the number in the files that 'ordo seq archive' or 'ordo seq register --archive' "
                    + "wrote, and record any correction there."
            ),
            CommandStatus.RegisterNotEmpty => new(
                OrdoErrorCode.RegisterNotEmpty,
                $"The register of '{name}' has numbers that are not archived. Archive them first with "
                    + $"'ordo seq register {name} --archive FILE'."
            ),
            CommandStatus.RegisterChanged => new(
                OrdoErrorCode.RegisterChanged,
                "Numbers in the register were voided or archived after you started to read it. Because the "
                    + "register has changed, read it again from the start, or run the archive command again."
            ),
            CommandStatus.InvalidFormat => OperationError.Invalid(
                "The date fields of the format do not fit the sequence's periods. Yearly periods need {yyyy}. In "
                    + "addition to the year, quarters need {q}, months need {MM}, weeks need {ww}, and days need {MM} "
                    + "and {dd}. Only weekly periods allow {ww}. An example is INV-{yyyy}-{id:00000}."
            ),
            CommandStatus.FormatConflict => new(
                OrdoErrorCode.FormatConflict,
                $"With this format, new numbers of '{name}' could look the same as numbers in one of its "
                    + "earlier formats. Choose a clearly different format, for example one that starts with "
                    + "other letters."
            ),
            CommandStatus.FormatLimitExceeded => new(
                OrdoErrorCode.FormatImmutable,
                $"The sequence '{name}' would have too many formats. The limit is {RegisterRules.MaxFormatHistory}, "
                    + $"or {SeriesRules.MaxFormatsPerRegister} for a sequence with series. Create another sequence "
                    + "with the new format."
            ),
            CommandStatus.FormatImmutable
                when command
                    is ChangeFormatCommand { FromPeriod: not ("" or PeriodRule.NeverResettingPeriodName) } change =>
                new(
                    OrdoErrorCode.FormatImmutable,
                    $"The period {change.FromPeriod} of '{name}' already has numbers, so it keeps its format. Begin "
                        + "the new format in a period without numbers."
                ),
            CommandStatus.FormatImmutable => new(
                OrdoErrorCode.FormatImmutable,
                $"The format of '{name}' cannot be changed. A new format takes effect when numbering restarts in a "
                    + "new period, but the numbers of this sequence never restart. Create another "
                    + "sequence with the new format."
            ),
            CommandStatus.SeriesRequired or CommandStatus.SeriesNotAllowed when command is ChangeFormatCommand => new(
                OrdoErrorCode.SeriesMismatch,
                $"A new format of '{name}' cannot add or remove {{series}}. Create another sequence with this format."
            ),
            CommandStatus.SeriesRequired => new(
                OrdoErrorCode.SeriesMismatch,
                $"The format of '{name}' contains {{series}}, but the request has no series. Call WithSeries in .NET, "
                    + "send the field 'series' over HTTP or gRPC, or use --series with 'ordo next'."
            ),
            CommandStatus.SeriesNotAllowed => new(
                OrdoErrorCode.SeriesMismatch,
                $"The format of '{name}' has no {{series}}, so the numbers of different series would look the same. "
                    + "Omit the series, or create another sequence with {series} in its format."
            ),
            CommandStatus.SeriesConflict => SeriesConflict(result.GetPayload<ConflictingSeries>(), name),
            CommandStatus.SeriesLimitExceeded => new(
                OrdoErrorCode.SeriesLimitExceeded,
                $"'{name}' cannot have more than {SeriesRules.MaxSeriesPerRegister} series. Use an existing series, "
                    + "or create another sequence."
            ),
            CommandStatus.NumberTooLong => NumberTooLong(result.GetPayload<OverlongNumber>(), command, name),

            // Leases and locks.
            CommandStatus.LeaseNotFound or CommandStatus.StaleConnection => LeaseNotFound,
            CommandStatus.LockHeld => LockHeld(name),
            CommandStatus.LockNotHeld => LockNotHeld(name),
            CommandStatus.TooManyLockClaims => new(
                OrdoErrorCode.LockQuotaExceeded,
                $"A lease can hold or wait for at most {LockRules.MaxClaimsPerLease} locks. Release some of them, or "
                    + "use another lease."
            ),
            CommandStatus.StaleFencingToken => StaleFencingToken(command!.Fence),

            // The tree.
            CommandStatus.NodeNotFound
            or CommandStatus.NodeExists
            or CommandStatus.NodeVersionMismatch
            or CommandStatus.NodeNotEmpty
            or CommandStatus.NodeAccessDenied
            or CommandStatus.ParentIsEphemeral
            or CommandStatus.InvalidPath
            or CommandStatus.InvalidAcl
            or CommandStatus.InvalidNodeLifetime
            or CommandStatus.NodeDataTooLarge
            or CommandStatus.NodeIsBuiltIn
            or CommandStatus.TooManyEphemerals => TreeErrors.FromResult(result, command),

            // Topics.
            CommandStatus.TopicNotFound => TopicNotFound(name),
            CommandStatus.TopicReplaced => new(
                OrdoErrorCode.TopicNotFound,
                $"The topic '{name}' was removed, recreated or restored after you received this cursor. Read the "
                    + "topic again without the cursor to get a current cursor."
            ),
            CommandStatus.MessageNotFound => new(
                OrdoErrorCode.MessageNotFound,
                "The topic has no message at this offset. The message was already removed, or has not been "
                    + "published yet."
            ),
            CommandStatus.ConsumerNotFound => ConsumerNotFound(name, ((ConsumerCommand)command!).ConsumerName),
            CommandStatus.ConsumerMoved => new(
                OrdoErrorCode.ConsumerMoved,
                "The consumer was moved, recreated or restored after this message was fetched, so nothing was "
                    + "changed. Fetch its messages again."
            ),
            CommandStatus.NoDeadLetters => new(
                OrdoErrorCode.MessageNotFound,
                "The consumer has no dead letters to replay."
            ),
            CommandStatus.ReplayInProgress => new(
                OrdoErrorCode.Rejected,
                "The consumer has not finished its previous replay. Check that it is running, and try again later."
            ),
            CommandStatus.OffsetTrimmed when command is ReplayDeadLettersCommand => new(
                OrdoErrorCode.MessageNotFound,
                "Some of these dead letters were trimmed, so nothing was replayed. To replay the rest, start from "
                    + $"offset {result.GetPayload<NearestOffset>().Offset}."
            ),
            CommandStatus.OffsetTrimmed => new(
                OrdoErrorCode.MessageNotFound,
                $"The topic '{name}' no longer has the message at this offset. Use at least "
                    + $"{result.GetPayload<NearestOffset>().Offset}."
            ),
            CommandStatus.OffsetBeyondEnd when command is ReplayDeadLettersCommand => new(
                OrdoErrorCode.MessageNotFound,
                "The offset is beyond the end of the dead-letter topic. Use at most "
                    + $"{result.GetPayload<NearestOffset>().Offset}."
            ),
            CommandStatus.OffsetBeyondEnd => new(
                OrdoErrorCode.MessageNotFound,
                $"The offset is beyond the end of the topic '{name}'. Use at most "
                    + $"{result.GetPayload<NearestOffset>().Offset}, which is the offset of the next message."
            ),
            CommandStatus.OffsetMismatch => new(
                OrdoErrorCode.OffsetMismatch,
                $"The next offset of the topic '{name}' is {result.GetPayload<NearestOffset>().Offset}, which is "
                    + "not the offset that the request expected. Nothing was published. Read the new messages, and "
                    + "try again."
            ),
            CommandStatus.MessageAlreadyApplied => new(
                OrdoErrorCode.CheckpointOutdated,
                "The message cannot be skipped, because a replica has applied it and saved the result in a "
                    + "checkpoint. Update all replicas to an application version that can apply the message."
            ),
            CommandStatus.CheckpointOutdated => new(
                OrdoErrorCode.CheckpointOutdated,
                "There is a newer checkpoint. Load the newer checkpoint instead of saving this one."
            ),
            CommandStatus.CheckpointTooLarge => OperationError.Invalid(
                $"The checkpoint is too large. Save at most {TopicRules.MaxCheckpointBytes} bytes, in at most "
                    + $"{TopicRules.MaxCheckpointParts} parts."
            ),
            CommandStatus.CheckpointIncomplete => new(
                OrdoErrorCode.CheckpointIncomplete,
                "The upload of this checkpoint was interrupted, because another checkpoint upload has "
                    + "started for the same topic. Save this checkpoint again if it is still needed."
            ),
        };

    private static OrdoErrorCode GetQuotaErrorCode(QuotaResource resource) =>
        resource switch
        {
            QuotaResource.Registers or QuotaResource.VoidReserve or QuotaResource.ArchivedKeys =>
                OrdoErrorCode.RegisterQuotaExceeded,
            QuotaResource.Leases => OrdoErrorCode.LeaseQuotaExceeded,
            QuotaResource.Locks => OrdoErrorCode.LockQuotaExceeded,
            QuotaResource.Tree => OrdoErrorCode.TreeQuotaExceeded,
            QuotaResource.Keys => OrdoErrorCode.KeyQuotaExceeded,
            QuotaResource.Sequences => OrdoErrorCode.SequenceQuotaExceeded,
            QuotaResource.Sessions => OrdoErrorCode.SessionQuotaExceeded,
            QuotaResource.Responses => OrdoErrorCode.ResponseQuotaExceeded,
            QuotaResource.Topics or QuotaResource.Consumers or QuotaResource.Messages =>
                OrdoErrorCode.TopicQuotaExceeded,
        };
#pragma warning restore CS8524

    private static OperationError SeriesConflict(ConflictingSeries series, string name) =>
        new(
            OrdoErrorCode.SeriesConflict,
            $"The series '{series.Requested}' differs from the series '{series.Existing}' of '{name}' only by case. "
                + $"Their numbers would collide in a database that ignores case. Use '{series.Existing}', or choose "
                + "another name."
        );

    private static OperationError NumberTooLong(OverlongNumber overlong, Command? command, string name)
    {
        var action = command switch
        {
            ChangeFormatCommand => "Choose a shorter format.",
            _ when RaisesCounter(command) => "Check the number for typos.",
            IssueNumbersCommand { Series.Length: > 0 } => "No number was consumed. Use a new or shorter series.",
            _ => "No number was consumed. Continue in another sequence with a different format.",
        };
        return new(
            OrdoErrorCode.NumberTooLong,
            $"The number {overlong.Number} would have {overlong.Number.Length} characters, but '{name}' allows at "
                + $"most {overlong.MaxLength}. {action}"
        );
    }

    private static string DescribeNumber(Command? command, string number) =>
        command is VoidNumberCommand { Id: { } id }
            ? $"number with the ID {id}"
            : $"number {ClientInputText.QuoteAndTruncate(number)}";

    private static OperationError AlreadyVoided(VoidedNumber number) =>
        new(
            OrdoErrorCode.NumberVoided,
            $"{number.Template.Format(number.Id)} was already voided on {FormatDay(number.VoidedAtMs)}."
        );

    private static OperationError Forbidden(Command command)
    {
        // The command passed the early check, so a permission or a resource was removed since. The result does not say
        // which permission is missing, so name the most specific one.
        var (permission, name) = command.ExtraPermissions.LastOrDefault(
            (command.RequiredPermission, command.TargetName)
        );
        return Caller.CreateForbiddenError("The user", permission, name);
    }

    private static OperationError Quota(ExceededQuota exceeded)
    {
        var code = GetQuotaErrorCode(exceeded.Resource);
        var message = QuotaAdvice.FormatRejection(exceeded);
        return exceeded.Scope == QuotaScope.User ? new(code, message, ErrorVariant.UserQuota) : new(code, message);
    }

    /// <param name="nextId">The ID that would have been next, or <see cref="long.MaxValue"/> if none was left.</param>
    private static OperationError SequenceRemoved(string name, long nextId)
    {
        var hint =
            nextId == long.MaxValue
                ? ""
                : $" To continue the old numbering, create the sequence with --start {nextId} and its original --step.";
        return new(OrdoErrorCode.SequenceRemoved, $"The sequence '{name}' was removed. Create it again.{hint}");
    }

    private static string DescribeExhaustion(Command? command, string name) =>
        command switch
        {
            NextIdsCommand next => DescribeExhaustion(name, next.Count, current: null),
            _ when RaisesCounter(command) =>
                $"The next ID of '{name}' would exceed {long.MaxValue}. Check the numbers in the request.",
            _ => $"'{name}' cannot issue that many numbers for this document date. The last number would exceed the "
                + "largest possible ID.",
        };

    private static string DescribeMismatch(in CommandResult result, Command? command, string name)
    {
        var (setting, existing, requested) = result.GetPayload<SettingMismatch>();
        var difference = $"{FormatSetting(setting, existing)}, but the request has {FormatSetting(setting, requested)}";
        return command switch
        {
            AcquireLockCommand => $"The lock '{name}' is in use with {difference}. Use the same limit as its holders.",
            TopicCommand =>
                $"The topic '{name}' exists with {difference}. Use the existing retention, or update the topic.",
            _ => $"The sequence '{name}' exists with {difference}. Use the existing settings, which "
                + $"'ordo seq show {name}' lists, or choose another name.",
        };
    }

#pragma warning disable CS8524 // The payload's decoder accepts only defined settings.
    private static string FormatSetting(ResourceSetting setting, string value) =>
        (setting, value) switch
        {
            (ResourceSetting.Start, _) => $"start {value}",
            (ResourceSetting.Step, _) => $"step {value}",
            (ResourceSetting.KeyRetentionMs, _) => $"a key retention of {value} ms",
            (ResourceSetting.Format, "") => "no format",
            (ResourceSetting.Format, _) => $"the format '{value}'",
            (ResourceSetting.Period, "") => "no period",
            (ResourceSetting.Period, _) => $"the period '{value}'",
            (ResourceSetting.YearStart, _) => $"a year that begins on {value}",
            (ResourceSetting.Chronological, _) => $"'chronological' set to {value.ToLowerInvariant()}",
            (ResourceSetting.MaxLength, "0") => "no maximum length",
            (ResourceSetting.MaxLength, _) => $"a maximum length of {value}",
            (ResourceSetting.PeriodStartId, "") => "no separate start for that period",
            (ResourceSetting.PeriodStartId, _) => $"start {value}",
            (ResourceSetting.MaxMessages, "0") => "no limit on messages",
            (ResourceSetting.MaxMessages, _) => $"a maximum of {value} messages",
            (ResourceSetting.MaxBytes, "0") => "no limit on bytes",
            (ResourceSetting.MaxBytes, _) => $"a maximum of {value} bytes",
            (ResourceSetting.MaxAgeMs, "0") => "no maximum age",
            (ResourceSetting.MaxAgeMs, _) => $"a maximum age of {value} ms",
            (ResourceSetting.RequireCheckpoint, _) => $"'require checkpoint' set to {value.ToLowerInvariant()}",
            (ResourceSetting.Limit, _) => $"limit {value}",
        };
#pragma warning restore CS8524

    private static bool RaisesCounter(Command? command) => command is AdvanceSequenceCommand or ResumeSequenceCommand;

    private static OperationError Suspended(SuspendedSequence suspended, string name)
    {
        var action = suspended.Exists
            ? "An admin must run 'ordo seq resume --used FILE' with the numbers in use."
            : "The sequence does not exist. If it has numbers in use, an admin must first run 'ordo seq create'. "
                + "'ordo seq resume --used FILE --all' resumes all sequences and new names.";
        return new(
            OrdoErrorCode.SequenceSuspended,
            $"'{name}' is suspended, because the cluster was restored and does not know which numbers were issued "
                + $"after {UnixTime.ToUtc(suspended.BackupTimeMs):yyyy-MM-dd HH:mm:ss} UTC. {action}"
        );
    }

    private static OperationError InvalidNumber(UnrecognizedNumber number, string name)
    {
        var action =
            number.Format.Length == 0
                ? "The sequence has no format, so use an ID such as 41."
                : $"Write the whole number in the format of its period. The newest format is {number.Format}.";
        return new(
            OrdoErrorCode.NumberInvalid,
            $"{ClientInputText.QuoteAndTruncate(number.Number)} is not a number of '{name}'. {action}"
        );
    }

    private static OperationError NumberTooFarAhead(DistantNumber number, string name) =>
        new(
            OrdoErrorCode.NumberInvalid,
            $"{number.Number} is more than {RegisterRules.MaxNumbersPerRange:N0} numbers ahead, so it is probably "
                + $"mistyped. If it is correct, run 'ordo seq advance {name} --after {number.HighestAllowedNumber}', "
                + "and then repeat this request."
        );

    private static string FormatDay(long unixMs) => $"{UnixTime.ToUtc(unixMs):yyyy-MM-dd}";

    private static string FormatIdCount(long count) => count == 1 ? "1 ID" : $"{count} IDs";
}
