using System;
using System.Collections.Immutable;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// A counter that has entries in memory, such as the invoice numbers of 2026. Only an instance that
/// <see cref="PeriodTable.GetForUpdate"/> has returned may be changed, because snapshots share the others.
/// </summary>
internal sealed class Period : StoredRow<PeriodRow>
{
    private SortedRows<VoidedNumberRow> _voids;

    /// <summary>
    /// Where the ranges are in <see cref="Entries"/>, in order. Between them, IDs and offsets rise together.
    /// </summary>
    private ImmutableList<(long Offset, long FirstId, long LastId)> _ranges = [];

    private (NumberFormat Format, NumberTemplate Template)? _cachedTemplate;

    public Period(RecordTracker tracker, PeriodRow row, int version)
        : base(tracker, row)
    {
        Version = version;
        HashSeed = Hash64.Compute(
            [.. BitConverter.GetBytes(row.PeriodStartDate.DayNumber), .. Encoding.ASCII.GetBytes(row.Series)],
            tracker.HashSeed
        );
        var entryTracker = tracker.WithSeed(HashSeed);
        Entries = new RecordLog(entryTracker, static record => IssuedNumberRow.Read(record).GetCharge(record.Length));
        _voids = new(entryTracker);
    }

    /// <summary>The version of the <see cref="PeriodTable"/> in which this instance was created.</summary>
    public int Version { get; private set; }

    /// <summary>The seed of the record hashes. It makes equal records of different periods hash differently.</summary>
    public ulong HashSeed { get; }

    /// <summary>
    /// The records of type <see cref="IssuedNumberRow"/>, from <see cref="PeriodRow.FirstStoredId"/> on.
    /// </summary>
    public RecordLog Entries { get; private set; }

    /// <summary>The voids of the stored entries, sorted by ID.</summary>
    public ImmutableSortedSet<VoidedNumberRow> Voids => _voids.Rows;

    /// <summary>No void of this period has a later log position.</summary>
    public ulong LastVoidLogPosition { get; private set; }

    /// <summary>The ID that follows the last record in <see cref="Entries"/>.</summary>
    public long NextStoredId => GetIdAt(Entries.NextOffset);

    /// <summary>Returns a copy that can be changed without affecting this instance.</summary>
    public Period CopyForVersion(int version)
    {
        var copy = (Period)MemberwiseClone();
        copy.Version = version;
        copy.Entries = Entries.Clone();
        copy._voids = _voids.Clone();
        return copy;
    }

    /// <summary>
    /// Returns the template that formats the document numbers of a date. The most recent result is cached.
    /// </summary>
    /// <remarks>
    /// The cache differs between members, because reads also fill it and snapshots do not include it. All members must
    /// still get the same result, so a cached template is used only if both the date and the format match.
    /// </remarks>
    public NumberTemplate GetNumberTemplate(DateOnly date, NumberFormat format)
    {
        if (
            _cachedTemplate is { } cached
            && cached.Template.DocumentDate == date
            && ReferenceEquals(cached.Format, format)
        )
        {
            return cached.Template;
        }

        var template = format.CreateTemplateForDate(date, Row.Series);
        _cachedTemplate = (format, template);
        return template;
    }

    /// <summary>Returns the entry of a number. The entry must be in memory.</summary>
    public IssuedNumberRow GetEntry(long id) => GetEntryAt(GetOffsetOf(id));

    public IssuedNumberRow GetEntryAt(long offset) => IssuedNumberRow.Read(Entries[offset].Span);

    /// <summary>Returns the first ID of the record at an offset of <see cref="Entries"/>.</summary>
    public long GetIdAt(long offset)
    {
        var earlier = CountRangesBelow(offset, static range => range.Offset);
        return earlier == 0
            ? Row.FirstStoredId + (offset - Entries.FirstOffset)
            : _ranges[earlier - 1].LastId + (offset - _ranges[earlier - 1].Offset);
    }

    /// <summary>Counts the entries that were issued at or before a log position.</summary>
    public int CountEntriesUpTo(ulong position) =>
        GetEntryAt(Entries.NextOffset - 1).IssuedAtLogPosition <= position
            ? Entries.Count
            : Entries.CountFirstWhile(index => GetEntryAt(Entries.FirstOffset + index).IssuedAtLogPosition <= position);

    /// <summary>Returns the ID that follows the entries that were issued at or before a log position.</summary>
    public long GetFirstIdAfter(ulong position) => GetIdAt(Entries.FirstOffset + CountEntriesUpTo(position));

    public VoidedNumberRow? FindVoid(long id) => _voids.Find(new VoidedNumberRow { NumberId = id });

    /// <summary>Counts the voids of the IDs from <paramref name="firstId"/> to <paramref name="lastId"/>.</summary>
    public int CountVoids(long firstId, long lastId) => CountVoidsBelow(lastId + 1) - CountVoidsBelow(firstId);

    /// <summary>
    /// Returns the highest ID that is not void. It is below the first stored ID if all entries are void.
    /// </summary>
    public long FindLastValidId()
    {
        // Search for the longest run of voids that ends at the last ID.
        var (low, high) = (0, Voids.Count);
        while (low < high)
        {
            var length = (low + high + 1) / 2;
            var isRun = Voids[^length].NumberId == Row.LastIssuedId + 1 - length;
            (low, high) = isRun ? (length, high) : (low, length - 1);
        }

        return Row.LastIssuedId - low;
    }

    /// <summary>Appends an encoded <see cref="IssuedNumberRow"/>.</summary>
    public void AddEntry(ReadOnlySpan<byte> record, in IssuedNumberRow entry, int copies)
    {
        if (entry.IsRange)
        {
            _ranges = _ranges.Add((Entries.NextOffset, NextStoredId, NextStoredId + entry.RangeLength - 1));
        }

        Entries.Add(record, entry.GetCharge(record.Length), copies);
    }

    /// <summary>Removes the oldest entries, and raises <see cref="PeriodRow.FirstStoredId"/>.</summary>
    public void RemoveFirstEntries(int count)
    {
        Update(Row with { FirstStoredId = GetIdAt(Entries.FirstOffset + count) });
        Entries.RemoveFirst(count);
        _ranges = _ranges.RemoveRange(0, CountRangesBelow(Entries.FirstOffset, static range => range.Offset));
    }

    public void AddVoid(in VoidedNumberRow row)
    {
        _voids.Set(row);
        LastVoidLogPosition = Math.Max(LastVoidLogPosition, row.VoidedAtLogPosition);
    }

    public void RemoveVoid(in VoidedNumberRow row) => _voids.Remove(row);

    private int CountVoidsBelow(long id)
    {
        var index = Voids.IndexOf(default(VoidedNumberRow) with { NumberId = id });
        return index >= 0 ? index : ~index;
    }

    private long GetOffsetOf(long id)
    {
        var begun = CountRangesBelow(id + 1, static range => range.FirstId);
        return begun == 0
            ? Entries.FirstOffset + (id - Row.FirstStoredId)
            : _ranges[begun - 1].Offset + Math.Max(0, id - _ranges[begun - 1].LastId);
    }

    private int CountRangesBelow(long limit, Func<(long Offset, long FirstId, long LastId), long> getKey)
    {
        var (low, high) = (0, _ranges.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = getKey(_ranges[middle]) < limit ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
