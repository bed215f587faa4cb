using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The register of one sequence, with its periods, formats and issued numbers.</summary>
/// <param name="owner">
/// The owner of the sequence. The register's fixed memory overhead counts against that user's quota.
/// </param>
internal sealed class Register(
    IncrementalStateHash contentHash,
    QuotaTable quotas,
    RegisterRow row,
    long start,
    ulong owner
)
{
    private readonly ByteWriter _scratch = new();
    private readonly SortedList<PeriodKey, Period> _periods = [];
    private readonly List<NumberFormatRow> _formatRows = [];
    private readonly FormatSchedule _formats = new(row.PeriodRule, []);

    private Period? _latestUsedPeriod;

    public RegisterRow Row { get; } = row;

    public SeriesTable Series { get; } = new();

    /// <inheritdoc cref="FormatSchedule.HasSeries"/>
    public bool HasSeries => _formats.HasSeries;

    public bool HasIssuedNumbers => _latestUsedPeriod is not null;

    /// <summary>The periods, ordered by date and then by series.</summary>
    public IList<Period> Periods => _periods.Values;

    /// <summary>
    /// The latest period that has issued a number. If no period has issued one, this is the latest period. Null if no
    /// period exists.
    /// </summary>
    public Period? LatestUsedOrNewestPeriod => _latestUsedPeriod ?? _periods.Values.LastOrDefault();

    /// <summary>The formats, ordered by the period in which they take effect.</summary>
    public IReadOnlyList<NumberFormatRow> FormatRows => _formatRows;

    /// <summary>Whether the register has numbers that are not archived.</summary>
    public bool HasRetainedNumbers => _periods.Values.Any(static period => period.IssuedNumbers.Count > 0);

    /// <summary>
    /// How many numbers were ever archived, modulo 2^64. A paged read uses this count to detect that numbers were
    /// archived between two pages.
    /// </summary>
    public long ArchivedNumberCount =>
        _periods.Values.Aggregate(0L, static (sum, period) =>
            unchecked(sum + (period.Row.FirstRetainedId - period.Row.StartId))
        );

    public Period? FindPeriod(PeriodKey key) => _periods.GetValueOrDefault(key);

    /// <summary>Finds the period without a series, which stores the settings that all series share.</summary>
    public Period? FindSharedPeriod(DateOnly periodStart) => FindPeriod(new PeriodKey(periodStart, Series: ""));

    public PeriodKey GetPeriodKey(DateOnly date, string series) => new(Row.PeriodRule.GetPeriodStartDate(date), series);

    /// <summary>Returns when a period was closed, in Unix milliseconds, or 0 if it is open.</summary>
    public long GetClosedAtMs(DateOnly periodStart) => FindSharedPeriod(periodStart)?.Row.ClosedAtMs ?? 0;

    public NumberFormat GetFormat(DateOnly periodStart) => _formats.GetFormat(periodStart);

    public NumberTemplate GetNumberTemplate(DateOnly date, string series)
    {
        var key = GetPeriodKey(date, series);
        var format = GetFormat(key.StartDate);
        return FindPeriod(key)?.GetNumberTemplate(date, format) ?? format.CreateTemplateForDate(date, series);
    }

    /// <summary>Returns the template of the numbers that were issued for an idempotency key.</summary>
    public NumberTemplate GetNumberTemplate(RequestFingerprint request) =>
        GetNumberTemplate(request.DocumentDate, Series.GetName(request.SeriesIndex));

    /// <summary>Creates a period. The caller must have checked the series and the quota.</summary>
    public Period CreatePeriod(PeriodKey key, CommandContext context, long? startId = null)
    {
        var firstId = startId ?? GetStartId(key.StartDate);
        return AddPeriod(
            new PeriodRow(Row.RegisterName, key.StartDate, firstId, firstId, firstId - 1, default, ClosedAtMs: 0)
            {
                OwnerUserId = context.OwnerUserId,
                Series = key.Series,
                SeriesIndex = Series.GetIndex(key.Series),
            }
        );
    }

    public Period AddPeriod(PeriodRow period)
    {
        var added = new Period(period);
        _periods.Add(period.Key, added);
        contentHash.Work.CountScan(_periods.Count - _periods.IndexOfKey(period.Key));
        Series.Add(period);
        UpdateLatestUsedPeriod(added);
        contentHash.Add(period);
        quotas.AddUsage(
            QuotaResource.Registers,
            period.OwnerUserId,
            RegisterFootprint.ForRegisterPeriod(Row.RegisterName.Length, period.Series.Length)
        );
        return added;
    }

    /// <summary>
    /// Returns the last issued ID of a period. If the period has issued nothing, returns its start ID minus 1.
    /// </summary>
    public long GetLastIssuedId(PeriodKey key) => FindPeriod(key)?.Row.LastIssuedId ?? GetStartId(key.StartDate) - 1;

    /// <summary>
    /// The day on which a new format begins by default. This is the day after the end of the last period in use, or the
    /// default date if no period is in use. A period is in use if it has passed a number that is not void.
    /// </summary>
    public DateOnly NextUnusedPeriodStart =>
        _periods.Values.LastOrDefault(static period =>
            period.Row.LastIssuedId >= period.Row.DeclaredStartId + period.VoidedNumbers.Count
        )
            is { } last
            ? Row.PeriodRule.GetNextPeriodStartDate(last.Row.PeriodStartDate)
            : default;

    /// <summary>
    /// Sets the format for one period and all later periods. It replaces any formats that were scheduled for those
    /// periods.
    /// </summary>
    public void SetFormatFromPeriod(NumberFormatRow next)
    {
        while (_formatRows.Count > 0 && _formatRows[^1].EffectiveFromDate >= next.EffectiveFromDate)
        {
            contentHash.Remove(_formatRows[^1]);
            quotas.SubtractUsage(
                QuotaResource.Registers,
                _formatRows[^1].OwnerUserId,
                GetMemoryFootprint(_formatRows[^1])
            );
            _formatRows.RemoveAt(_formatRows.Count - 1);
        }

        _formatRows.Add(next);
        _formats.SetFormatFrom(next.EffectiveFromDate, next.FormatPattern);
        contentHash.Add(next);
        quotas.AddUsage(QuotaResource.Registers, next.OwnerUserId, GetMemoryFootprint(next));
    }

    /// <summary>Issues the next numbers of a period. The caller must have checked for overflow and quota.</summary>
    public void IssueNumbers(Period period, long count, DateOnly date, CommandContext context, ReadOnlySpan<byte> key)
    {
        IssuedNumberRow.Write(_scratch, context.LogPosition, date, context.WallClockMs, context.OwnerUserId, key);
        AddIssuedNumberRecord(period, _scratch.WrittenSpan, count);
        SetLastNumber(period, period.Row.LastIssuedId + count, date);
    }

    /// <summary>Raises a period to a higher number, and stores one record for all numbers up to that one.</summary>
    public void AddRange(Period period, ParsedNumber last, CommandContext context)
    {
        // The parsed date is the earliest one that fits the text. A void can make the date of the range the period's
        // last date, so keep the current last date if it fits too. Otherwise, chronological dates could go backward.
        var lastDate = period.Row.LastDocumentDate;
        if (lastDate > last.Date && Format(last with { Date = lastDate }) == Format(last))
        {
            last = last with { Date = lastDate };
        }

        var count = last.Id - period.Row.LastIssuedId;
        IssuedNumberRow.WriteRange(_scratch, context.LogPosition, last.Date, count, context.OwnerUserId);
        AddRangeRecord(period, _scratch.WrittenSpan, count);
        SetLastNumber(period, last.Id, last.Date);
    }

    /// <summary>Moves the start of a period that has not issued a number.</summary>
    public void SetStartId(Period period, long startId) =>
        contentHash.ReplaceRecordAndUpdateHash(
            ref period.Row,
            period.Row with
            {
                StartId = startId,
                FirstRetainedId = startId,
                LastIssuedId = startId - 1,
            }
        );

    public void AddRangeRecord(Period period, ReadOnlySpan<byte> record, long numberCount)
    {
        var firstId = period.NextStoredId;
        period.Ranges.Add((period.IssuedNumbers.NextOffset, firstId, firstId + numberCount - 1));
        AddIssuedNumberRecord(period, record);
    }

    /// <summary>Appends the record of an issued number to its period, once for each number of a request.</summary>
    public void AddIssuedNumberRecord(Period period, ReadOnlySpan<byte> record, long count = 1)
    {
        var summary = SummarizeIssuedNumber(record, period.HashSeed);
        RecordSummary total = default;
        for (var remaining = count; remaining > 0; remaining--)
        {
            period.IssuedNumbers.Add(record, summary);
            total = summary.Plus(total);
        }

        contentHash.Work.CountBytes(total.Usage.MemoryBytes);
        contentHash.Add(total.HashSum);
        quotas.AddUsage(QuotaResource.Registers, total.OwnerUserId, total.Usage);
    }

    public void AddVoidedNumber(Period period, VoidedNumberRow voidRow)
    {
        var index = ~period.FindVoidedNumberIndex(voidRow.NumberId);
        contentHash.Work.CountScan(period.VoidedNumbers.Count - index);
        period.VoidedNumbers.Insert(index, voidRow);
        contentHash.Add(voidRow);
        quotas.AddUsage(QuotaResource.Registers, voidRow.OwnerUserId, GetMemoryFootprint(voidRow));
    }

    /// <summary>
    /// Resets the period's last document date to the date of its last non-void number. This lets a user undo a mistyped
    /// date. Suppose that the register enforces date order, and a user types December for a March invoice. Later
    /// invoices then get the December date too. Voiding the misdated numbers makes March dates possible again.
    /// </summary>
    public void RecomputeLastDocumentDate(Period period)
    {
        var last = period.Row.LastIssuedId;
        for (var i = period.VoidedNumbers.Count - 1; i >= 0 && period.VoidedNumbers[i].NumberId == last; i--)
        {
            contentHash.Work.CountScan(1);
            last--;
        }

        if (period.TryFindRetainedNumber(last, out var number))
        {
            contentHash.ReplaceRecordAndUpdateHash(
                ref period.Row,
                period.Row with
                {
                    LastDocumentDate = number.DocumentDate,
                }
            );
        }
        else if (last < period.Row.StartId)
        {
            contentHash.ReplaceRecordAndUpdateHash(ref period.Row, period.Row with { LastDocumentDate = default });
        }
    }

    public void SetPeriodClosedAt(Period period, long closedAtMs) =>
        contentHash.ReplaceRecordAndUpdateHash(ref period.Row, period.Row with { ClosedAtMs = closedAtMs });

    /// <summary>
    /// Subtracts the register from the content hash and the quota usage. All of its numbers must already be archived.
    /// </summary>
    public void RemoveFromContentHashAndQuotas()
    {
        foreach (var period in _periods.Values)
        {
            contentHash.Remove(period.Row);
            quotas.SubtractUsage(
                QuotaResource.Registers,
                period.Row.OwnerUserId,
                RegisterFootprint.ForRegisterPeriod(Row.RegisterName.Length, period.Row.Series.Length)
            );
        }

        foreach (var format in _formatRows)
        {
            contentHash.Remove(format);
            quotas.SubtractUsage(QuotaResource.Registers, format.OwnerUserId, GetMemoryFootprint(format));
        }

        contentHash.Remove(Row);
        quotas.SubtractUsage(QuotaResource.Registers, owner, RegisterFootprint.ForRegister(Row.RegisterName.Length));
    }

    /// <summary>Counts the work of a command that may search all periods and formats.</summary>
    public void CountSearch() => contentHash.Work.CountRecords(_periods.Count + _formatRows.Count);

    public static RecordSummary SummarizeIssuedNumber(ReadOnlySpan<byte> record, ulong hashSeed)
    {
        var number = IssuedNumberRow.Read(record);
        return new RecordSummary(
            number.OwnerUserId,
            IncrementalStateHash.ComputeRecordHash(record, hashSeed),
            number.IsRange
                ? RegisterFootprint.ForRanges(1)
                : RegisterFootprint.ForIssuedNumbers(1, number.IdempotencyKey.Length)
        );
    }

    private string Format(ParsedNumber number) => GetNumberTemplate(number.Date, number.Series).Format(number.Id);

    private void SetLastNumber(Period period, long id, DateOnly date)
    {
        var lastDate = date > period.Row.LastDocumentDate ? date : period.Row.LastDocumentDate;
        var raised = period.Row with { LastIssuedId = id, LastDocumentDate = lastDate };
        contentHash.ReplaceRecordAndUpdateHash(ref period.Row, raised);
        UpdateLatestUsedPeriod(period);
    }

    private void UpdateLatestUsedPeriod(Period period)
    {
        var isLater = _latestUsedPeriod is null || period.Row.Key.CompareTo(_latestUsedPeriod.Row.Key) > 0;
        if (isLater && period.Row.HasIssuedNumbers)
        {
            _latestUsedPeriod = period;
        }
    }

    private long GetStartId(DateOnly periodStart) => FindSharedPeriod(periodStart)?.Row.StartId ?? start;

    private static QuotaUsage GetMemoryFootprint(NumberFormatRow format) =>
        RegisterFootprint.ForNumberFormat(format.RegisterName.Length, format.FormatPattern.Length);

    public static QuotaUsage GetMemoryFootprint(VoidedNumberRow voidRow) =>
        RegisterFootprint.ForVoidedNumber(voidRow.RegisterName.Length + voidRow.Series.Length, voidRow.Reason.Length);

    /// <inheritdoc cref="FormatSchedule.ParseNumber"/>
    public ParsedNumber? ParseNumber(string text) => _formats.ParseNumber(text);

    /// <summary>Finds an issued number by its formatted text, such as R-2026-00042.</summary>
    /// <remarks>The dates in a range are unknown, so its numbers match any month or day of their period.</remarks>
    public CommandStatus FindIssuedNumber(string number, out Period? period, out long id)
    {
        (period, id) = (null, 0);
        if (
            ParseNumber(number) is { } parsed
            && FindPeriod(GetPeriodKey(parsed.Date, parsed.Series)) is { } parsedPeriod
            && (
                !parsedPeriod.TryFindRetainedNumber(parsed.Id, out var row)
                || row.IsRange
                || Format(parsed with { Date = row.DocumentDate }) == number
            )
        )
        {
            (period, id) = (parsedPeriod, parsed.Id);
        }

        return CheckRetained(period, id);
    }

    /// <summary>Finds the only period that has issued an ID. With series, an ID never identifies a number.</summary>
    public CommandStatus FindIssuedId(long id, out Period? period)
    {
        var candidates = _periods.Values.Where(candidate => HasIssued(candidate, id)).Take(2).ToList();
        period = candidates.FirstOrDefault();
        return HasSeries || candidates.Count > 1 ? CommandStatus.NumberAmbiguous : CheckRetained(period, id);
    }

    private static bool HasIssued(Period period, long id) => id >= period.Row.StartId && id <= period.Row.LastIssuedId;

    private static CommandStatus CheckRetained(Period? period, long id)
    {
        if (period is null || !HasIssued(period, id))
        {
            return CommandStatus.NumberNotFound;
        }

        return id < period.Row.FirstRetainedId ? CommandStatus.NumberArchived : CommandStatus.Ok;
    }
}
