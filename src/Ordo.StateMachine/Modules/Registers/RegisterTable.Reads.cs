using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Ordo.StateMachine;

// This file implements the read operations on registers.
internal sealed partial class RegisterTable
{
    /// <summary>
    /// How many periods the description of a register lists. A register can have more periods than fit into one
    /// response. The limit is enough for all series of the newest period.
    /// </summary>
    private const int MaxDescribedPeriods = SeriesRules.MaxSeriesPerRegister;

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
        var active = register.Periods.EnumerateActiveDescending().Select(static period => period.Row);
        var periods = active
            .Take(MaxDescribedPeriods)
            .Concat(register.Periods.CompactRowsDescending.Take(MaxDescribedPeriods))
            .OrderBy(static row => row.Key)
            .TakeLast(MaxDescribedPeriods)
            .Select(row => DescribePeriod(register, row));
        return new RegisterDescription(
            rule,
            register.Row.EnforcesDateOrder,
            [.. formats],
            [.. periods],
            register.Row.MaxLength,
            Math.Max(0, register.Periods.Count - MaxDescribedPeriods),
            [.. ListUnarchivedPeriods(register)]
        );
    }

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

        if (CheckNextNumbers(sequence, register, date, series, count: 1) is { } rejection)
        {
            return rejection;
        }

        var period = register.GetOrDraftPeriod(register.GetPeriodKey(date, series), owner: 0);
        var template = register.GetNumberTemplate(ChooseDocumentDate(register, period, date), series);
        return CreateSuccessResult(period.LastIssuedId + 1, count: 1, expiresAtMs: 0, template);
    }

    public (string Format, string? LastNumber)? Summarize(string name)
    {
        if (_sequences.Find(name)?.NumberRegister is not { } register)
        {
            return null;
        }

        var lastNumber = register.LatestUsedOrNewestPeriod is { } period
            ? DescribePeriod(register, period).LastFormattedNumber
            : null;
        return (register.FormatRows[^1].FormatPattern, lastNumber);
    }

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

        var archivedCount = register.Row.ArchivedNumberCount;
        if (query.FormattedNumber.Length > 0)
        {
            var status = register.FindIssuedNumber(query.FormattedNumber, out var numberPeriod, out var numberId);
            return status == CommandStatus.Ok
                ? (
                    status,
                    new RegisterPage(
                        [
                            DescribeNumber(
                                register,
                                numberPeriod!,
                                numberId,
                                numberPeriod!.GetEntry(numberId),
                                ulong.MaxValue
                            ),
                        ],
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

        if (cursor.AsOfLogPosition > 0)
        {
            return (CommandStatus.Ok, ScanPage(register, query, cursor, limit));
        }

        var start = new RegisterCursor(
            query.IsDescending ? DateOnly.MaxValue : DateOnly.MinValue,
            LastNumberId: -1,
            position,
            archivedCount
        );
        if (query.AfterNumber.Length > 0)
        {
            var status = register.FindIssuedNumber(query.AfterNumber, out var period, out var id);
            if (status != CommandStatus.Ok)
            {
                return (status, null);
            }

            start = start with
            {
                PeriodStartDate = period!.Row.PeriodStartDate,
                Series = period.Row.Series,
                LastNumberId = id,
            };
        }

        return (CommandStatus.Ok, ScanPage(register, query, start, limit));
    }

    /// <summary>
    /// Examines up to <paramref name="limit"/> numbers after the cursor, and returns those that match.
    /// </summary>
    private static RegisterPage ScanPage(Register register, RegisterQuery query, RegisterCursor cursor, int limit)
    {
        var numbers = new List<IssuedNumberDescription>();
        var asOf = cursor.AsOfLogPosition;
        if (query.IdempotencyKey.Length > 0)
        {
            if (NarrowToKey(register, query) is not { } narrowed)
            {
                return new RegisterPage(numbers, cursor with { PeriodStartDate = DateOnly.MaxValue });
            }

            query = narrowed;
        }

        foreach (var period in GetRemainingPeriods(register, query, cursor))
        {
            foreach (var id in GetRemainingIds(period.Row, register.GetFirstRetainedId(period), query, cursor))
            {
                var number = period.GetEntry(id);
                var isNewerThanRead = number.IssuedAtLogPosition > asOf;
                if (isNewerThanRead && !query.IsDescending)
                {
                    break;
                }

                if (limit-- == 0)
                {
                    return new RegisterPage(numbers, cursor);
                }

                cursor = cursor with
                {
                    PeriodStartDate = period.Row.PeriodStartDate,
                    Series = period.Row.Series,
                    LastNumberId = id,
                };
                if (!isNewerThanRead && query.Matches(number, isVoid: FindVoidRow(period, id, asOf) is not null))
                {
                    numbers.Add(DescribeNumber(register, period, id, number, asOf));
                }
            }
        }

        return new RegisterPage(numbers, cursor with { PeriodStartDate = DateOnly.MaxValue });
    }

    /// <summary>
    /// Restricts a query to the period, series and IDs that its key received. Returns null if no number can match.
    /// </summary>
    private static RegisterQuery? NarrowToKey(Register register, RegisterQuery query)
    {
        // With the latest possible time, the lookup finds no archived entries.
        if (
            IdempotencyKeyRules.Validate(query.IdempotencyKey) is not null
            || register.FindRequest(Encoding.ASCII.GetBytes(query.IdempotencyKey), timeMs: long.MaxValue)
                is not { } request
        )
        {
            return null;
        }

        var rule = register.Row.PeriodRule;
        var periodName = rule.GetPeriodName(rule.GetPeriodStartDate(request.DocumentDate));
        var matches =
            (query.PeriodName.Length == 0 || query.PeriodName == periodName)
            && (query.Series.Length == 0 || query.Series == request.Series);
        var narrowed = query with
        {
            PeriodName = periodName,
            Series = request.Series,
            FromId = Math.Max(query.FromId, request.FirstId),
            ToId = Math.Min(query.ToId, request.LastId),
        };
        return matches ? narrowed : null;
    }

    private static IEnumerable<Period> GetRemainingPeriods(
        Register register,
        RegisterQuery query,
        RegisterCursor cursor
    )
    {
        var (from, direction) = (cursor.PeriodKey, query.IsDescending ? -1 : 1);
        var hasPeriod = register.Row.PeriodRule.TryParsePeriodName(query.PeriodName, out var periodStart);
        if (hasPeriod)
        {
            // Skip to the first key that the query selects. No series sorts after the text "~".
            var first = new PeriodKey(periodStart, query is { Series: "", IsDescending: true } ? "~" : query.Series);
            from = direction * first.CompareTo(from) > 0 ? first : from;
        }

        var periods = register.Periods.EnumerateActiveFrom(from, query.IsDescending);
        return hasPeriod
            ? periods.TakeWhile(period => period.Row.PeriodStartDate == periodStart && HasSelectedSeries(period))
            : periods.Where(HasSelectedSeries);

        bool HasSelectedSeries(Period period) => query.Series.Length == 0 || period.Row.Series == query.Series;
    }

    private static IEnumerable<UnarchivedPeriod> ListUnarchivedPeriods(Register register)
    {
        var from = new PeriodKey(DateOnly.MinValue, Series: "");
        while (register.Periods.EnumerateActiveFrom(from).FirstOrDefault(register.HasRetainedNumbersIn) is { } period)
        {
            var start = period.Row.PeriodStartDate;
            yield return new UnarchivedPeriod(
                register.Row.PeriodRule.GetPeriodName(start),
                register.GetClosedAtMs(start) > 0
            );
            from = new PeriodKey(start.AddDays(1), Series: "");
        }
    }

    private static IEnumerable<long> GetRemainingIds(
        PeriodRow period,
        long firstRetainedId,
        RegisterQuery query,
        RegisterCursor cursor
    )
    {
        // The lower bound is exclusive, so that no calculation exceeds the largest ID.
        var above = Math.Max(firstRetainedId, query.FromId) - 1;
        var last = Math.Min(period.LastIssuedId, query.ToId);
        if (period.Key == cursor.PeriodKey && query.IsDescending)
        {
            last = Math.Min(last, cursor.LastNumberId - 1);
        }
        else if (period.Key == cursor.PeriodKey)
        {
            above = Math.Max(above, cursor.LastNumberId);
        }

        while (above < last)
        {
            yield return query.IsDescending ? last-- : ++above;
        }
    }

    private static VoidedNumberRow? FindVoidRow(Period period, long id, ulong asOf) =>
        period.FindVoid(id) is { } row && row.VoidedAtLogPosition <= asOf ? row : null;

    private static PeriodDescription DescribePeriod(Register register, PeriodRow row)
    {
        var period = register.Periods.FindActive(row.Key);
        var firstRetainedId = period is null ? row.FirstStoredId : register.GetFirstRetainedId(period);
        var lastDate = row.LastDocumentDate == default ? row.PeriodStartDate : row.LastDocumentDate;
        if (firstRetainedId <= row.LastIssuedId)
        {
            lastDate = period!.GetEntry(row.LastIssuedId).DocumentDate;
        }

        return new PeriodDescription(
            register.Row.PeriodRule.GetPeriodName(row.PeriodStartDate),
            row.StartId,
            row.LastIssuedId,
            row.HasIssuedNumbers ? register.GetNumberTemplate(lastDate, row.Series).Format(row.LastIssuedId) : null,
            firstRetainedId,
            period?.CountVoids(firstRetainedId, row.LastIssuedId) ?? 0,
            register.GetClosedAtMs(row.PeriodStartDate),
            row.Series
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
        var voidRow = FindVoidRow(period, id, asOf).GetValueOrDefault();
        return new IssuedNumberDescription(
            register.Row.PeriodRule.GetPeriodName(period.Row.PeriodStartDate),
            id,
            register.GetNumberTemplate(number.DocumentDate, period.Row.Series).Format(id),
            number.IsRange ? null : number.DocumentDate,
            number.IssuedAtMs,
            Encoding.ASCII.GetString(number.IdempotencyKey),
            voidRow.VoidedAtMs,
            voidRow.Reason,
            period.Row.Series
        );
    }
}
