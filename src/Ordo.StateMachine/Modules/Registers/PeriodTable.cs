using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The counters of one register, one for each series in each period.</summary>
/// <remarks>
/// A register keeps a counter until its period is trimmed. Fifty branches with daily periods have 180,000 counters
/// after ten years. The table therefore stores them encoded, in an immutable set that snapshots share.
/// </remarks>
internal sealed class PeriodTable(RecordTracker tracker)
{
    /// <summary>A period with more counters keeps its totals, so that no command has to visit all of them.</summary>
    private const int MaxRowsWithoutTotals = 16;

    private Dictionary<DateOnly, PeriodSums>? _totalsOfLargePeriods;

    public SortedRecords Records { get; private set; } = SortedRecords.Empty;

    public int Count { get; private set; }

    public IEnumerable<PeriodRow> Descending => EnumerateFrom(new(DateOnly.MaxValue, Series: ""), isDescending: true);

    public PeriodRow? Find(PeriodKey key)
    {
        Span<byte> encoded = stackalloc byte[key.EncodedLength];
        key.Encode(encoded);
        return Records.Find(encoded) is { } record ? PeriodRow.Decode(record) : null;
    }

    public IEnumerable<PeriodRow> EnumerateFrom(PeriodKey key, bool isDescending = false)
    {
        var encoded = Encode(key);
        foreach (var record in isDescending ? Records.EnumerateDescendingFrom(encoded) : Records.EnumerateFrom(encoded))
        {
            tracker.Work.CountParsing(record.Length);
            yield return PeriodRow.Decode(record);
        }
    }

    /// <summary>Returns the counters of one period.</summary>
    public IEnumerable<PeriodRow> EnumerateSeries(DateOnly periodStart) =>
        EnumerateFrom(new PeriodKey(periodStart, Series: "")).TakeWhile(row => row.PeriodStartDate == periodStart);

    /// <summary>Returns the first days of the periods from a date on that have a row, in order.</summary>
    public IEnumerable<DateOnly> EnumeratePeriodStarts(DateOnly from)
    {
        while (Records.EnumerateFrom(Encode(new PeriodKey(from, Series: ""))).FirstOrDefault() is { } record)
        {
            tracker.Work.CountRecords(1);
            var periodStart = PeriodRow.Decode(record).PeriodStartDate;
            yield return periodStart;
            from = periodStart.AddDays(1);
        }
    }

    /// <summary>Returns the current totals of a period. The caller must not change them.</summary>
    public PeriodSums GetTotals(DateOnly periodStart)
    {
        if (_totalsOfLargePeriods?.GetValueOrDefault(periodStart) is { } kept)
        {
            return kept;
        }

        var totals = new PeriodSums();
        foreach (var record in EnumerateRecords(periodStart))
        {
            tracker.Work.CountParsing(record.Length);
            totals.Add(PeriodRow.Decode(record), tracker.Hash(record), GetUsage(record), factor: 1);
        }

        return totals;
    }

    /// <summary>Adds a counter, or replaces the one with the same key and owner.</summary>
    public void Set(in PeriodRow row)
    {
        var writer = new ByteWriter(PeriodRow.MaxFixedLength + row.Series.Length);
        row.WriteTo(writer);
        var record = writer.ToArray();
        Records = Records.With(record, out var replaced);
        var totals = _totalsOfLargePeriods?.GetValueOrDefault(row.PeriodStartDate);
        if (replaced is not null)
        {
            var replacedHash = tracker.Hash(replaced);
            tracker.AddHash(0 - replacedHash);
            AddCharge(row.OwnerUserId, GetUsage(replaced), factor: -1);
            totals?.Add(PeriodRow.Decode(replaced), replacedHash, GetUsage(replaced), factor: -1);
        }

        var hash = tracker.Hash(record);
        tracker.AddHash(hash);
        AddCharge(row.OwnerUserId, GetUsage(record), factor: 1);
        totals?.Add(row, hash, GetUsage(record), factor: 1);
        Count += replaced is null ? 1 : 0;
        if (replaced is null && totals is null && row.Series.Length > 0)
        {
            KeepTotalsIfLarge(row.PeriodStartDate);
        }
    }

    /// <summary>Removes the periods that start before a day. The work grows with their owners, not series.</summary>
    public void RemoveBefore(DateOnly day)
    {
        foreach (var periodStart in EnumeratePeriodStarts(default).TakeWhile(start => start < day))
        {
            var totals = GetTotals(periodStart);
            _totalsOfLargePeriods?.Remove(periodStart);
            Count -= totals.RowCount;
            tracker.AddHash(0 - totals.HashSum);
            tracker.Work.CountRecords(totals.UsageByOwner.Count);
            foreach (var (owner, usage) in totals.UsageByOwner)
            {
                AddCharge(owner, usage, factor: -1);
            }
        }

        Records = Records.WithoutKeysBefore(Encode(new PeriodKey(day, Series: "")));
    }

    private static byte[] Encode(PeriodKey key)
    {
        var encoded = new byte[key.EncodedLength];
        key.Encode(encoded);
        return encoded;
    }

    private static QuotaUsage GetUsage(byte[] record) => RegisterFootprint.ForPeriod(record.Length);

    private void KeepTotalsIfLarge(DateOnly periodStart)
    {
        if (EnumerateRecords(periodStart).Count() > MaxRowsWithoutTotals)
        {
            _totalsOfLargePeriods ??= [];
            _totalsOfLargePeriods[periodStart] = GetTotals(periodStart);
        }
    }

    private IEnumerable<byte[]> EnumerateRecords(DateOnly periodStart)
    {
        var prefix = Encode(new PeriodKey(periodStart, Series: ""));
        return Records.EnumerateFrom(prefix).TakeWhile(record => SortedRecords.GetKey(record).StartsWith(prefix));
    }

    private void AddCharge(ulong owner, QuotaUsage usage, int factor) =>
        tracker.AddCharge(new Charge(QuotaResource.Registers, owner, usage), factor);
}
