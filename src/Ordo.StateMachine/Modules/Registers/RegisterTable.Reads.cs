using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Ordo.StateMachine;

// This file implements the read operations on registers.
internal sealed partial class RegisterTable
{
    public RegisterDescription? DescribeRegister(string name) =>
        _sequences.Find(name)?.NumberRegister is { } register
            ? new RegisterDescription(
                register.Row.PeriodRule,
                register.Row.EnforcesDateOrder,
                [
                    .. register.FormatRows.Select(format =>
                        (
                            format.EffectiveFromDate == default
                                ? ""
                                : register.Row.PeriodRule.GetPeriodName(format.EffectiveFromDate),
                            format.FormatPattern
                        )
                    ),
                ],
                [.. register.Periods.Select(period => DescribePeriod(register, period))]
            )
            : null;

    public (CommandStatus Status, RegisterPage? Page) ReadPage(
        string name,
        RegisterQuery query,
        RegisterCursor cursor,
        ulong position,
        int limit
    )
    {
        if (_sequences.Find(name) is not { NumberRegister: { } register })
        {
            return (
                _sequences.Find(name) is null ? CommandStatus.SequenceNotFound : CommandStatus.RegisterNotFound,
                null
            );
        }

        if (query.PeriodName.Length > 0 && !register.Row.PeriodRule.TryParsePeriodName(query.PeriodName, out _))
        {
            return (CommandStatus.PeriodNotFound, null);
        }

        var archivedCount = register.ArchivedNumberCount;
        if (query.FormattedNumberOrId.Length > 0)
        {
            var status = register.FindIssuedNumber(query.FormattedNumberOrId, out var numberPeriod, out var numberId);
            return status == CommandStatus.Ok && numberPeriod!.TryFindRetainedNumber(numberId, out var found)
                ? (
                    status,
                    new RegisterPage(
                        [DescribeNumber(register, numberPeriod, numberId, found, ulong.MaxValue)],
                        new RegisterCursor(DateOnly.MaxValue, long.MaxValue, position, archivedCount)
                    )
                )
                : (status, null);
        }

        if (cursor.AsOfLogPosition > 0 && cursor.ArchivedNumberCount != archivedCount)
        {
            // A client has archived and removed numbers since the first page was read. The remaining pages could be
            // incomplete.
            return (CommandStatus.RegisterChanged, null);
        }

        var numbers = new List<IssuedNumberDescription>();
        var asOf = cursor.AsOfLogPosition == 0 ? position : cursor.AsOfLogPosition;
        foreach (
            var period in register.Periods.Where(period =>
                period.Row.PeriodStartDate >= cursor.PeriodStartDate
                && (
                    query.PeriodName.Length == 0
                    || register.Row.PeriodRule.GetPeriodName(period.Row.PeriodStartDate) == query.PeriodName
                )
            )
        )
        {
            var id = Math.Max(
                Math.Max(period.Row.FirstRetainedId, query.FromId),
                period.Row.PeriodStartDate == cursor.PeriodStartDate ? cursor.NextNumberId : 0
            );
            for (
                ;
                id <= Math.Min(period.Row.LastIssuedId, query.ToId)
                    && period.TryFindRetainedNumber(id, out var number)
                    && number.IssuedAtLogPosition <= asOf;
                id++
            )
            {
                if (limit-- == 0)
                {
                    return (
                        CommandStatus.Ok,
                        new RegisterPage(
                            numbers,
                            new RegisterCursor(period.Row.PeriodStartDate, id, asOf, archivedCount)
                        )
                    );
                }

                if (query.MatchesDate(number.AreDetailsLostInRestore ? default : number.DocumentDate))
                {
                    numbers.Add(DescribeNumber(register, period, id, number, asOf));
                }
            }
        }

        return (
            CommandStatus.Ok,
            new RegisterPage(numbers, new RegisterCursor(DateOnly.MaxValue, long.MaxValue, asOf, archivedCount))
        );
    }

    private static PeriodDescription DescribePeriod(Register register, Period period)
    {
        var row = period.Row;
        return new PeriodDescription(
            register.Row.PeriodRule.GetPeriodName(row.PeriodStartDate),
            row.StartId,
            row.LastIssuedId,
            row.LastIssuedId < row.StartId
                ? null
                : (
                    period.TryFindRetainedNumber(row.LastIssuedId, out var last)
                        ? register.GetNumberTemplate(last.DocumentDate)
                        : register.GetNumberTemplate(
                            row.LastDocumentDate == default ? row.PeriodStartDate : row.LastDocumentDate
                        )
                ).Format(row.LastIssuedId),
            row.FirstRetainedId,
            period.VoidedNumbers.Count,
            row.ClosedAtMs
        );
    }

    private static IssuedNumberDescription DescribeNumber(
        Register register,
        Period period,
        long id,
        in IssuedNumberRow number,
        ulong asOf
    )
    {
        var voidRow =
            period.FindVoidedNumberIndex(id) is >= 0 and var index
            && period.VoidedNumbers[index].VoidedAtLogPosition <= asOf
                ? period.VoidedNumbers[index]
                : default;
        return new IssuedNumberDescription(
            register.Row.PeriodRule.GetPeriodName(period.Row.PeriodStartDate),
            id,
            register.GetNumberTemplate(number.DocumentDate).Format(id),
            number.AreDetailsLostInRestore ? null : number.DocumentDate,
            number.IssuedAtMs,
            Encoding.ASCII.GetString(number.IdempotencyKey),
            voidRow.VoidedAtMs,
            voidRow.Reason
        );
    }
}

/// <summary>The settings and periods of a register.</summary>
/// <param name="Formats">
/// The number formats. <c>From</c> names the period in which a format takes effect, and is empty for the first format.
/// </param>
/// <param name="Periods">The periods, in chronological order.</param>
public sealed record RegisterDescription(
    PeriodRule PeriodRule,
    bool IsChronological,
    IReadOnlyList<(string From, string Format)> Formats,
    IReadOnlyList<PeriodDescription> Periods
);

/// <summary>The state of one period of a register.</summary>
/// <param name="LastFormattedNumber">The last issued number, or null if the period is unused.</param>
/// <param name="FirstRetainedId">The lowest ID that has not been archived.</param>
/// <param name="VoidedCount">How many of the retained numbers are void.</param>
/// <param name="ClosedAtMs">When the period was closed, in Unix milliseconds, or 0 while it is open.</param>
public sealed record PeriodDescription(
    string Name,
    long StartId,
    long LastIssuedId,
    string? LastFormattedNumber,
    long FirstRetainedId,
    int VoidedCount,
    long ClosedAtMs
);

/// <summary>One entry of a register.</summary>
/// <param name="DocumentDate">
/// The date of the document, or null if the number was missing from a restored backup.
/// </param>
/// <param name="IssuedAtMs">
/// When the number was issued, in Unix milliseconds, or 0 if the number was missing from a restored backup.
/// </param>
/// <param name="IdempotencyKey">The key of the request, or empty if it had no key.</param>
/// <param name="VoidedAtMs">When the number was voided, in Unix milliseconds, or 0 if it is not void.</param>
/// <param name="VoidReason">Why the number was voided, or null if it is not void.</param>
public sealed record IssuedNumberDescription(
    string PeriodName,
    long Id,
    string FormattedNumber,
    DateOnly? DocumentDate,
    long IssuedAtMs,
    string IdempotencyKey,
    long VoidedAtMs,
    string? VoidReason
);

/// <summary>Selects numbers of a register by period, ID range and date range.</summary>
/// <param name="FormattedNumberOrId">If not empty, selects only this number, regardless of the other filters.</param>
public sealed record RegisterQuery(
    string PeriodName = "",
    long FromId = 0,
    long ToId = long.MaxValue,
    DateOnly? FromDate = null,
    DateOnly? ToDate = null,
    string FormattedNumberOrId = ""
)
{
    internal bool MatchesDate(DateOnly date) =>
        (FromDate is not { } from || date >= from) && (ToDate is not { } to || (date <= to && date != default));
}

/// <summary>One page of a register, and the cursor for the next page.</summary>
public sealed record RegisterPage(IReadOnlyList<IssuedNumberDescription> Numbers, RegisterCursor NextCursor)
{
    public bool IsLastPage => NextCursor.PeriodStartDate == DateOnly.MaxValue;
}

/// <summary>
/// The point at which a paged read continues. All pages show the register as it was when the first page was read.
/// </summary>
/// <param name="ArchivedNumberCount">
/// How many numbers had been archived when the first page was read. The read cannot continue once this count has
/// changed.
/// </param>
public readonly record struct RegisterCursor(
    DateOnly PeriodStartDate,
    long NextNumberId,
    ulong AsOfLogPosition,
    long ArchivedNumberCount
);
