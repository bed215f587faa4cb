using System;
using System.Collections.Generic;
using System.Globalization;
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
    private readonly SortedList<DateOnly, Period> _periods = [];
    private readonly List<NumberFormatRow> _formatRows = [];
    private readonly List<NumberFormat> _parsedFormats = []; // Has the same indexes as _formatRows.

    public RegisterRow Row { get; } = row;

    /// <summary>The periods, the earliest first.</summary>
    public IList<Period> Periods => _periods.Values;

    /// <summary>
    /// The latest period that has issued a number. If no period has issued one, this is the latest period. Null if no
    /// period exists.
    /// </summary>
    public Period? LatestUsedOrNewestPeriod =>
        _periods.Values.LastOrDefault(static period => period.Row.LastIssuedId >= period.Row.StartId)
        ?? _periods.Values.LastOrDefault();

    /// <summary>The formats, ordered by the period in which they take effect.</summary>
    public IReadOnlyList<NumberFormatRow> FormatRows => _formatRows;

    /// <summary>
    /// How many issued numbers the register still stores. Archiving removes numbers after a client has exported them.
    /// </summary>
    public int RetainedNumberCount => _periods.Values.Sum(static period => period.IssuedNumbers.Count);

    /// <summary>
    /// How many numbers were ever archived, modulo 2^64. A paged read uses this count to detect that numbers were
    /// archived between two pages.
    /// </summary>
    public long ArchivedNumberCount =>
        _periods.Values.Aggregate(0L, static (sum, period) =>
            unchecked(sum + (period.Row.FirstRetainedId - period.Row.StartId))
        );

    public Period? FindPeriod(DateOnly periodStart) => _periods.GetValueOrDefault(periodStart);

    public NumberFormat GetFormat(DateOnly periodStart)
    {
        var index = _formatRows.Count - 1;
        while (index > 0 && _formatRows[index].EffectiveFromDate > periodStart)
        {
            index--;
        }

        return _parsedFormats[index];
    }

    public NumberTemplate GetNumberTemplate(DateOnly date)
    {
        var periodStart = Row.PeriodRule.GetPeriodStartDate(date);
        return FindPeriod(periodStart) is { } period
            ? period.GetNumberTemplate(date, GetFormat(periodStart))
            : GetFormat(periodStart).CreateTemplateForDate(date);
    }

    /// <summary>Creates a period. By default, it starts at the start ID of the sequence.</summary>
    public Period CreatePeriod(DateOnly periodStart, CommandContext context, long? startId = null) =>
        AddPeriod(
            new PeriodRow(
                Row.RegisterName,
                periodStart,
                startId ?? start,
                startId ?? start,
                (startId ?? start) - 1,
                default,
                ClosedAtMs: 0
            )
            {
                OwnerUserId = context.OwnerUserId,
            }
        );

    public Period AddPeriod(PeriodRow period)
    {
        var added = new Period(period);
        _periods.Add(period.PeriodStartDate, added);
        contentHash.Add(period);
        quotas.AddUsage(
            QuotaResource.Registers,
            period.OwnerUserId,
            RegisterFootprint.ForRegisterPeriod(Row.RegisterName.Length)
        );
        return added;
    }

    /// <summary>
    /// Returns the last issued ID of a period. If the period has issued nothing, returns its start ID minus 1.
    /// </summary>
    public long GetLastIssuedId(Period? period) => period?.Row.LastIssuedId ?? start - 1;

    /// <summary>
    /// The day on which a new format would take effect. This is the day after the end of the last period in use, or the
    /// default date if no period is in use. A period is in use if it has issued a number that is not void.
    /// </summary>
    public DateOnly NextUnusedPeriodStart =>
        _periods.Values.LastOrDefault(static period =>
            period.Row.LastIssuedId >= period.Row.StartId + period.VoidedNumbers.Count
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
            _parsedFormats.RemoveAt(_parsedFormats.Count - 1);
        }

        _formatRows.Add(next);
        _parsedFormats.Add(NumberFormat.Parse(next.FormatPattern, Row.PeriodRule));
        contentHash.Add(next);
        quotas.AddUsage(QuotaResource.Registers, next.OwnerUserId, GetMemoryFootprint(next));
    }

    /// <summary>Returns whether a new format could produce the text of a number that was already issued.</summary>
    public bool CanFormatCollideWithIssuedNumbers(string format)
    {
        var (next, unusedFrom) = (NumberFormat.Parse(format, Row.PeriodRule), NextUnusedPeriodStart);
        return _formatRows
            .Zip(_parsedFormats)
            .Any(pair => pair.First.EffectiveFromDate < unusedFrom && next.CanProduceSameTextAs(pair.Second));
    }

    /// <summary>Issues the next numbers of a period. The caller must have checked for overflow and quota.</summary>
    public void IssueNumbers(
        Period period,
        long count,
        DateOnly date,
        CommandContext context,
        long timeMs,
        ReadOnlySpan<byte> key
    )
    {
        IssuedNumberRow.Write(_scratch, context.LogPosition, date, timeMs, context.OwnerUserId, key);
        for (var remaining = count; remaining > 0; remaining--)
        {
            AddIssuedNumberRecord(period, _scratch.WrittenSpan);
        }

        contentHash.ReplaceRecordAndUpdateHash(
            ref period.Row,
            period.Row with
            {
                LastIssuedId = period.Row.LastIssuedId + count,
                LastDocumentDate = date > period.Row.LastDocumentDate ? date : period.Row.LastDocumentDate,
            }
        );
    }

    /// <summary>
    /// Advances a period so that its next ID is above <paramref name="id"/>. The skipped numbers get no register
    /// entries, as if they were already archived. The caller may skip numbers only if the period stores no entries.
    /// </summary>
    public void SkipPastId(Period period, long id)
    {
        if (id > period.Row.LastIssuedId)
        {
            contentHash.ReplaceRecordAndUpdateHash(
                ref period.Row,
                period.Row with
                {
                    LastIssuedId = id,
                    FirstRetainedId = id + 1,
                }
            );
        }
    }

    /// <summary>Appends the record of an issued number to its period.</summary>
    public void AddIssuedNumberRecord(Period period, ReadOnlySpan<byte> record)
    {
        contentHash.Add(IncrementalStateHash.ComputeRecordHash(record, period.HashSeed));
        period.IssuedNumbers.Add(record);
        var number = IssuedNumberRow.Read(record);
        quotas.AddUsage(
            QuotaResource.Registers,
            number.OwnerUserId,
            RegisterFootprint.ForIssuedNumbers(1, number.IdempotencyKey.Length)
        );
    }

    public void AddVoidedNumber(Period period, VoidedNumberRow voidRow)
    {
        period.VoidedNumbers.Insert(~period.FindVoidedNumberIndex(voidRow.NumberId), voidRow);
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
        while (last >= period.Row.FirstRetainedId && period.FindVoidedNumberIndex(last) >= 0)
        {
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
    /// Removes a period's oldest numbers after a client has exported them. Numbers stay if they were issued after the
    /// log position <paramref name="maxPosition"/>. Returns how many numbers were removed.
    /// </summary>
    public int RemoveArchivedNumbers(Period period, ulong maxPosition)
    {
        var firstRetainedId = period.Row.FirstRetainedId;
        while (
            firstRetainedId <= period.Row.LastIssuedId
            && IssuedNumberRow.Read(period.IssuedNumbers[period.IssuedNumbers.FirstOffset].Span).IssuedAtLogPosition
                <= maxPosition
        )
        {
            var record = period.IssuedNumbers[period.IssuedNumbers.FirstOffset].Span;
            var number = IssuedNumberRow.Read(record);
            contentHash.Remove(IncrementalStateHash.ComputeRecordHash(record, period.HashSeed));
            quotas.SubtractUsage(
                QuotaResource.Registers,
                number.OwnerUserId,
                RegisterFootprint.ForIssuedNumbers(1, number.IdempotencyKey.Length)
            );
            period.IssuedNumbers.RemoveFirst();
            firstRetainedId++;
        }

        var archivedCount = (int)(firstRetainedId - period.Row.FirstRetainedId);
        if (archivedCount == 0)
        {
            return 0;
        }

        var voids = period.VoidedNumbers.TakeWhile(voidRow => voidRow.NumberId < firstRetainedId).ToList();
        foreach (var voidRow in voids)
        {
            contentHash.Remove(voidRow);
            quotas.SubtractUsage(QuotaResource.Registers, voidRow.OwnerUserId, GetMemoryFootprint(voidRow));
        }

        period.VoidedNumbers.RemoveRange(0, voids.Count);
        contentHash.ReplaceRecordAndUpdateHash(ref period.Row, period.Row with { FirstRetainedId = firstRetainedId });
        return archivedCount;
    }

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
                RegisterFootprint.ForRegisterPeriod(Row.RegisterName.Length)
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

    private static QuotaUsage GetMemoryFootprint(NumberFormatRow format) =>
        RegisterFootprint.ForNumberFormat(format.RegisterName.Length, format.FormatPattern.Length);

    private static QuotaUsage GetMemoryFootprint(VoidedNumberRow voidRow) =>
        RegisterFootprint.ForVoidedNumber(voidRow.RegisterName.Length, voidRow.Reason.Length);

    /// <summary>Parses a formatted number into its ID and a date in its period.</summary>
    public bool TryParseNumber(string text, out DateOnly date, out long id)
    {
        foreach (var format in _parsedFormats)
        {
            if (
                format.TryParseNumber(text, out date, out id)
                && GetFormat(Row.PeriodRule.GetPeriodStartDate(date)) == format
            )
            {
                return true;
            }
        }

        (date, id) = (default, 0);
        return false;
    }

    /// <summary>
    /// Finds an issued number by its formatted text, such as R-2026-00042. A plain ID such as 42 also works, provided
    /// that only one period (year, month or day) has issued that ID.
    /// </summary>
    public CommandStatus FindIssuedNumber(string number, out Period? period, out long id)
    {
        period = null;
        if (
            TryParseNumber(number, out var date, out id)
            && FindPeriod(Row.PeriodRule.GetPeriodStartDate(date)) is { } parsedPeriod
            && (
                !parsedPeriod.TryFindRetainedNumber(id, out var row)
                || GetNumberTemplate(row.DocumentDate).Format(id) == number
            )
        )
        {
            period = parsedPeriod;
        }
        else if (long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var parsedId))
        {
            var candidates = _periods
                .Values.Where(candidate => parsedId >= candidate.Row.StartId && parsedId <= candidate.Row.LastIssuedId)
                .Take(2)
                .ToList();
            if (candidates.Count > 1)
            {
                return CommandStatus.NumberAmbiguous;
            }

            (period, id) = (candidates.FirstOrDefault(), parsedId);
        }

        return period is null || id < period.Row.StartId || id > period.Row.LastIssuedId ? CommandStatus.NumberNotFound
            : id < period.Row.FirstRetainedId ? CommandStatus.NumberArchived
            : CommandStatus.Ok;
    }
}
