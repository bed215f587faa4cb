using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The counters of one register, one for each series in each period.</summary>
/// <remarks>
/// <para>A register keeps every counter for good, so that a reopened period never repeats a number. Fifty branches with
/// daily periods have 180,000 counters after ten years. A counter is therefore stored in one of two ways. While it has
/// entries in memory, it is an <em>active</em> <see cref="Period"/>. Otherwise it is <em>compact</em>, and only its
/// encoded <see cref="PeriodRow"/> exists.</para>
/// <para>Both collections are immutable, so capturing a snapshot takes constant time. An active period is copied when
/// it first changes after a snapshot.</para>
/// </remarks>
internal sealed class PeriodTable(RecordTracker tracker)
{
    private static readonly ImmutableSortedSet<(PeriodKey Key, Period Period)> NoActivePeriods = ImmutableSortedSet<(
        PeriodKey Key,
        Period Period
    )>.Empty.WithComparer(Comparer<(PeriodKey Key, Period Period)>.Create(static (x, y) => x.Key.CompareTo(y.Key)));

    private ImmutableSortedSet<(PeriodKey Key, Period Period)> _active = NoActivePeriods;
    private SortedRecords _compact = SortedRecords.Empty;
    private int _compactCount;

    /// <summary>Increases with each snapshot. A snapshot may be reading the periods of all earlier versions.</summary>
    private int _version;

    public int Count => _active.Count + _compactCount;

    /// <summary>The active periods, ordered by date and then by series.</summary>
    public IEnumerable<Period> Active => _active.Select(static item => item.Period);

    public IEnumerable<PeriodRow> CompactRowsDescending => _compact.EnumerateDescending().Select(PeriodRow.Decode);

    public Period? FindActive(PeriodKey key) => _active.TryGetValue((key, null!), out var item) ? item.Period : null;

    /// <summary>Finds a counter, whether it is active or compact.</summary>
    public PeriodRow? Find(PeriodKey key) => FindActive(key)?.Row ?? FindCompact(key);

    /// <summary>Returns the active periods from a key on, in ascending or descending order.</summary>
    public IEnumerable<Period> EnumerateActiveFrom(PeriodKey key, bool isDescending = false)
    {
        var active = _active;
        var index = active.IndexOf((key, null!));
        if (index < 0)
        {
            index = isDescending ? ~index - 1 : ~index;
        }

        for (; index >= 0 && index < active.Count; index += isDescending ? -1 : 1)
        {
            yield return active[index].Period;
        }
    }

    /// <summary>Returns the active series of one period.</summary>
    public IEnumerable<Period> GetActive(DateOnly periodStart) =>
        EnumerateActiveFrom(new PeriodKey(periodStart, Series: ""))
            .TakeWhile(period => period.Row.PeriodStartDate == periodStart);

    public IEnumerable<Period> EnumerateActiveDescending() => _active.Reverse().Select(static item => item.Period);

    /// <summary>Returns the compact counters from a date on, in order.</summary>
    public IEnumerable<PeriodRow> EnumerateCompactFrom(DateOnly date)
    {
        var key = new PeriodKey(date, Series: "");
        var encoded = new byte[key.EncodedLength];
        key.Encode(encoded);
        foreach (var record in _compact.EnumerateFrom(encoded))
        {
            tracker.Work.CountParsing(record.Length);
            yield return PeriodRow.Decode(record);
        }
    }

    /// <summary>Adds a counter, or replaces the one with the same key. Its stored entries must not change.</summary>
    public void Set(in PeriodRow row)
    {
        if (FindActive(row.Key) is not null)
        {
            GetForUpdate(row.Key).Update(row);
            return;
        }

        RemoveCompact(row.Key);
        var writer = new ByteWriter(PeriodRow.MaxFixedLength + row.Series.Length);
        row.WriteTo(writer);
        var record = writer.ToArray();
        _compact = _compact.With(record, out _);
        _compactCount++;
        tracker.Add(SummarizeCompact(record));
    }

    /// <summary>Makes a new or compact counter active. The caller must then add its entries.</summary>
    public Period Activate(in PeriodRow row)
    {
        RemoveCompact(row.Key);
        var period = new Period(tracker, row, _version);
        _active = _active.Add((row.Key, period));
        return period;
    }

    /// <summary>Replaces an active period that has no entries left with its compact form.</summary>
    public void Compact(Period period)
    {
        _active = _active.Remove((period.Row.Key, period));
        period.Delete();
        Set(period.Row);
    }

    /// <summary>Returns an instance of an active period that no snapshot refers to.</summary>
    public Period GetForUpdate(PeriodKey key)
    {
        var period = FindActive(key) ?? throw new InvalidOperationException($"The period {key} is not active.");
        if (period.Version != _version)
        {
            period = period.CopyForVersion(_version);
            _active = _active.Remove((key, period)).Add((period.Row.Key, period));
        }

        return period;
    }

    public ISnapshotPart CaptureSnapshot()
    {
        _version++;
        return new SnapshotPart(_compact, Active, tracker.HashSeed);
    }

    private PeriodRow? FindCompact(PeriodKey key)
    {
        Span<byte> encoded = stackalloc byte[key.EncodedLength];
        key.Encode(encoded);
        return _compact.Find(encoded) is { } record ? PeriodRow.Decode(record) : null;
    }

    private void RemoveCompact(PeriodKey key)
    {
        Span<byte> encoded = stackalloc byte[key.EncodedLength];
        key.Encode(encoded);
        _compact = _compact.Without(encoded, out var removed);
        if (removed is not null)
        {
            _compactCount--;
            tracker.Remove(SummarizeCompact(removed));
        }
    }

    private RecordSummary SummarizeCompact(byte[] record)
    {
        var usage = RegisterFootprint.ForCompactPeriod(record.Length);
        return new(tracker.Hash(record), new(QuotaResource.Registers, PeriodRow.Decode(record).OwnerUserId, usage));
    }

    private sealed class SnapshotPart(SortedRecords compact, IEnumerable<Period> active, ulong seed) : ISnapshotPart
    {
        public void WriteTo(StateSnapshotWriter writer)
        {
            foreach (var record in compact.EnumerateAll())
            {
                writer.WriteRecord(record, seed);
            }

            foreach (var period in active)
            {
                writer.WriteRecord(period.Row, seed);
                period.Entries.CaptureSnapshot().WriteTo(writer, period.HashSeed);
                writer.WriteRecords(period.Voids, period.HashSeed);
            }
        }
    }
}
