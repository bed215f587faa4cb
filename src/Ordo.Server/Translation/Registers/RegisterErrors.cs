using Ordo.Primitives;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The part of <see cref="CommandErrors"/> for registers.</summary>
internal static class RegisterErrors
{
    /// <summary>Returns null if the status belongs to another feature.</summary>
    public static OperationError? Find(in CommandResult result, Command? command, string name, string number) =>
        result.Status switch
        {
            CommandStatus.RegisterNotFound when command is not IssueNumbersCommand => new(
                OrdoErrorCode.FormatMismatch,
                $"The sequence '{name}' has no format, so it has no register. Use a sequence with a format."
            ),
            CommandStatus.RegisterNotFound => new(
                OrdoErrorCode.FormatMismatch,
                $"The sequence '{name}' has no format, so it issues plain IDs. Request an ID without a date, or "
                    + "create another sequence with a format."
            ),
            CommandStatus.DateRequired => new(
                OrdoErrorCode.FormatMismatch,
                $"'{name}' issues document numbers, which need the date of the document. Request a number with "
                    + "a date instead of a plain ID. With 'ordo next', use --date."
            ),
            CommandStatus.PeriodClosed => new(
                OrdoErrorCode.PeriodClosed,
                "The period of the document date was closed on "
                    + $"{FormatDay(result.GetPayload<ClosedPeriod>().ClosedAtMs)}. Use a date in an open period."
            ),
            CommandStatus.PeriodNotFound => new(
                OrdoErrorCode.NotFound,
                $"'{name}' has no such period. {DescribePeriodNames((result.Payload as PeriodNaming)?.Rule)}"
            ),
            CommandStatus.PeriodNotBegun => new(
                OrdoErrorCode.Rejected,
                $"This period of '{name}' has not begun, and is later than all its numbers, so nothing was closed. "
                    + "Check the period for typos. To close a future period, close it on its own."
            ),
            CommandStatus.NumberAlreadyVoided => AlreadyVoided(result.GetPayload<VoidedNumber>()),
            CommandStatus.NumberVoided => NumbersVoided(result.GetPayload<IssuedIds>()),
            CommandStatus.NumberNotFound => new(
                OrdoErrorCode.NotFound,
                $"'{name}' has issued no {DescribeNumber(command, number)}. A number must be written in full. "
                    + $"To list the issued numbers, run {ShellCommand.Mention($"ordo seq register {name}")}."
            ),
            CommandStatus.NumberAmbiguous => new(
                OrdoErrorCode.FormatMismatch,
                $"'{name}' can have more than one {DescribeNumber(command, number)}, because it has several periods "
                    + "or series. Use the full formatted number, such as INV-2026-00017, instead of the ID."
            ),
            CommandStatus.PeriodTrimmed => PeriodTrimmed(command, name),
            CommandStatus.PeriodNotClosed => PeriodNotClosed(result.GetPayload<RetainedPeriod>(), command, name),
            CommandStatus.KeysStillRetained => KeysStillRetained(result.GetPayload<RetainedPeriod>(), name),
            CommandStatus.RegisterNotEmpty => new(
                OrdoErrorCode.NotEmpty,
                $"The register of '{name}' has entries. Close their periods, and delete the entries with "
                    + ShellCommand.Mention($"ordo seq trim {name} --through PERIOD")
                    + (
                        command is DeleteSequenceCommand { Purge: true }
                            ? ". A purge needs only that the periods are closed."
                            : "."
                    )
            ),
            CommandStatus.RegisterChanged => new(
                OrdoErrorCode.RegisterChanged,
                "The register was trimmed or recreated after you started to read it. Read it again from the start."
            ),
            CommandStatus.InvalidFormat => OperationError.Invalid(
                "The date fields of the format do not fit the sequence's periods. Use {yyyy}, and add {q} for "
                    + "quarters, {MM} for months, {MM} and {dd} for days, or {ww} for weeks only."
            ),
            CommandStatus.FormatConflict => new(
                OrdoErrorCode.Rejected,
                $"With this format, new numbers of '{name}' could look the same as numbers in one of its "
                    + "earlier formats. Choose a clearly different format, for example one that starts with "
                    + "other letters."
            ),
            CommandStatus.FormatLimitExceeded => new(
                OrdoErrorCode.Rejected,
                $"The sequence '{name}' would have too many formats. The limit is {RegisterRules.MaxFormatHistory}, "
                    + $"or {SeriesRules.MaxFormatsPerRegister} for a sequence with series. Create another sequence "
                    + "with the new format."
            ),
            CommandStatus.FormatImmutable
                when command
                    is ChangeFormatCommand { FromPeriod: not ("" or PeriodRule.NeverResettingPeriodName) } change =>
                new(
                    OrdoErrorCode.Rejected,
                    $"The period {change.FromPeriod} of '{name}' has numbers or was trimmed, so it keeps its format. "
                        + "Begin the new format in a later period without numbers."
                ),
            CommandStatus.FormatImmutable => new(
                OrdoErrorCode.Rejected,
                $"The format of '{name}' cannot be changed. A new format takes effect when numbering restarts in a "
                    + "new period, but the numbers of this sequence never restart. Create another "
                    + "sequence with the new format."
            ),
            CommandStatus.SeriesRequired or CommandStatus.SeriesNotAllowed when command is ChangeFormatCommand => new(
                OrdoErrorCode.FormatMismatch,
                $"A new format of '{name}' cannot add or remove {{series}}. Create another sequence with this format."
            ),
            CommandStatus.SeriesRequired => new(
                OrdoErrorCode.FormatMismatch,
                $"The format of '{name}' contains {{series}}, but the request has no series. Specify the series. "
                    + "With 'ordo next', use --series."
            ),
            CommandStatus.SeriesNotAllowed => new(
                OrdoErrorCode.FormatMismatch,
                $"The format of '{name}' has no {{series}}, so the numbers of different series would look the same. "
                    + "Omit the series, or create another sequence with {series} in its format."
            ),
            CommandStatus.SeriesConflict => SeriesConflict(result.GetPayload<ConflictingSeries>(), name),
            CommandStatus.SeriesLimitExceeded => new(
                OrdoErrorCode.Exhausted,
                $"'{name}' cannot have more series. The limit is {SeriesRules.MaxSeriesPerRegister:N0}, or "
                    + $"{SeriesRules.InitialMaxSeriesPerRegister:N0} at feature level 1. Use an existing series, or "
                    + "create another sequence."
            ),
            CommandStatus.NumberTooLong => NumberTooLong(result.GetPayload<OverlongNumber>(), command, name),
            _ => null,
        };

    /// <param name="number">The requested document number, such as R-2026-00001, or an empty string.</param>
    public static OperationError FromRead(CommandStatus status, IStateView state, string name, string number)
    {
        var result =
            status == CommandStatus.PeriodNotFound
                ? CommandResult.FromStatus(status, new PeriodNaming(state.Registers.DescribeRegister(name)!.PeriodRule))
                : CommandResult.FromStatus(status);
        return Find(result, command: null, name, number) ?? SequenceErrors.Find(result, command: null, name)!;
    }

    /// <summary>Returns the error for a request whose numbers have been voided since they were issued.</summary>
    private static OperationError NumbersVoided(IssuedIds range)
    {
        var numbers = range.Template switch
        {
            null => "a number that is",
            var template when range.FirstId == range.LastId => $"{template.Format(range.FirstId)}, which is",
            var template => $"{template.Format(range.FirstId)} to {template.Format(range.LastId)}, some of which are",
        };
        return new(
            OrdoErrorCode.NumberVoided,
            $"An earlier attempt of this request received {numbers} now void. If the document exists and "
                + "still needs a number, send a new request with a new idempotency key."
        );
    }

    private static OperationError PeriodTrimmed(Command? command, string name) =>
        command switch
        {
            IssueNumbersCommand => new(
                OrdoErrorCode.PeriodClosed,
                "The period of the document date was trimmed, so it is closed for good. Use a date in an open period."
            ),
            AdvanceSequenceCommand => new(
                OrdoErrorCode.PeriodClosed,
                $"The period of this number was trimmed, so '{name}' can never issue it, and has nothing to skip. "
                    + "Check the number for typos."
            ),
            ClosePeriodCommand => new(
                OrdoErrorCode.Rejected,
                $"This period of '{name}' was trimmed, here or in the cluster before a restore, so it cannot reopen. "
                    + "Use a later period."
            ),
            _ => new(
                OrdoErrorCode.NumberTrimmed,
                $"This period of '{name}' was trimmed, so the cluster can no longer show or void its numbers. Look "
                    + "them up in an earlier export or backup."
            ),
        };

    /// <param name="periodRule">The rule of the sequence. A result of feature level 1 lacks it.</param>
    private static string DescribePeriodNames(PeriodRule? periodRule)
    {
        if (periodRule is not { } rule)
        {
            return "The name depends on how often the numbering restarts. It is like 2026 for a year, 2026-Q4 for a "
                + "quarter, 2026-12 for a month, 2026-W53 for a week, and 2026-12-31 for a day.";
        }

        if (rule.Kind == PeriodKind.None)
        {
            return $"Its numbering never restarts, so its only period is '{PeriodRule.NeverResettingPeriodName}'.";
        }

        var fiscalYear = rule is { HasFiscalYear: true, Kind: not PeriodKind.Month }
            ? $" Its year begins on {rule.YearStartText}, and is named after the calendar year of that day."
            : "";
        return $"Its numbering restarts each {rule.KindText}, so use a name such as {rule.ExampleName}, in the years "
            + $"{PeriodRule.MinDocumentDate.Year} to {PeriodRule.MaxDocumentDate.Year}.{fiscalYear}";
    }

    private static OperationError PeriodNotClosed(RetainedPeriod period, Command? command, string name)
    {
        var selection =
            command is TrimRegisterCommand trim && trim.ThroughPeriodName != period.PeriodName
                ? $"--through {trim.ThroughPeriodName}"
                : period.PeriodName;
        return new(
            OrdoErrorCode.Rejected,
            $"The period {period.PeriodName} of '{name}' is open, so nothing was trimmed. Close it first with "
                + $"{ShellCommand.Mention($"ordo seq close {name} {selection}")}."
        );
    }

    private static OperationError KeysStillRetained(RetainedPeriod period, string name) =>
        new(
            OrdoErrorCode.Rejected,
            $"The period {period.PeriodName} of '{name}' has entries within the key retention, so nothing was "
                + $"trimmed. Retry after {UnixTime.ToUtc(period.KeyRetentionEndsAtMs):yyyy-MM-dd HH:mm:ss} UTC."
        );

    private static OperationError SeriesConflict(ConflictingSeries series, string name) =>
        new(
            OrdoErrorCode.FormatMismatch,
            $"The series '{series.Requested}' differs from the series '{series.Existing}' of '{name}' only by case. "
                + $"Their numbers would collide in a database that ignores case. Use '{series.Existing}', or choose "
                + "another name."
        );

    private static OperationError NumberTooLong(OverlongNumber overlong, Command? command, string name)
    {
        var action = command switch
        {
            ChangeFormatCommand => "Choose a shorter format.",
            _ when SequenceErrors.RaisesCounter(command) => "Check the number for typos.",
            IssueNumbersCommand { Series.Length: > 0 } => "No number was consumed. Use a new or shorter series.",
            _ => "No number was consumed. Continue in another sequence with a different format.",
        };
        return new(
            OrdoErrorCode.Exhausted,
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

    private static string FormatDay(long unixMs) => $"{UnixTime.ToUtc(unixMs):yyyy-MM-dd}";
}
