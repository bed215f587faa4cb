using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The counters of one register, one for each series in each period.</summary>
/// <remarks>
/// A register keeps every counter for good, so that no number repeats. Fifty branches with daily periods have 180,000
/// counters after ten years. The table therefore stores them encoded, in an immutable set that snapshots share.
/// </remarks>
internal sealed class PeriodTable(RecordTracker tracker)
{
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
        var encoded = new byte[key.EncodedLength];
        key.Encode(encoded);
        foreach (var record in isDescending ? Records.EnumerateDescendingFrom(encoded) : Records.EnumerateFrom(encoded))
        {
            tracker.Work.CountParsing(record.Length);
            yield return PeriodRow.Decode(record);
        }
    }

    /// <summary>Returns the counters of one period.</summary>
    public IEnumerable<PeriodRow> EnumerateSeries(DateOnly periodStart) =>
        EnumerateFrom(new PeriodKey(periodStart, Series: "")).TakeWhile(row => row.PeriodStartDate == periodStart);

    /// <summary>Adds a counter, or replaces the one with the same key and owner.</summary>
    public void Set(in PeriodRow row)
    {
        var writer = new ByteWriter(PeriodRow.MaxFixedLength + row.Series.Length);
        row.WriteTo(writer);
        var record = writer.ToArray();
        Records = Records.With(record, out var replaced);
        if (replaced is null)
        {
            Count++;
        }
        else
        {
            tracker.AddHash(0 - tracker.Hash(replaced));
            tracker.AddCharge(GetCharge(replaced, row.OwnerUserId), factor: -1);
        }

        tracker.AddHash(tracker.Hash(record));
        tracker.AddCharge(GetCharge(record, row.OwnerUserId));
    }

    private static Charge GetCharge(byte[] record, ulong owner) =>
        new(QuotaResource.Registers, owner, RegisterFootprint.ForPeriod(record.Length));
}
