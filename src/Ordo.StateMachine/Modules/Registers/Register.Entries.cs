using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One number of a register, with its counter and the entry that contains it.</summary>
internal readonly record struct RegisterNumber(PeriodRow Period, long Id, RegisterEntry Entry);

// This file stores the entries, voids and keys of a register in the history. Each counter has three partitions: its
// entries, its voids, and a copy of the entries that are ranges, so that exceptions are found without a scan. The stamp
// of every item is the first day of its period, so a trim deletes whole periods. The value of a key is the series index
// and the last ID of its entry.
internal sealed partial class Register
{
    /// <summary>The most voids at the end of a period that are skipped to find its last valid number.</summary>
    private const int MaxTrailingVoids = RegisterCommand.MaxNumbersPerCommand;

    private readonly HistoryModule _history;

    /// <summary>Whether the register has numbers that are not trimmed.</summary>
    public bool HasEntries => _latestUsedPeriod is { } key && !IsTrimmed(key.StartDate);

    /// <summary>The first day of the last trimmed period, or null unless the trim has dropped the counters.</summary>
    public DateOnly? LastDroppedPeriod => Row.LastDroppedNumber is null ? null : Row.TrimmedBefore.AddDays(-1);

    /// <summary>
    /// The first day of the last period whose last numbers are unknown, or null. Either this cluster has dropped its
    /// counters, or the cluster before a restore has. No such period may ever issue a number.
    /// </summary>
    public DateOnly? LastPermanentlyClosedPeriod =>
        Row.PermanentlyClosedBefore == default || Row.PermanentlyClosedBefore <= LastDroppedPeriod
            ? LastDroppedPeriod
            : Row.PermanentlyClosedBefore.AddDays(-1);

    public bool IsPermanentlyClosed(DateOnly periodStart) => periodStart <= LastPermanentlyClosedPeriod;

    public bool IsTrimmed(DateOnly periodStart) => periodStart < Row.TrimmedBefore;

    /// <summary>Whether a period is trimmed and has no counters. All of its numbers then count as used.</summary>
    public bool IsDropped(DateOnly periodStart) => periodStart <= LastDroppedPeriod;

    /// <summary>Raises a counter to the end of its next entries. The caller has checked the series and quota.</summary>
    /// <param name="entries">Consecutive entries with the same kind, document date and key retention.</param>
    public void AddEntries(
        in PeriodRow period,
        ReadOnlySpan<(RegisterEntry Entry, KeyDigest? Key)> entries,
        ulong user,
        ByteWriter scratch
    )
    {
        var last = entries[^1].Entry;
        var date = last.DocumentDate;
        SetPeriod(
            period.AddToCount(last.Kind, last.LastId - period.LastIssuedId) with
            {
                FirstNumberDate = period.HasIssuedNumbers ? period.FirstNumberDate : date,
                LastIssuedId = last.LastId,
                LastNumberDate = date,
                LastDocumentDate = date > period.LastDocumentDate ? date : period.LastDocumentDate,
                KeyRetentionEndsAtMs = Math.Max(period.KeyRetentionEndsAtMs, last.KeyRetentionEndsAtMs),
            }
        );
        if (IsTrimmed(period.PeriodStartDate))
        {
            return; // An operator has raised the counter. A trimmed period stores nothing else.
        }

        var (partition, seriesIndex) = (GetEntryPartition(period), Series.FindIndex(period.Series));
        using var writer = _history.BeginWriting(Row.RegisterName, period.PeriodStartDate.DayNumber, user);
        foreach (var (entry, key) in entries)
        {
            scratch.Clear();
            entry.WriteTo(scratch);
            writer.AddRecord(partition, (ulong)entry.LastId, scratch.WrittenMemory);
            if (entry.IsRange)
            {
                writer.AddRecord(GetRangePartition(period), (ulong)entry.LastId, scratch.WrittenMemory);
            }

            if (key is { } digest)
            {
                scratch.Clear();
                scratch.WriteVarUInt64((ulong)seriesIndex);
                scratch.WriteVarUInt64((ulong)entry.LastId);
                writer.AddPermanentKey(digest, scratch.WrittenMemory);
            }
        }
    }

    /// <summary>Raises a period to a higher number, and stores one record for all numbers up to that one.</summary>
    public void AddRange(
        PeriodKey key,
        ParsedNumber last,
        RegisterEntryKind kind,
        string reason,
        CommandContext context,
        ByteWriter scratch
    )
    {
        // The parsed date is the earliest one that fits the text. A void can make the date of the range the period's
        // last date, so keep the current last date if it fits too. Otherwise, chronological dates could go backward.
        var period = GetOrDraftPeriod(key, context.OwnerUserId);
        var lastDate = period.LastDocumentDate;
        if (lastDate > last.Date && Format(last with { Date = lastDate }) == Format(last))
        {
            last = last with { Date = lastDate };
        }

        var count = last.Id - period.LastIssuedId;
        var range = new RegisterEntry(kind, EntryOrigin.WithSubject(context), last.Id, count, last.Date)
        {
            Reason = reason,
        };
        AddEntries(period, [(range, null)], context.OwnerUserId, scratch);
    }

    /// <summary>Voids a number. With date order, the period's last date is reset to that of a valid number.</summary>
    /// <remarks>
    /// The reset lets a user undo a mistyped date. Suppose that the register enforces date order, and a user types
    /// December for a March invoice. Later invoices then get the December date too. Voiding the misdated numbers makes
    /// March dates possible again. If the period ends with more than <see cref="MaxTrailingVoids"/> (1,000) voids, the
    /// date stays unchanged, unless all of its numbers are void.
    /// </remarks>
    public void AddVoid(in RegisterNumber number, in VoidEntry entry, ulong user, ByteWriter scratch)
    {
        var period = number.Period.AddToCount(number.Entry.Kind, -1).AddToCount(RegisterEntryKind.Void, 1);
        scratch.Clear();
        entry.WriteTo(scratch);
        using (var writer = _history.BeginWriting(Row.RegisterName, period.PeriodStartDate.DayNumber, user))
        {
            writer.AddRecord(GetVoidPartition(period), (ulong)entry.Id, scratch.WrittenMemory);
        }

        SetPeriod(Row.EnforcesDateOrder ? period with { LastDocumentDate = FindLastValidDate(period) } : period);
    }

    /// <summary>Deletes the entries, voids and keys of a period and of all earlier ones.</summary>
    public void TrimThrough(DateOnly periodStart, ulong logPosition)
    {
        Update(Row with { TrimmedBefore = periodStart.AddDays(1), CompleteSinceLogPosition = logPosition });
        _history.Trim(Row.RegisterName, Row.TrimmedBefore.DayNumber);
    }

    /// <summary>Removes the counters of the trimmed periods. Returns how many of these periods had numbers.</summary>
    public int DropTrimmedCounters()
    {
        var periodCount = FindPeriodsWithNumbers(default).TakeWhile(IsTrimmed).Count();
        if (periodCount == 0)
        {
            return 0;
        }

        var last = Periods
            .EnumerateFrom(new PeriodKey(Row.TrimmedBefore, Series: ""), isDescending: true)
            .First(row => row.HasIssuedNumbers && IsTrimmed(row.PeriodStartDate));
        Update(Row with { LastDroppedId = last.LastIssuedId, LastDroppedNumber = FormatLastNumber(last) });
        Periods.RemoveBefore(Row.TrimmedBefore);
        _latestUsedPeriod = HasEntries ? _latestUsedPeriod : null;
        return periodCount;
    }

    /// <summary>Finds the first number of the request that used a key.</summary>
    public RegisterNumber? FindByKey(KeyDigest? key)
    {
        if (key is null || _history.FindPermanentKey(Row.RegisterName, key.Value) is not { } item)
        {
            return null;
        }

        var reader = new ByteReader(item.Value.Span);
        var series = Series.GetName(reader.ReadBoundedVarInt32(Series.Count));
        var lastId = (long)reader.ReadVarUInt64();
        if (
            !reader.IsFullyConsumed
            || item.Stamp > PeriodRule.MaxDocumentDate.DayNumber
            || Periods.Find(new PeriodKey(DateOnly.FromDayNumber((int)item.Stamp), series)) is not { } period
        )
        {
            throw new HistoryReadException($"An idempotency key of the register '{Row.RegisterName}' is malformed.");
        }

        var entry = GetEntry(period, lastId);
        return new RegisterNumber(period, entry.FirstId, entry);
    }

    /// <summary>Reads the entry of an ID that has been issued and is not trimmed.</summary>
    public RegisterEntry GetEntry(PeriodRow period, long id) => ReadEntries(period, id, isDescending: false).First();

    /// <summary>Lazily reads entries, starting with that of an ID. The caller must stop at the last one.</summary>
    public IEnumerable<RegisterEntry> ReadEntries(PeriodRow period, long id, bool isDescending)
    {
        var offset = isDescending ? GetEntry(period, id).LastId : id;
        foreach (var record in _history.Scan(Row.RegisterName, GetEntryPartition(period), (ulong)offset, isDescending))
        {
            var entry = RegisterEntry.Read(record);
            if (!entry.Contains(id))
            {
                break;
            }

            yield return entry;
            id = isDescending ? entry.FirstId - 1 : entry.LastId + 1;
        }

        var periodName = Row.PeriodRule.GetPeriodName(period.PeriodStartDate);
        throw new HistoryReadException($"The register '{Row.RegisterName}' lacks entry {id} of period {periodName}.");
    }

    /// <summary>Lazily reads the voids in a range of IDs.</summary>
    public IEnumerable<VoidEntry> ReadVoids(PeriodRow period, long firstId, long lastId, bool isDescending = false)
    {
        if (period.VoidedCount == 0)
        {
            return [];
        }

        return _history
            .Scan(Row.RegisterName, GetVoidPartition(period), (ulong)(isDescending ? lastId : firstId), isDescending)
            .Select(VoidEntry.Read)
            .TakeWhile(entry => entry.Id >= firstId && entry.Id <= lastId);
    }

    public VoidEntry? FindVoid(in RegisterNumber number) => FindFirst(ReadVoids(number.Period, number.Id, number.Id));

    /// <summary>Finds the nearest ID that is in a range, starting at an ID that has an entry.</summary>
    public long? FindIdInRange(PeriodRow period, long id, bool isDescending)
    {
        if (period.SkippedCount + period.RestoredCount == 0)
        {
            return null;
        }

        // A range is stored under its last ID, so only an ascending scan finds one that contains the ID.
        var following = FindRange(descending: false);
        if (following?.Contains(id) == true)
        {
            return id;
        }

        return isDescending ? FindRange(descending: true)?.LastId : following?.FirstId;

        RegisterEntry? FindRange(bool descending) =>
            FindFirst(
                _history
                    .Scan(Row.RegisterName, GetRangePartition(period), (ulong)id, descending)
                    .Select(RegisterEntry.Read)
            );
    }

    private DateOnly FindLastValidDate(PeriodRow period)
    {
        if (period.VoidedCount > period.LastIssuedId - period.StartId)
        {
            return default;
        }

        var trailingVoids = ReadVoids(period, period.StartId, period.LastIssuedId, isDescending: true)
            .TakeWhile((entry, index) => entry.Id == period.LastIssuedId - index)
            .Take(MaxTrailingVoids + 1)
            .Count();
        return trailingVoids switch
        {
            0 => period.LastNumberDate,
            > MaxTrailingVoids => period.LastDocumentDate,
            _ => GetEntry(period, period.LastIssuedId - trailingVoids).DocumentDate,
        };
    }

    private ulong GetEntryPartition(in PeriodRow period) =>
        ((ulong)period.PeriodStartDate.DayNumber << 32) + (3 * (ulong)Series.FindIndex(period.Series));

    private ulong GetVoidPartition(in PeriodRow period) => GetEntryPartition(period) + 1;

    private ulong GetRangePartition(in PeriodRow period) => GetEntryPartition(period) + 2;
}
