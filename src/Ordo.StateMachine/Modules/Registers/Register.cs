using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>The register of one sequence, with its formats, series, periods and entries.</summary>
internal sealed partial class Register : StoredRow<RegisterRow>
{
    private readonly SortedRows<NumberFormatRow> _formatRows;
    private readonly FormatSchedule _formats;
    private readonly long _defaultStartId;
    private PeriodKey? _latestUsedPeriod;
    private NumberTemplate? _cachedTemplate;

    public Register(RecordTracker tracker, HistoryModule history, RegisterRow row, in SequenceState sequence)
        : base(tracker.CreateScope(RecordTracker.ComputeHashSeed(row.RegisterName)), row)
    {
        _defaultStartId = sequence.StartId;
        _formats = new FormatSchedule(row.PeriodRule, []);
        _formatRows = new(Tracker);
        _history = history;
        Tracker.AddCharge(new(QuotaResource.Registers, sequence.OwnerUserId, RegisterFootprint.PerRegister));
        Series = new SeriesTable(Tracker);
        Periods = new PeriodTable(Tracker);
    }

    public SeriesTable Series { get; }

    public PeriodTable Periods { get; }

    /// <summary>The formats, ordered by the period in which they take effect.</summary>
    public ImmutableSortedSet<NumberFormatRow> FormatRows => _formatRows.Rows;

    /// <inheritdoc cref="FormatSchedule.HasSeries"/>
    public bool HasSeries => _formats.HasSeries;

    public bool HasIssuedNumbers => _latestUsedPeriod is not null || LastDroppedPeriod is not null;

    /// <summary>The first day of the latest period that has issued a number, or null if none has.</summary>
    public DateOnly? LatestUsedPeriodStart => _latestUsedPeriod?.StartDate ?? LastDroppedPeriod;

    /// <summary>
    /// The last ID of the latest period that has issued a number. If no period has issued one, this is the ID before
    /// the start of the latest period. Null if no period exists.
    /// </summary>
    public long? LastId
    {
        get
        {
            if (_latestUsedPeriod is { } key)
            {
                return GetLastIssuedId(key);
            }

            return LastDroppedPeriod is null ? FindFirst(Periods.Descending)?.LastIssuedId : Row.LastDroppedId;
        }
    }

    /// <summary>The last number of the latest period that has issued one, or null.</summary>
    public string? LastNumber =>
        _latestUsedPeriod is { } key ? FormatLastNumber(Periods.Find(key)!.Value) : Row.LastDroppedNumber;

    public PeriodKey GetPeriodKey(DateOnly date, string series) => new(Row.PeriodRule.GetPeriodStartDate(date), series);

    /// <summary>Finds the row without a series, which stores the settings that all series of a period share.</summary>
    public PeriodRow? FindSharedPeriod(DateOnly periodStart) => Periods.Find(new PeriodKey(periodStart, Series: ""));

    /// <summary>Returns when a period was closed, in Unix milliseconds, or 0 if it is open.</summary>
    public long GetClosedAtMs(DateOnly periodStart) =>
        FindSharedPeriod(periodStart)?.ClosedAtMs ?? GetDefaultClosedAtMs(periodStart);

    /// <summary>
    /// Returns the row of a period. If the period does not exist, returns the row with which it would begin.
    /// </summary>
    public PeriodRow GetOrDraftPeriod(PeriodKey key, ulong owner) =>
        Periods.Find(key)
        ?? new PeriodRow(key, FindSharedPeriod(key.StartDate)?.StartId ?? _defaultStartId, owner)
        {
            ClosedAtMs = key.Series.Length == 0 ? GetDefaultClosedAtMs(key.StartDate) : 0,
        };

    /// <summary>
    /// Returns the last issued ID of a period. If the period has issued nothing, returns its start ID minus 1. In a
    /// period whose counters were dropped, every ID counts as issued.
    /// </summary>
    public long GetLastIssuedId(PeriodKey key) =>
        IsDropped(key.StartDate) ? long.MaxValue : GetOrDraftPeriod(key, owner: 0).LastIssuedId;

    /// <summary>Returns the first days of the open periods that have a row, up to and including a day.</summary>
    public IEnumerable<DateOnly> FindOpenPeriods(DateOnly through) =>
        Periods
            .EnumeratePeriodStarts(Row.TrimmedBefore)
            .TakeWhile(start => start <= through)
            .Where(start => GetClosedAtMs(start) == 0);

    /// <summary>Closes a period in all series, or reopens it if the time is 0.</summary>
    public void SetClosedAt(DateOnly periodStart, long closedAtMs, ulong owner)
    {
        var shared = GetOrDraftPeriod(new PeriodKey(periodStart, Series: ""), owner);
        var keyRetentionEndsAtMs = Periods.GetTotals(periodStart).KeyRetentionEndsAtMs;
        SetPeriod(shared with { ClosedAtMs = closedAtMs, KeyRetentionEndsAtMs = keyRetentionEndsAtMs });
    }

    /// <summary>Adds or changes a period. The caller must have checked the series and the quota.</summary>
    public void SetPeriod(in PeriodRow row)
    {
        Series.Add(row.Series, row.OwnerUserId);
        Periods.Set(row);
        if (row.HasIssuedNumbers && (_latestUsedPeriod is not { } latest || row.Key.CompareTo(latest) > 0))
        {
            _latestUsedPeriod = row.Key;
        }
    }

    public NumberFormat GetFormat(DateOnly periodStart) => _formats.GetFormat(periodStart);

    public NumberTemplate GetNumberTemplate(in RegisterNumber number) =>
        GetNumberTemplate(number.Entry.DocumentDate, number.Period.Series);

    /// <summary>Whether the register lacks a part of a number's text. A range has the text only of its end.</summary>
    public bool LacksText(in RegisterNumber number) =>
        number.Entry.IsRange
        && number.Id != number.Entry.LastId
        && GetFormat(number.Period.PeriodStartDate).DependsOnDate(number.Period.PeriodStartDate);

    /// <summary>Returns a template that prints the unknown digits of a number as question marks.</summary>
    /// <param name="statedDate">The <see cref="VoidEntry.StatedDate"/> of the number's void, or null.</param>
    public NumberTemplate GetKnownTemplate(in RegisterNumber number, DateOnly? statedDate)
    {
        var (period, _, entry) = number;
        if (!LacksText(number))
        {
            return GetNumberTemplate(number);
        }

        return statedDate is { } date
            ? GetNumberTemplate(date, period.Series)
            : GetFormat(period.PeriodStartDate).CreateTemplateForPeriodOf(entry.DocumentDate, period.Series);
    }

    /// <summary>Returns the first number of a counter that has one. This can read the history.</summary>
    public string FormatFirstNumber(in PeriodRow period)
    {
        var format = GetFormat(period.PeriodStartDate);
        var mayStartInRange = period.SkippedCount + period.RestoredCount > 0 || period.VoidedCount > 1;
        if (!mayStartInRange || !format.DependsOnDate(period.PeriodStartDate))
        {
            return GetNumberTemplate(period.FirstNumberDate, period.Series).Format(period.StartId);
        }

        if (IsTrimmed(period.PeriodStartDate))
        {
            var template =
                period.SkippedCount + period.RestoredCount > 0
                    ? format.CreateTemplateForPeriodOf(period.FirstNumberDate, period.Series)
                    : GetNumberTemplate(period.FirstNumberDate, period.Series);
            return template.Format(period.StartId);
        }

        var first = new RegisterNumber(period, period.StartId, GetEntry(period, period.StartId));
        return GetKnownTemplate(first, LacksText(first) ? FindVoid(first)?.StatedDate : null).Format(first.Id);
    }

    /// <summary>Returns the last number of a counter, or null if it has none.</summary>
    public string? FormatLastNumber(in PeriodRow period) =>
        period.HasIssuedNumbers
            ? GetNumberTemplate(period.LastNumberDate, period.Series).Format(period.LastIssuedId)
            : null;

    public NumberTemplate GetNumberTemplate(DateOnly date, string series)
    {
        if (_cachedTemplate is null || _cachedTemplate.DocumentDate != date || _cachedTemplate.Series != series)
        {
            _cachedTemplate = GetFormat(Row.PeriodRule.GetPeriodStartDate(date)).CreateTemplateForDate(date, series);
        }

        return _cachedTemplate;
    }

    /// <summary>
    /// Returns the day on which a new format begins by default. This is the day after the end of the last period in
    /// use, or the default date if no period is in use. A period is in use if it has passed a number that is not void.
    /// </summary>
    public DateOnly FindNextUnusedPeriodStart()
    {
        var used = Periods.Descending.Where(static row => row.LastIssuedId >= row.StartId + row.VoidedCount);
        DateOnly?[] candidates = [FindFirst(used)?.PeriodStartDate, LastPermanentlyClosedPeriod];
        return candidates.Max() is { } last ? Row.PeriodRule.GetNextPeriodStartDate(last) : default;
    }

    /// <summary>Returns the first days of the periods from a date on that have numbers, in order.</summary>
    public IEnumerable<DateOnly> FindPeriodsWithNumbers(DateOnly from)
    {
        // A period can have thousands of series, so seek to the next day instead of reading all rows.
        while (FindFirst(Periods.EnumerateFrom(new(from, Series: "")).Where(row => row.HasIssuedNumbers)) is { } used)
        {
            Tracker.Work.CountRecords(1);
            yield return used.PeriodStartDate;
            from = used.PeriodStartDate.AddDays(1);
        }
    }

    /// <summary>Returns the first days of the periods that have entries, in order.</summary>
    public IEnumerable<DateOnly> FindPeriodsWithEntries() => FindPeriodsWithNumbers(Row.TrimmedBefore);

    /// <summary>
    /// Sets the format for one period and all later periods. It replaces any formats that were scheduled for those
    /// periods.
    /// </summary>
    public void SetFormatFromPeriod(NumberFormatRow next)
    {
        while (FormatRows is [.., var last] && last.EffectiveFromDate >= next.EffectiveFromDate)
        {
            _formatRows.Remove(last);
        }

        _cachedTemplate = null;
        _formatRows.Set(next);
        _formats.SetFormatFrom(next.EffectiveFromDate, next.FormatPattern);
    }

    /// <inheritdoc cref="INumbering.TryDelete"/>
    public bool TryDelete(bool isPurge)
    {
        var mayDelete = !HasEntries || (isPurge && FindPeriodsWithEntries().All(start => GetClosedAtMs(start) > 0));
        if (mayDelete)
        {
            Delete();
        }

        return mayDelete;
    }

    public override void Delete() => Tracker.DeleteScope();

    /// <inheritdoc cref="FormatSchedule.ParseNumber"/>
    public ParsedNumber? ParseNumber(string text) => _formats.ParseNumber(text);

    /// <summary>Finds a number by its formatted text, such as R-2026-00042.</summary>
    /// <remarks>The dates in a range are unknown, so its numbers match any month or day of their period.</remarks>
    /// <param name="allowsUnknownDate">Whether to accept the texts of <see cref="GetKnownTemplate"/> too.</param>
    public CommandStatus FindIssuedNumber(string text, bool allowsUnknownDate, out RegisterNumber number)
    {
        number = default;
        if ((ParseNumber(text) ?? (allowsUnknownDate ? _formats.ParseNumberWithoutDate(text) : null)) is not { } parsed)
        {
            return CommandStatus.NumberNotFound;
        }

        var key = GetPeriodKey(parsed.Date, parsed.Series);
        var status = FindNumber(Periods.Find(key), parsed.Id, out number);
        if (status != CommandStatus.Ok)
        {
            return IsPermanentlyClosed(key.StartDate) ? CommandStatus.PeriodTrimmed : status;
        }

        var hasSameText = number.Entry.IsRange || GetNumberTemplate(number).Format(number.Id) == text;
        return hasSameText ? CommandStatus.Ok : CommandStatus.NumberNotFound;
    }

    /// <summary>Finds the only number with an ID. With series, an ID never identifies a number.</summary>
    public CommandStatus FindIssuedId(long id, out RegisterNumber number)
    {
        number = default;
        if (HasSeries)
        {
            return CommandStatus.NumberAmbiguous;
        }

        var candidates = Periods.Descending.Where(row => row.HasIssued(id)).Take(2).ToList();
        if (LastDroppedPeriod is not null)
        {
            // A dropped period may have issued any ID.
            return candidates.Count > 0 ? CommandStatus.NumberAmbiguous : CommandStatus.PeriodTrimmed;
        }

        return candidates.Count > 1 ? CommandStatus.NumberAmbiguous : FindNumber(FindFirst(candidates), id, out number);
    }

    /// <summary>Describes one number, or several consecutive numbers of a range.</summary>
    public IssuedNumberDescription DescribeNumber(in RegisterNumber number, VoidEntry? voidEntry, long count = 1)
    {
        var (period, id, entry) = number;
        var last = number with { Id = id + count - 1 };
        return new IssuedNumberDescription(
            Row.PeriodRule.GetPeriodName(period.PeriodStartDate),
            id,
            GetKnownTemplate(number, voidEntry?.StatedDate).Format(id),
            entry.IsRange ? null : entry.DocumentDate,
            entry.Origin.WallClockMs,
            entry.IdempotencyKey,
            voidEntry?.Origin.WallClockMs ?? 0,
            voidEntry?.Reason,
            period.Series
        )
        {
            Kind = voidEntry is null ? entry.Kind : RegisterEntryKind.Void,
            LastId = last.Id,
            LastFormattedNumber = count > 1 ? GetKnownTemplate(last, statedDate: null).Format(last.Id) : null,
            CreatedBy = entry.Origin.UserName,
            Reference = entry.Reference,
            Reason = entry.Reason,
            VoidedBy = voidEntry?.Origin.UserName ?? "",
            CreatedBySubject = entry.Origin.Subject,
            VoidedBySubject = voidEntry?.Origin.Subject ?? "",
        };
    }

    /// <summary>Captures the register in constant time.</summary>
    public ISnapshotPart CaptureSnapshot() =>
        new SnapshotPart(Row, FormatRows, Series.CaptureSnapshot(), Periods.Records, Tracker.HashSeed);

    private CommandStatus FindNumber(PeriodRow? candidate, long id, out RegisterNumber number)
    {
        number = default;
        if (candidate is not { } period || !period.HasIssued(id))
        {
            return CommandStatus.NumberNotFound;
        }

        if (IsTrimmed(period.PeriodStartDate))
        {
            return CommandStatus.PeriodTrimmed;
        }

        number = new RegisterNumber(period, id, GetEntry(period, id));
        return CommandStatus.Ok;
    }

    private long GetDefaultClosedAtMs(DateOnly periodStart) =>
        periodStart < Row.ClosedBefore && !IsTrimmed(periodStart) ? Row.ClosedAtMs : 0;

    private string Format(ParsedNumber number) => GetNumberTemplate(number.Date, number.Series).Format(number.Id);

    private static T? FindFirst<T>(IEnumerable<T> items)
        where T : struct => items.Cast<T?>().FirstOrDefault();

    private sealed class SnapshotPart(
        RegisterRow row,
        ImmutableSortedSet<NumberFormatRow> formats,
        IEnumerable<SeriesRow> series,
        SortedRecords periods,
        ulong seed
    ) : ISnapshotPart
    {
        public void WriteTo(StateSnapshotWriter writer)
        {
            writer.WriteRecord(row, seed);
            writer.WriteRecords(formats, seed);
            writer.WriteRecords(series, seed);
            foreach (var record in periods.EnumerateAll())
            {
                writer.WriteRecord(record, seed);
            }
        }
    }
}
