using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

// This file implements the read operations on registers.
internal sealed partial class RegisterTable
{
    /// <summary>
    /// How many periods the description of a register lists. A register can have more periods than fit into one
    /// response.
    /// </summary>
    private const int MaxDescribedPeriods = 10_000;

    public RegisterDescription? DescribeRegister(string name)
    {
        if (_sequences.Find(name)?.NumberRegister is not { } register)
        {
            return null;
        }

        var rule = register.Row.PeriodRule;
        var formats = register.FormatRows.Select(format =>
            (
                format.EffectiveFromDate == default ? "" : rule.GetPeriodName(format.EffectiveFromDate),
                format.FormatPattern
            )
        );
        var periods = register
            .Periods.Descending.Take(MaxDescribedPeriods)
            .Reverse()
            .Select(row => DescribePeriod(register, row));
        return new RegisterDescription(
            rule,
            register.Row.EnforcesDateOrder,
            [.. formats],
            [.. periods],
            register.Row.MaxLength,
            Math.Max(0, register.Periods.Count - MaxDescribedPeriods)
        )
        {
            TrimmedThrough = register.LastDroppedPeriod is { } dropped ? rule.GetPeriodName(dropped) : null,
            PermanentlyClosedThrough = register.LastPermanentlyClosedPeriod is { } last
                ? rule.GetPeriodName(last)
                : null,
            LastTrimmedNumber = register.Row.LastDroppedNumber,
        };
    }

    public (CommandStatus Status, PeriodReport? Report) DescribePeriod(
        string name,
        string period,
        int limit = int.MaxValue,
        string after = ""
    )
    {
        if (_sequences.Find(name)?.NumberRegister is not { } register)
        {
            return (GetMissingStatus(name), null);
        }

        if (!register.Row.PeriodRule.TryParsePeriodName(period, out var start))
        {
            return (CommandStatus.PeriodNotFound, null);
        }

        // The row without a series holds only settings if there are series, so it does not count toward the limit.
        var rows = register
            .Periods.EnumerateFrom(new PeriodKey(start, after))
            .TakeWhile(row => row.PeriodStartDate == start)
            .SkipWhile(row => after.Length > 0 && row.Series == after);
        var hasSettings = register.HasSeries && after.Length == 0 && register.FindSharedPeriod(start) is not null;
        var maxCount = int.CreateSaturating(limit + (hasSettings && limit > 0 ? 1L : 0));
        var page = rows.Take(int.CreateSaturating(maxCount + 1L)).ToList();
        var counters = page.Take(maxCount).Select(row => DescribePeriod(register, row));
        var totals = register.Periods.GetTotals(start);
        var report = new PeriodReport([.. counters], register.IsTrimmed(start), register.GetClosedAtMs(start))
        {
            NextAfter = limit > 0 && page.Count > maxCount ? page[^2].Series : null,
            UsedCounterCount = totals.UsedCount,
            IssuedCount = totals.IssuedCount,
            VoidedCount = totals.VoidedCount,
            SkippedCount = long.CreateSaturating(totals.SkippedCount),
            RestoredCount = totals.RestoredCount,
        };
        return (CommandStatus.Ok, report);
    }

    public IEnumerable<PeriodDescription> EnumerateCounters(string name) =>
        _sequences.Find(name)?.NumberRegister is { } register
            ? register.Periods.EnumerateFrom(new(default, Series: "")).Select(row => DescribeCounts(register, row))
            : [];

    /// <summary>Returns how many numbers of a period were issued and are not void. It reads no history.</summary>
    public long CountIssued(string name, string period) =>
        _sequences.Find(name)?.NumberRegister is { } register
        && register.Row.PeriodRule.TryParsePeriodName(period, out var start)
            ? register.Periods.GetTotals(start).IssuedCount
            : 0;

    /// <summary>Adds up <see cref="CountIssued"/> for the open periods through the given one.</summary>
    public long CountIssuedInOpenPeriods(string name, string period) =>
        _sequences.Find(name)?.NumberRegister is { } register
        && register.Row.PeriodRule.TryParsePeriodName(period, out var through)
            ? register.FindOpenPeriods(through).Sum(start => register.Periods.GetTotals(start).IssuedCount)
            : 0;

    public (string Name, int SeriesCount)? FindRegisterWithMostSeries()
    {
        // The name breaks ties, because the order of the registers differs between members.
        var fullest = AllRegisters
            .Where(static register => register.Series.Count > 0)
            .OrderByDescending(static register => register.Series.Count)
            .ThenBy(static register => register.Row.RegisterName, StringComparer.Ordinal)
            .FirstOrDefault();
        return fullest is null ? null : (fullest.Row.RegisterName, fullest.Series.Count);
    }

    public CommandResult Preview(string name, DateOnly date, string series)
    {
        var sequence = _sequences.Find(name);
        if (sequence?.NumberRegister is not { } register)
        {
            return sequence is null
                ? _sequences.DescribeMissing(name)
                : CommandResult.FromStatus(CommandStatus.RegisterNotFound);
        }

        var period = register.GetOrDraftPeriod(register.GetPeriodKey(date, series), owner: 0);
        if (CheckNextNumbers(sequence, register, period, date, count: 1) is { } rejection)
        {
            return rejection;
        }

        var template = register.GetNumberTemplate(ChooseDocumentDate(register, period, date), series);
        return CreateSuccessResult(period.LastIssuedId + 1, count: 1, expiresAtMs: 0, template);
    }

    public (string Format, string? LastNumber)? Summarize(string name) =>
        _sequences.Find(name)?.NumberRegister is { } register
            ? (register.FormatRows[^1].FormatPattern, register.LastNumber)
            : null;

    /// <summary>
    /// Returns the number that a void refers to, and the name of its period if that is closed. Returns null if there is
    /// no such number.
    /// </summary>
    /// <exception cref="HistoryReadException">The history is damaged.</exception>
    public (string Number, string? ClosedPeriod)? FindNumberToVoid(VoidNumberCommand command)
    {
        if (
            _sequences.Find(command.RegisterName)?.NumberRegister is not { } register
            || FindNumber(register, command, out var number) != CommandStatus.Ok
        )
        {
            return null;
        }

        var periodStart = number.Period.PeriodStartDate;
        var isClosed = register.GetClosedAtMs(periodStart) > 0;
        var closedPeriod = isClosed ? register.Row.PeriodRule.GetPeriodName(periodStart) : null;
        var template = GetTemplateOfVoid(register, number, FindStatedDate(register, number, command));
        return (template.Format(number.Id), closedPeriod);
    }

    private CommandStatus FindNumber(Register register, VoidNumberCommand command, out RegisterNumber number) =>
        command.Id is { } id
            ? register.FindIssuedId(id, out number)
            : register.FindIssuedNumber(
                command.FormattedNumber,
                allowsUnknownDate: services.HasFeatureLevel(FeatureLevel.Second),
                out number
            );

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
            return (GetMissingStatus(name), null);
        }

        var hasPeriod = register.Row.PeriodRule.TryParsePeriodName(query.PeriodName, out var periodStart);
        if (query.PeriodName.Length > 0 && !hasPeriod)
        {
            return (CommandStatus.PeriodNotFound, null);
        }

        if (query.FormattedNumber.Length > 0)
        {
            var status = register.FindIssuedNumber(query.FormattedNumber, allowsUnknownDate: true, out var number);
            var end = new RegisterCursor(DateOnly.MaxValue, long.MaxValue, position);
            return status == CommandStatus.Ok
                ? (status, new RegisterPage([register.DescribeNumber(number, register.FindVoid(number))], end))
                : (status, null);
        }

        if (cursor.AsOfLogPosition > 0)
        {
            return cursor.AsOfLogPosition >= register.Row.CompleteSinceLogPosition
                ? (CommandStatus.Ok, ScanPage(register, query, cursor, limit))
                : (CommandStatus.RegisterChanged, null);
        }

        if (hasPeriod && register.IsTrimmed(periodStart))
        {
            return (CommandStatus.PeriodTrimmed, null);
        }

        if (position < register.Row.CompleteSinceLogPosition)
        {
            return (CommandStatus.RegisterChanged, null);
        }

        var startDate = query.IsDescending ? DateOnly.MaxValue : DateOnly.MinValue;
        var start = new RegisterCursor(startDate, LastNumberId: -1, position);
        if (query.AfterNumber.Length > 0)
        {
            var status = register.FindIssuedNumber(query.AfterNumber, allowsUnknownDate: true, out var after);
            if (status != CommandStatus.Ok)
            {
                return (status, null);
            }

            start = new RegisterCursor(after.Period.PeriodStartDate, after.Id, position, after.Period.Series);
        }

        return (CommandStatus.Ok, ScanPage(register, query, start, limit));
    }

    private CommandStatus GetMissingStatus(string name) =>
        _sequences.Find(name) is null ? CommandStatus.SequenceNotFound : CommandStatus.RegisterNotFound;

    private static RegisterPage ScanPage(Register register, RegisterQuery query, RegisterCursor cursor, int limit)
    {
        var narrowed = query.IdempotencyKey.Length > 0 ? NarrowToKey(register, query) : query;
        return narrowed is null
            ? new RegisterPage([], cursor with { PeriodStartDate = DateOnly.MaxValue })
            : new RegisterScan(register, narrowed, cursor, limit).ReadPage();
    }

    /// <summary>
    /// Restricts a query to the period, series and IDs that its key received. Returns null if no number can match.
    /// </summary>
    private static RegisterQuery? NarrowToKey(Register register, RegisterQuery query)
    {
        if (register.FindByKey(KeyDigest.Of(query.IdempotencyKey)) is not var (period, _, entry))
        {
            return null;
        }

        var periodName = register.Row.PeriodRule.GetPeriodName(period.PeriodStartDate);
        var matches =
            (query.PeriodName.Length == 0 || query.PeriodName == periodName)
            && (query.Series.Length == 0 || query.Series == period.Series);
        var narrowed = query with
        {
            PeriodName = periodName,
            Series = period.Series,
            FromId = Math.Max(query.FromId, entry.FirstId),
            ToId = Math.Min(query.ToId, entry.LastId),
        };
        return matches ? narrowed : null;
    }

    private static PeriodDescription DescribePeriod(Register register, PeriodRow row) =>
        DescribeCounts(register, row) with
        {
            FirstFormattedNumber = row.HasIssuedNumbers ? register.FormatFirstNumber(row) : null,
        };

    private static PeriodDescription DescribeCounts(Register register, PeriodRow row) =>
        new(
            register.Row.PeriodRule.GetPeriodName(row.PeriodStartDate),
            row.StartId,
            row.LastIssuedId,
            register.FormatLastNumber(row),
            register.IsTrimmed(row.PeriodStartDate),
            row.VoidedCount,
            register.GetClosedAtMs(row.PeriodStartDate),
            row.Series
        )
        {
            IssuedCount = row.IssuedCount,
            SkippedCount = row.SkippedCount,
            RestoredCount = row.RestoredCount,
        };
}
