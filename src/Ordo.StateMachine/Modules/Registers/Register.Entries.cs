using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What a request with an idempotency key received from a register.</summary>
/// <param name="KeyExpiresAtMs">The cluster time at which the key's retention ends.</param>
/// <param name="IsVoided">Whether one of the numbers has been voided.</param>
internal readonly record struct KeyedRequest(
    DateOnly DocumentDate,
    string Series,
    long FirstId,
    int Count,
    long KeyExpiresAtMs,
    bool IsVoided
)
{
    public long LastId => FirstId + Count - 1;
}

/// <summary>Stores the key of a purged entry elsewhere.</summary>
internal delegate void PurgedKeyHandler(ReadOnlySpan<byte> key, in KeyedRequest request, ulong ownerUserId);

// This file adds, finds and removes the entries of a register.
//
// Archiving has two phases. One command marks the exported entries as archived, which is atomic and does not touch
// them. From then on, reads and voids treat them as gone. Further commands purge them from memory a few thousand at a
// time, so that archiving millions of numbers never holds up other requests for long.
internal sealed partial class Register
{
    /// <summary>No period begins before this day, except the only period of a register that never restarts.</summary>
    private static readonly DateOnly LocationEpoch = new(1999, 12, 31);

    private readonly KeyIndex<EntryLocation> _keyIndex = new();

    private readonly SortedRows<PendingPurgeRow> _pendingPurges;

    /// <summary>How many numbers are not archived, including those in ranges.</summary>
    private long _retainedNumberCount;

    public bool HasEntriesToPurge => !_pendingPurges.Rows.IsEmpty;

    /// <summary>Whether the register has numbers that are not archived.</summary>
    public bool HasRetainedNumbers => _retainedNumberCount > 0;

    public bool HasPendingPurge(DateOnly periodStart) => FindPendingPurge(periodStart) is not null;

    public bool HasRetainedNumbersIn(Period period) => GetFirstRetainedId(period) <= period.Row.LastIssuedId;

    /// <summary>Returns the lowest ID of a period that has not been archived.</summary>
    public long GetFirstRetainedId(Period period) =>
        FindPendingPurge(period.Row.PeriodStartDate) is { } purge
            ? period.GetFirstIdAfter(purge.LogPosition)
            : period.Row.FirstStoredId;

    public int CountRetainedVoids(Period period) =>
        period.CountVoids(GetFirstRetainedId(period), period.Row.LastIssuedId);

    /// <summary>
    /// Finds a key among the entries in memory. The key of an archived entry counts only until its retention ends.
    /// </summary>
    public KeyedRequest? FindRequest(ReadOnlySpan<byte> key, long timeMs)
    {
        foreach (var location in _keyIndex.FindCandidates(KeyHash.Of(key)))
        {
            var periodStart = location.Day == 0 ? default : LocationEpoch.AddDays(location.Day);
            var period = Periods.FindActive(new PeriodKey(periodStart, Series.GetName(location.SeriesIndex)))!;
            var offset = period.Entries.ExpandOffset(location.OffsetBits);
            var entry = period.GetEntryAt(offset);
            if (
                entry.IdempotencyKey.SequenceEqual(key)
                && (entry.KeyExpiresAtMs > timeMs || period.GetIdAt(offset) >= GetFirstRetainedId(period))
            )
            {
                return DescribeRequest(period, offset, entry);
            }
        }

        return null;
    }

    /// <summary>Issues the next numbers of a period. The caller must have checked for overflow and quota.</summary>
    /// <param name="entry">The entry of the first number.</param>
    public void IssueNumbers(PeriodKey key, int count, in IssuedNumberRow entry, ByteWriter scratch)
    {
        var period = GetOrActivatePeriod(key, entry.OwnerUserId);
        scratch.Clear();
        entry.WriteTo(scratch);
        AddEntry(period, scratch.WrittenSpan, entry);
        if (count > 1)
        {
            var next = entry with { RequestedCount = 0 };
            scratch.Clear();
            next.WriteTo(scratch);
            AddEntry(period, scratch.WrittenSpan, next, count - 1);
        }

        _retainedNumberCount += (long)count * entry.Count;
        var lastDate =
            entry.DocumentDate > period.Row.LastDocumentDate ? entry.DocumentDate : period.Row.LastDocumentDate;
        period.Update(period.Row with { LastIssuedId = period.NextStoredId - 1, LastDocumentDate = lastDate });
        UpdateLatestUsedPeriod(period.Row);
    }

    /// <summary>Raises a period to a higher number, and stores one record for all numbers up to that one.</summary>
    public void AddRange(PeriodKey key, ParsedNumber last, CommandContext context, ByteWriter scratch)
    {
        // The parsed date is the earliest one that fits the text. A void can make the date of the range the period's
        // last date, so keep the current last date if it fits too. Otherwise, chronological dates could go backward.
        var lastDate = Periods.Find(key)?.LastDocumentDate ?? default;
        if (lastDate > last.Date && Format(last with { Date = lastDate }) == Format(last))
        {
            last = last with { Date = lastDate };
        }

        var range = new IssuedNumberRow
        {
            IssuedAtLogPosition = context.LogPosition,
            DocumentDate = last.Date,
            OwnerUserId = context.OwnerUserId,
            RangeLength = (int)(last.Id - GetLastIssuedId(key)),
        };
        IssueNumbers(key, count: 1, range, scratch);
    }

    /// <summary>Appends an entry to a period, once or several times. The period's row does not change.</summary>
    public void AddEntry(Period period, ReadOnlySpan<byte> record, in IssuedNumberRow entry, int copies = 1)
    {
        if (entry.IsIndexed)
        {
            _keyIndex.Add(KeyHash.Of(entry.IdempotencyKey), Locate(period, period.Entries.NextOffset));
        }

        period.AddEntry(record, entry, copies);
    }

    /// <summary>
    /// Voids a retained number, and resets its period's last date to that of the last non-void number.
    /// </summary>
    /// <remarks>
    /// The reset lets a user undo a mistyped date. Suppose that the register enforces date order, and a user types
    /// December for a March invoice. Later invoices then get the December date too. Voiding the misdated numbers makes
    /// March dates possible again.
    /// </remarks>
    public void VoidNumber(PeriodKey key, in VoidedNumberRow row)
    {
        var period = Periods.GetForUpdate(key);
        period.AddVoid(row);
        var (lastValidId, firstRetainedId) = (period.FindLastValidId(), GetFirstRetainedId(period));
        if (lastValidId >= firstRetainedId)
        {
            period.Update(period.Row with { LastDocumentDate = period.GetEntry(lastValidId).DocumentDate });
        }
        else if (firstRetainedId == period.Row.StartId)
        {
            period.Update(period.Row with { LastDocumentDate = default });
        }
    }

    /// <summary>Marks the numbers that were exported at a log position as archived, and returns their count.</summary>
    /// <param name="periodStart">The first day of the period to archive, or null for all periods.</param>
    /// <returns>Null if one of the numbers was voided after the export. Nothing has changed in that case.</returns>
    public long? Archive(DateOnly? periodStart, ulong exportPosition)
    {
        var archivedCount = 0L;
        var affectedPeriods = new HashSet<DateOnly>();
        foreach (var period in periodStart is { } date ? Periods.GetActive(date) : Periods.Active)
        {
            Tracker.Work.CountRecords(1);
            var (firstId, endId) = (GetFirstRetainedId(period), period.GetFirstIdAfter(exportPosition));
            if (firstId >= endId)
            {
                continue;
            }

            if (period.LastVoidLogPosition > exportPosition && HasVoidAfter(period, exportPosition, firstId, endId))
            {
                return null;
            }

            archivedCount += endId - firstId;
            affectedPeriods.Add(period.Row.PeriodStartDate);
        }

        foreach (var affected in affectedPeriods)
        {
            SetPendingPurge(new(affected, exportPosition));
        }

        _retainedNumberCount -= archivedCount;
        Update(Row with { ArchivedNumberCount = unchecked(Row.ArchivedNumberCount + archivedCount) });
        return archivedCount;
    }

    /// <summary>Adds or replaces the pending purge of a period.</summary>
    public void SetPendingPurge(PendingPurgeRow row) => _pendingPurges.Set(row);

    /// <summary>Removes archived records from memory, the oldest first.</summary>
    /// <param name="maxRecords">How many entries and voids may be removed.</param>
    public void Purge(int maxRecords, PurgedKeyHandler keepKey)
    {
        foreach (var (periodStart, position) in _pendingPurges.Rows)
        {
            var seriesCount = 0;
            foreach (var period in Periods.GetActive(periodStart))
            {
                Tracker.Work.CountRecords(1);
                seriesCount++;
                if (
                    period.CountEntriesUpTo(position) is > 0 and var count
                    && !TryPurge(Periods.GetForUpdate(period.Row.Key), count, ref maxRecords, keepKey)
                )
                {
                    return;
                }
            }

            _pendingPurges.Remove(new(periodStart, position));

            // Visiting a series takes time even if it has nothing to purge. The next command visits an unfinished
            // period from its start, so these visits may end a command only between periods.
            maxRecords -= seriesCount;
            if (maxRecords <= 0)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Removes the oldest entries of a period with their voids. Returns false if it stops at the limit.
    /// </summary>
    private bool TryPurge(Period period, int count, ref int maxRecords, PurgedKeyHandler keepKey)
    {
        // Compacting a period costs about as much as removing this many entries.
        const int recordsPerPeriod = 8;
        var purgedCount = 0;
        while (
            purgedCount < count
            && TryPurgeEntry(period, period.Entries.FirstOffset + purgedCount, ref maxRecords, keepKey)
        )
        {
            purgedCount++;
        }

        period.RemoveFirstEntries(purgedCount);
        if (!period.Row.HasStoredEntries)
        {
            Periods.Compact(period);
            maxRecords -= recordsPerPeriod;
        }

        return purgedCount == count;
    }

    /// <summary>Removes everything about an entry except its record. Returns false if it stops at the limit.</summary>
    private bool TryPurgeEntry(Period period, long offset, ref int maxRecords, PurgedKeyHandler keepKey)
    {
        if (maxRecords <= 0)
        {
            return false;
        }

        var entry = period.GetEntryAt(offset);
        if (entry.IsIndexed)
        {
            keepKey(entry.IdempotencyKey, DescribeRequest(period, offset, entry), entry.OwnerUserId);
            _keyIndex.Remove(KeyHash.Of(entry.IdempotencyKey), Locate(period, offset));
        }

        var nextId = period.GetIdAt(offset + 1);
        while (!period.Voids.IsEmpty && period.Voids.Min is var row && row.NumberId < nextId)
        {
            // Only a range can have several voids. It has no key, so stopping here loses nothing.
            if (entry.IsRange && maxRecords <= 0)
            {
                return false;
            }

            period.RemoveVoid(row);
            maxRecords--;
        }

        maxRecords--;
        return true;
    }

    /// <summary>Returns whether an ID in a half-open range was voided after a log position.</summary>
    private bool HasVoidAfter(Period period, ulong position, long firstId, long endId)
    {
        Tracker.Work.CountScan(period.Voids.Count);
        return period.Voids.Any(row =>
            row.NumberId >= firstId && row.NumberId < endId && row.VoidedAtLogPosition > position
        );
    }

    private Period GetOrActivatePeriod(PeriodKey key, ulong owner)
    {
        if (Periods.FindActive(key) is not null)
        {
            return Periods.GetForUpdate(key);
        }

        // The period's memory is charged to the user whose quota was checked. All periods share the series' string.
        Series.Add(key.Series, owner);
        var sharedKey = key with { Series = Series.GetName(Series.FindIndex(key.Series)) };
        return Periods.Activate(GetOrDraftPeriod(key, owner) with { Key = sharedKey, OwnerUserId = owner });
    }

    private EntryLocation Locate(Period period, long offset) =>
        new(
            (ushort)Math.Max(0, period.Row.PeriodStartDate.DayNumber - LocationEpoch.DayNumber),
            (ushort)Series.FindIndex(period.Row.Series),
            (uint)offset
        );

    private static KeyedRequest DescribeRequest(Period period, long offset, in IssuedNumberRow entry)
    {
        var firstId = period.GetIdAt(offset);
        var isVoided = period.CountVoids(firstId, firstId + entry.RequestedCount - 1) > 0;
        return new KeyedRequest(
            entry.DocumentDate,
            period.Row.Series,
            firstId,
            entry.RequestedCount,
            entry.KeyExpiresAtMs,
            isVoided
        );
    }

    private PendingPurgeRow? FindPendingPurge(DateOnly periodStart) =>
        _pendingPurges.Find(new PendingPurgeRow { PeriodStartDate = periodStart });

    /// <summary>Where an entry is stored, in eight bytes.</summary>
    /// <param name="Day">
    /// The start of its period in days since <see cref="LocationEpoch"/>, or 0 for the default date.
    /// </param>
    /// <param name="OffsetBits">The low bits of its offset in <see cref="Period.Entries"/>.</param>
    private readonly record struct EntryLocation(ushort Day, ushort SeriesIndex, uint OffsetBits);
}
