using System.Globalization;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using RegisterEntry = Ordo.Protocol.V1.RegisterEntry;

namespace Ordo.Server.Features;

/// <summary>Converts between the register module and the messages of the API.</summary>
internal static class RegisterMapper
{
    public static DateOnly? ParseDate(string text) => PeriodRule.TryParseDate(text, out var date) ? date : null;

    public static PeriodRule ToPeriodRule(CreateSequenceRequest request) =>
        PeriodRule.Parse(
            request.Period is NumberPeriod.Unspecified or NumberPeriod.Never
                ? null
                : request.Period.ToString().ToLowerInvariant(),
            request.HasYearStart ? request.YearStart : null
        );

    public static RegisterQuery ToQuery(ListEntriesRequest request) =>
        new(
            request.Period,
            request.FromId,
            request.HasToId ? request.ToId : long.MaxValue,
            ParseDate(request.FromDate),
            ParseDate(request.ToDate),
            request.Number
        )
        {
            IdempotencyKey = request.IdempotencyKey,
            Series = request.Series,
            IsVoid = request.HasVoided ? request.Voided : null,
            OnlyExceptions = request.Exceptions,
            Reference = request.Reference,
            IsDescending = request.Descending,
            AfterNumber = request.After,
        };

    public static RegisterDetails ToDetails(RegisterDescription register) =>
        new RegisterDetails
        {
            Period = register.PeriodRule.KindText is { } kind
                ? Enum.Parse<NumberPeriod>(kind, ignoreCase: true)
                : NumberPeriod.Never,
            YearStart = register.PeriodRule.YearStartText,
            Chronological = register.IsChronological,
            MaxLength = (uint)register.MaxLength,
            Formats = { register.Formats.Select(entry => ToFormat(entry.From, entry.Format)) },
            Periods = { register.Periods.Select(ToPeriod) },
            OmittedPeriodCount = (uint)register.OmittedPeriodCount,
            TrimmedThrough = register.TrimmedThrough ?? "",
            PermanentlyClosedThrough = register.PermanentlyClosedThrough ?? "",
            LastTrimmedNumber = register.LastTrimmedNumber ?? "",
        }.WithoutEmptyFields();

    /// <remarks>A listing has millions of entries, for which <see cref="ReplyFields"/> is too slow.</remarks>
    public static RegisterEntry ToEntry(IssuedNumberDescription number)
    {
        var entry = new RegisterEntry
        {
            Number = number.FormattedNumber,
            Period = number.PeriodName,
            Id = number.Id,
            Kind = number.Kind switch
            {
                RegisterEntryKind.Issued => EntryKind.Issued,
                RegisterEntryKind.Skipped => EntryKind.Skipped,
                RegisterEntryKind.Restored => EntryKind.Restored,
                RegisterEntryKind.Void => EntryKind.Void,
                _ => EntryKind.Unspecified,
            },
            CreatedAt = ProtobufTime.ToTimestamp(number.CreatedAtMs),
            VoidedAt = number.VoidReason is null ? null : ProtobufTime.ToTimestampUnlessZero(number.VoidedAtMs),
        };
        if (number.LastFormattedNumber is { } lastNumber)
        {
            entry.LastNumber = lastNumber;
            entry.LastId = number.LastId;
        }

        var date = number.DocumentDate?.ToString("O", CultureInfo.InvariantCulture);
        SetUnlessEmpty(date, static (target, text) => target.Date = text);
        SetUnlessEmpty(number.Series, static (target, text) => target.Series = text);
        SetUnlessEmpty(number.CreatedBy, static (target, text) => target.CreatedBy = text);
        SetUnlessEmpty(number.Reason, static (target, text) => target.Reason = text);
        SetUnlessEmpty(number.Reference, static (target, text) => target.Reference = text);
        SetUnlessEmpty(number.IdempotencyKey, static (target, text) => target.IdempotencyKey = text);
        SetUnlessEmpty(number.VoidedBy, static (target, text) => target.VoidedBy = text);
        SetUnlessEmpty(number.VoidReason, static (target, text) => target.VoidReason = text);
        SetUnlessEmpty(number.CreatedBySubject, static (target, text) => target.CreatedBySubject = text);
        SetUnlessEmpty(number.VoidedBySubject, static (target, text) => target.VoidedBySubject = text);
        return entry;

        void SetUnlessEmpty(string? text, Action<RegisterEntry, string> set)
        {
            if (!string.IsNullOrEmpty(text))
            {
                set(entry, text);
            }
        }
    }

    /// <remarks>At feature level 1, the result can have a guessed date, so the request's text comes first.</remarks>
    public static VoidNumberResponse ToVoided(VoidNumberRequest request, VoidedNumber number) =>
        new()
        {
            Name = request.Name,
            Number = request.HasNumber ? request.Number : number.Template.Format(number.Id),
            Id = number.Id,
        };

    public static RegisterPeriod ToPeriod(PeriodDescription period) =>
        new RegisterPeriod
        {
            Name = period.Name,
            Series = period.Series,
            Start = period.StartId,
            LastId = period.LastIssuedId,
            LastNumber = period.LastFormattedNumber ?? "",
            Trimmed = period.IsTrimmed,
            VoidedCount = period.VoidedCount,
            ClosedAt = ProtobufTime.ToTimestampUnlessZero(period.ClosedAtMs),
            FirstNumber = period.FirstFormattedNumber ?? "",
            IssuedCount = period.IssuedCount,
            SkippedCount = period.SkippedCount,
            RestoredCount = period.RestoredCount,
        }.WithoutEmptyFields();

    public static PeriodTotals ToTotals(PeriodReport report) =>
        new()
        {
            CounterCount = (uint)report.UsedCounterCount,
            IssuedCount = report.IssuedCount,
            VoidedCount = report.VoidedCount,
            SkippedCount = report.SkippedCount,
            RestoredCount = report.RestoredCount,
        };

    private static RegisterFormat ToFormat(string fromPeriod, string format) =>
        new RegisterFormat { FromPeriod = fromPeriod, Format = format }.WithoutEmptyFields();
}
