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

    public Register(RecordTracker tracker, RegisterRow row, in SequenceState sequence)
        : base(tracker.CreateScope(IdempotencyKeyTable.ComputeHashSeed(row.RegisterName)), row)
    {
        _defaultStartId = sequence.StartId;
        _formats = new FormatSchedule(row.PeriodRule, []);
        _formatRows = new(Tracker);
        _pendingPurges = new(Tracker);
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

    public bool HasIssuedNumbers => _latestUsedPeriod is not null;

    /// <summary>
    /// The latest period that has issued a number. If no period has issued one, this is the latest period. Null if no
    /// period exists.
    /// </summary>
    public PeriodRow? LatestUsedOrNewestPeriod =>
        _latestUsedPeriod is { } key ? Periods.Find(key) : FindFirst(Periods.CompactRowsDescending);

    public PeriodKey GetPeriodKey(DateOnly date, string series) => new(Row.PeriodRule.GetPeriodStartDate(date), series);

    /// <summary>Finds the row without a series, which stores the settings that all series of a period share.</summary>
    public PeriodRow? FindSharedPeriod(DateOnly periodStart) => Periods.Find(new PeriodKey(periodStart, Series: ""));

    /// <summary>Returns when a period was closed, in Unix milliseconds, or 0 if it is open.</summary>
    public long GetClosedAtMs(DateOnly periodStart) => FindSharedPeriod(periodStart)?.ClosedAtMs ?? 0;

    /// <summary>
    /// Returns the row of a period. If the period does not exist, returns the row with which it would begin.
    /// </summary>
    public PeriodRow GetOrDraftPeriod(PeriodKey key, ulong owner) =>
        Periods.Find(key) ?? new PeriodRow(key, FindSharedPeriod(key.StartDate)?.StartId ?? _defaultStartId, owner);

    /// <summary>
    /// Returns the last issued ID of a period. If the period has issued nothing, returns its start ID minus 1.
    /// </summary>
    public long GetLastIssuedId(PeriodKey key) => GetOrDraftPeriod(key, owner: 0).LastIssuedId;

    /// <summary>Adds or changes a period. The caller must have checked the series and the quota.</summary>
    public void SetPeriod(in PeriodRow row)
    {
        Series.Add(row.Series, row.OwnerUserId);
        Periods.Set(row);
        UpdateLatestUsedPeriod(row);
    }

    /// <summary>Adds a period from a snapshot. Returns it if its entries must follow, and otherwise null.</summary>
    public Period? LoadPeriod(PeriodRow row)
    {
        if (!row.HasStoredEntries)
        {
            SetPeriod(row);
            return null;
        }

        UpdateLatestUsedPeriod(row);
        return Periods.Activate(
            row with
            {
                Key = row.Key with { Series = Series.GetName(Series.FindIndex(row.Series)) },
            }
        );
    }

    /// <inheritdoc cref="KeyIndex{TLocation}.BeginBulkLoad"/>
    public void BeginLoading() => _keyIndex.BeginBulkLoad();

    public void FinishLoading()
    {
        _keyIndex.EndBulkLoad();
        _retainedNumberCount = Periods.Active.Sum(period => period.Row.LastIssuedId + 1 - GetFirstRetainedId(period));
    }

    public NumberFormat GetFormat(DateOnly periodStart) => _formats.GetFormat(periodStart);

    public NumberTemplate GetNumberTemplate(DateOnly date, string series)
    {
        var key = GetPeriodKey(date, series);
        var format = GetFormat(key.StartDate);
        return Periods.FindActive(key)?.GetNumberTemplate(date, format) ?? format.CreateTemplateForDate(date, series);
    }

    /// <summary>
    /// Returns the day on which a new format begins by default. This is the day after the end of the last period in
    /// use, or the default date if no period is in use. A period is in use if it has passed a number that is not void.
    /// </summary>
    public DateOnly FindNextUnusedPeriodStart()
    {
        var active = Periods
            .EnumerateActiveDescending()
            .Where(period => period.Row.LastIssuedId >= period.Row.DeclaredStartId + CountRetainedVoids(period))
            .Select(static period => period.Row);
        var compact = Periods.CompactRowsDescending.Where(HasPassedNumbers);
        var last = active.Take(1).Concat(compact.Take(1)).Max(static row => (DateOnly?)row.PeriodStartDate);
        return last is { } start ? Row.PeriodRule.GetNextPeriodStartDate(start) : default;
    }

    /// <summary>Returns the first days of the periods from a date on that have passed a number, in order.</summary>
    public SortedSet<DateOnly> FindPeriodsWithNumbers(DateOnly from)
    {
        var starts = new SortedSet<DateOnly>();
        AddStarts(date =>
            Periods.EnumerateActiveFrom(new PeriodKey(date, Series: "")).Select(static period => period.Row)
        );
        AddStarts(date => Periods.EnumerateCompactFrom(date).Where(HasPassedNumbers));
        return starts;

        // A period can have thousands of series, so seek to the next day instead of reading all rows.
        void AddStarts(Func<DateOnly, IEnumerable<PeriodRow>> enumerateFrom)
        {
            for (var date = from; FindFirst(enumerateFrom(date)) is { } row; date = row.PeriodStartDate.AddDays(1))
            {
                Tracker.Work.CountRecords(1);
                starts.Add(row.PeriodStartDate);
            }
        }
    }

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

        _formatRows.Set(next);
        _formats.SetFormatFrom(next.EffectiveFromDate, next.FormatPattern);
    }

    public override void Delete() => Tracker.DeleteScope();

    /// <inheritdoc cref="FormatSchedule.ParseNumber"/>
    public ParsedNumber? ParseNumber(string text) => _formats.ParseNumber(text);

    /// <summary>Finds a retained number by its formatted text, such as R-2026-00042.</summary>
    /// <remarks>The dates in a range are unknown, so its numbers match any month or day of their period.</remarks>
    public CommandStatus FindIssuedNumber(string number, out Period? period, out long id)
    {
        (period, id) = (null, 0);
        if (ParseNumber(number) is not { } parsed)
        {
            return CommandStatus.NumberNotFound;
        }

        id = parsed.Id;
        var status = FindRetained(Periods.Find(GetPeriodKey(parsed.Date, parsed.Series)), id, out period);
        if (status != CommandStatus.Ok)
        {
            return status;
        }

        var entry = period!.GetEntry(id);
        var hasSameText = entry.IsRange || Format(parsed with { Date = entry.DocumentDate }) == number;
        return hasSameText ? CommandStatus.Ok : CommandStatus.NumberNotFound;
    }

    /// <summary>Finds the only period that has issued an ID. With series, an ID never identifies a number.</summary>
    public CommandStatus FindIssuedId(long id, out Period? period)
    {
        period = null;
        if (HasSeries)
        {
            return CommandStatus.NumberAmbiguous;
        }

        Tracker.Work.CountRecords(Periods.Count);
        var rows = Periods.Active.Select(static active => active.Row).Concat(Periods.CompactRowsDescending);
        var candidates = rows.Where(row => HasIssued(row, id)).Take(2).ToList();
        return candidates.Count > 1
            ? CommandStatus.NumberAmbiguous
            : FindRetained(FindFirst(candidates), id, out period);
    }

    /// <summary>Captures the register in constant time.</summary>
    public ISnapshotPart CaptureSnapshot() =>
        new SnapshotPart(
            Row,
            FormatRows,
            Series.CaptureSnapshot(),
            _pendingPurges.Rows,
            Periods.CaptureSnapshot(),
            Tracker.HashSeed
        );

    private CommandStatus FindRetained(PeriodRow? candidate, long id, out Period? period)
    {
        period = null;
        if (candidate is not { } row || !HasIssued(row, id))
        {
            return CommandStatus.NumberNotFound;
        }

        period = Periods.FindActive(row.Key);
        return period is not null && id >= GetFirstRetainedId(period) ? CommandStatus.Ok : CommandStatus.NumberArchived;
    }

    private string Format(ParsedNumber number) => GetNumberTemplate(number.Date, number.Series).Format(number.Id);

    private void UpdateLatestUsedPeriod(in PeriodRow row)
    {
        if (row.HasIssuedNumbers && (_latestUsedPeriod is not { } latest || row.Key.CompareTo(latest) > 0))
        {
            _latestUsedPeriod = row.Key;
        }
    }

    private static bool HasIssued(PeriodRow row, long id) => id >= row.StartId && id <= row.LastIssuedId;

    /// <summary>
    /// Returns whether a period has issued a number, or continues numbers that were issued elsewhere.
    /// </summary>
    private static bool HasPassedNumbers(PeriodRow row) => row.LastIssuedId >= row.DeclaredStartId;

    private static PeriodRow? FindFirst(IEnumerable<PeriodRow> rows) => rows.Cast<PeriodRow?>().FirstOrDefault();

    private sealed class SnapshotPart(
        RegisterRow row,
        ImmutableSortedSet<NumberFormatRow> formats,
        IEnumerable<SeriesRow> series,
        ImmutableSortedSet<PendingPurgeRow> pendingPurges,
        ISnapshotPart periods,
        ulong seed
    ) : ISnapshotPart
    {
        public void WriteTo(StateSnapshotWriter writer)
        {
            writer.WriteRecord(row, seed);
            writer.WriteRecords(formats, seed);
            writer.WriteRecords(series, seed);
            writer.WriteRecords(pendingPurges, seed);
            periods.WriteTo(writer);
        }
    }
}
