using System.Globalization;
using System.Runtime.CompilerServices;
using Ordo.Protocol.V1;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;

namespace Ordo.Server.Operations;

/// <summary>Issues formatted numbers, and reads and maintains the register that records them.</summary>
internal static class RegisterOperations
{
    /// <summary>
    /// The number of register lines to read at a time. Reads block the member's event loop, and a page of this size
    /// takes only a fraction of a millisecond.
    /// </summary>
    private const int LinesPerPage = 500;

    public static readonly CommandOperation<CreateRegisterRequest, Sequence> Create = new(
        Registers.Descriptor,
        nameof(Create)
    )
    {
        ToCommand = request => new CreateRegisterCommand(
            request.Name,
            request.Format,
            PeriodRule.Parse(NullIfEmpty(request.Period), NullIfEmpty(request.YearStart)),
            request.Chronological,
            request.Start,
            NullIfZero(request.KeyRetentionMs),
            request.PeriodStartIds.Count == 0 ? null : request.PeriodStartIds.ToDictionary(),
            ToInt32(request.MaxLength)
        ),
        Session = request => request.Session,
        ToReply = (request, result) =>
            SequenceOperations.ToSequence(request.Name, result.GetPayload<SequenceSettings>()),
        CompleteReply = (_, reply, state, _) => AddDetails(reply, state),
        Errors = [ConfigurationMismatch, SequenceQuotaExceeded, RegisterQuotaExceeded],
    };

    public static readonly CommandOperation<IssueRequest, NextReply> Issue = new(Registers.Descriptor, nameof(Issue))
    {
        ToCommand = request => ToIssueCommand(request.Name, request.Issue, request.Key),
        Session = request => request.Session,
        ToReply = (_, result) => IssuedRange.From(result).ToNextReply(),
        Errors =
        [
            SequenceNotFound,
            NotARegister,
            SequenceRemoved,
            SequenceExhausted,
            SequenceSuspended,
            PeriodClosed,
            SeriesMismatch,
            SeriesConflict,
            SeriesLimitExceeded,
            NumberTooLong,
            NumberVoided,
            IdempotencyKeyReused,
            RegisterQuotaExceeded,
        ],
    };

    public static readonly ReadOperation<PreviewRequest, NextReply> Preview = new(
        Registers.Descriptor,
        nameof(Preview),
        Permission.Read
    )
    {
        Target = request => request.Name,
        Level = request => request.Level,
        Validate = request =>
            request.Date.Length == 0
                ? "A preview needs the date of the document. Send a date such as 2026-12-31."
                : ToPreviewedCommand(request).Validate(),
        Read = ReadPreview,
        Errors =
        [
            SequenceNotFound,
            SequenceRemoved,
            NotARegister,
            SequenceExhausted,
            SequenceSuspended,
            PeriodClosed,
            SeriesMismatch,
            SeriesConflict,
            SeriesLimitExceeded,
            NumberTooLong,
        ],
    };

    public static readonly CommandOperation<VoidRequest, VoidReply> Void = new(Registers.Descriptor, nameof(Void))
    {
        ToCommand = request => new VoidNumberCommand(
            request.Name,
            request.Number,
            request.Reason,
            request.HasId ? request.Id : null
        ),
        Session = request => request.Session,
        ToReply = (_, result) => ToVoidReply(result.GetPayload<VoidedNumber>()),
        Errors =
        [
            SequenceNotFound,
            NotARegister,
            NumberNotFound,
            NumberAmbiguous,
            NumberVoided,
            NumberArchived,
            RegisterQuotaExceeded,
        ],
    };

    public static readonly ServerStreamOperation<ReadLinesRequest, RegisterLines> ReadLines = new(
        Registers.Descriptor,
        nameof(ReadLines),
        Permission.Read
    )
    {
        Target = request => request.Name,
        Level = request => request.Level,
        Validate = request =>
            SequenceRules.ValidateName(request.Name)
            ?? ValidateDate(request.FromDate)
            ?? ValidateDate(request.ToDate)
            ?? SeriesRules.Validate(request.Series),
        Run = ReadLinesAsync,
        Errors = [SequenceNotFound, NotARegister, PeriodNotFound, NumberNotFound, NumberArchived, RegisterChanged],
    };

    public static readonly CommandOperation<SetFormatRequest, Sequence> SetFormat = new(
        Registers.Descriptor,
        nameof(SetFormat)
    )
    {
        ToCommand = request => new ChangeFormatCommand(request.Name, request.Format, request.FromPeriod),
        Session = request => request.Session,
        ToReply = (request, result) => ToFormatReply(request, result.GetPayload<ChangedFormat>()),
        CompleteReply = (_, reply, state, _) => CompleteFormatReply(reply, state),
        Errors =
        [
            SequenceNotFound,
            NotARegister,
            PeriodNotFound,
            FormatConflict,
            FormatImmutable,
            SeriesMismatch,
            NumberTooLong,
            RegisterQuotaExceeded,
        ],
    };

    public static readonly CommandOperation<ClosePeriodRequest, ClosePeriodReply> ClosePeriod = new(
        Registers.Descriptor,
        nameof(ClosePeriod)
    )
    {
        ToCommand = request => new ClosePeriodCommand(request.Name, request.Period, IsClosed: !request.Reopen),
        Session = request => request.Session,
        Errors = [SequenceNotFound, NotARegister, PeriodNotFound, RegisterQuotaExceeded],
    };

    public static readonly CommandOperation<ArchiveRequest, ArchiveReply> Archive = new(
        Registers.Descriptor,
        nameof(Archive)
    )
    {
        Validate = request =>
            request.Position == 0
                ? "The 'position' field is missing or 0. First read the register with no filter other than the "
                    + "period, and then send the position from that read's response."
                : null,
        ToCommand = request => new ArchiveNumbersCommand(request.Name, request.Period, request.Position),
        Session = request => request.Session,
        ToReply = (_, result) => new ArchiveReply { Removed = result.GetPayload<ArchivedNumbers>().Count },
        Errors = [SequenceNotFound, NotARegister, PeriodNotFound, RegisterChanged],
    };

    /// <summary>
    /// Creates the command that issues document numbers. A malformed date is replaced by the default
    /// <see cref="DateOnly"/> value, which the command's validation then rejects.
    /// </summary>
    public static IssueNumbersCommand ToIssueCommand(string name, Issue? issue, string key) =>
        new(name, ParseDate(issue?.Date) ?? default, ToCount(issue?.Count ?? 0), NullIfEmpty(key), issue?.Series ?? "");

    /// <summary>
    /// Adds the summary to the reply that describes a sequence, and the formats and periods if it has a register.
    /// </summary>
    public static Sequence AddDetails(Sequence sequence, IStateView state)
    {
        if (state.Registers.DescribeRegister(sequence.Name) is { } register)
        {
            sequence.Register = new RegisterDetails
            {
                Period = register.PeriodRule.KindText ?? "",
                YearStart = register.PeriodRule.YearStartText,
                Chronological = register.IsChronological,
                MaxLength = (uint)register.MaxLength,
                OmittedPeriods = (uint)register.OmittedPeriodCount,
                Formats =
                {
                    register.Formats.Select(entry => new RegisterFormat
                    {
                        FromPeriod = entry.From,
                        Format = entry.Format,
                    }),
                },
                Periods = { register.Periods.Select(ToPeriod) },
                UnarchivedPeriods =
                {
                    register.UnarchivedPeriods.Select(period => new Protocol.V1.UnarchivedPeriod
                    {
                        Name = period.Name,
                        IsClosed = period.IsClosed,
                    }),
                },
            };
        }

        return AddSummary(sequence, state);
    }

    /// <summary>
    /// Adds the suspension to the reply that describes a sequence, and its format and last number if it has a format.
    /// </summary>
    public static Sequence AddSummary(Sequence sequence, IStateView state)
    {
        if (state.Sequences.TryGet(sequence.Name, out var current))
        {
            sequence.Suspended = current.IsSuspended;
            sequence.MustBeNamed = current.Suspension == Suspension.MustBeNamed;
        }

        if (state.Registers.Summarize(sequence.Name) is var (format, lastNumber))
        {
            sequence.Format = format;
            sequence.LastText = lastNumber ?? "";
        }

        return sequence;
    }

    public static string FormatDate(DateOnly? date) => date?.ToString("O", CultureInfo.InvariantCulture) ?? "";

    private static IssueNumbersCommand ToPreviewedCommand(PreviewRequest request) =>
        new(request.Name, ParseDate(request.Date) ?? default, Series: request.Series);

    private static OperationResult<NextReply> ReadPreview(PreviewRequest request, IStateView state)
    {
        var command = ToPreviewedCommand(request);
        var result = state.Registers.Preview(command.RegisterName, command.DocumentDate, command.Series);
        return result.Status == CommandStatus.Ok
            ? IssuedRange.From(result).ToNextReply()
            : CommandErrors.FromResult(result, command);
    }

    private static DateOnly? ParseDate(string? text) => PeriodRule.TryParseDate(text, out var date) ? date : null;

    private static string? ValidateDate(string text) =>
        text.Length == 0 || ParseDate(text) is not null
            ? null
            : $"Invalid date {ClientInputText.QuoteAndTruncate(text)}. Use a date such as 2026-12-31.";

    private static async IAsyncEnumerable<OperationResult<RegisterLines>> ReadLinesAsync(
        ReadLinesRequest request,
        OperationCall call,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var page = await call.ReadAsync(Permission.Read, request.Name, request.Level, state =>
            ReadPage(request, default, state)
        );

        // Archive removes all lines up to a position. A read that omits lines of a period must not supply one.
        var hasLimit = request.Limit > 0 || request.FromId > 0 || request is { HasToId: true, ToId: < long.MaxValue };
        var hasFilter =
            request is not { Number: "", Key: "", HasVoided: false, After: "", FromDate: "", ToDate: "", Series: "" };
        var remaining = request.Limit == 0 ? int.MaxValue : ToInt32(request.Limit);
        while (!page.IsError)
        {
            var cursor = page.Value.NextCursor;
            yield return new RegisterLines
            {
                Lines = { page.Value.Numbers.Take(remaining).Select(ToLine) },
                Position = hasLimit || hasFilter ? 0 : cursor.AsOfLogPosition,
            };
            remaining -= page.Value.Numbers.Count;
            if (page.Value.IsLastPage || remaining <= 0)
            {
                yield break;
            }

            cancellation.ThrowIfCancellationRequested();
            page = await call.ReadAgainAsync(state => ReadPage(request, cursor, state));
        }

        yield return page.Error;
    }

    private static OperationResult<RegisterPage> ReadPage(
        ReadLinesRequest request,
        RegisterCursor cursor,
        IStateView state
    )
    {
        var query = new RegisterQuery(
            request.Period,
            request.FromId,
            request.HasToId ? request.ToId : long.MaxValue,
            ParseDate(request.FromDate),
            ParseDate(request.ToDate),
            request.Number
        )
        {
            IdempotencyKey = request.Key,
            Series = request.Series,
            IsVoid = request.HasVoided ? request.Voided : null,
            IsDescending = request.Descending,
            AfterNumber = request.After,
        };
        var (status, page) = state.Registers.ReadPage(request.Name, query, cursor, state.Position, LinesPerPage);
        var number = NullIfEmpty(request.Number) ?? request.After;
        return page is null ? CommandErrors.FromRegisterRead(status, request.Name, number) : page;
    }

    private static Sequence ToFormatReply(SetFormatRequest request, ChangedFormat change) =>
        new()
        {
            Name = request.Name,
            Format = request.Format,
            FormatFromPeriod = change.FromPeriod,
            Register = new RegisterDetails { Formats = { new RegisterFormat { Format = request.Format } } },
        };

    private static OperationResult<Sequence> CompleteFormatReply(Sequence reply, IStateView state)
    {
        var found = SequenceOperations.Find(reply.Name, state);
        if (!found.IsError)
        {
            found.Value.FormatFromPeriod = reply.FormatFromPeriod;
        }

        return found;
    }

    private static VoidReply ToVoidReply(VoidedNumber number) =>
        new() { Number = number.Template.Format(number.Id), Id = number.Id };

    private static RegisterPeriod ToPeriod(PeriodDescription period) =>
        new()
        {
            Name = period.Name,
            Start = period.StartId,
            Last = period.LastIssuedId,
            LastText = period.LastFormattedNumber ?? "",
            FirstRetained = period.FirstRetainedId,
            VoidedCount = period.VoidedCount,
            ClosedMs = period.ClosedAtMs,
            Series = period.Series,
        };

    private static RegisterLine ToLine(IssuedNumberDescription number)
    {
        var line = new RegisterLine
        {
            Number = number.FormattedNumber,
            Period = number.PeriodName,
            Id = number.Id,
            Date = FormatDate(number.DocumentDate),
            IssuedMs = number.IssuedAtMs,
            Key = number.IdempotencyKey,
            VoidedMs = number.VoidedAtMs,
            Series = number.Series,
        };
        if (number.VoidReason is { } reason)
        {
            line.VoidReason = reason;
        }

        return line;
    }
}
