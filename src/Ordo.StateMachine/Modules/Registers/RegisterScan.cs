using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>Reads one page of a register. The read runs on the event loop, so it has limits on all its work.</summary>
/// <param name="limit">The most rows to examine.</param>
internal sealed class RegisterScan(Register register, RegisterQuery query, RegisterCursor start, int limit)
{
    private const int MaxVisitedCounters = 4096;
    private const int MaxSeeks = 64;
    private const int SeeksPerException = 4;

    /// <summary>No series sorts after this text.</summary>
    private const string AfterAllSeries = "~";

    private readonly List<IssuedNumberDescription> _numbers = [];
    private RegisterCursor _cursor = start;
    private int _examinedCount;
    private int _seekCount;

    private bool IsFull => _examinedCount >= limit || _seekCount > MaxSeeks;

    public RegisterPage ReadPage()
    {
        foreach (var (index, period) in GetRemainingPeriods().Index())
        {
            if (index == MaxVisitedCounters || !TryReadPeriod(period))
            {
                return new RegisterPage(_numbers, _cursor);
            }

            MoveCursor(period, query.IsDescending ? 0 : long.MaxValue);
        }

        return new RegisterPage(_numbers, _cursor with { PeriodStartDate = DateOnly.MaxValue });
    }

    private IEnumerable<PeriodRow> GetRemainingPeriods()
    {
        var rule = register.Row.PeriodRule;
        var (from, to) = rule.TryParsePeriodName(query.PeriodName, out var periodStart)
            ? (periodStart, periodStart)
            : (rule.GetPeriodStartDate(query.FromDate ?? DateOnly.MinValue), query.ToDate ?? DateOnly.MaxValue);
        var lowest = new PeriodKey(register.IsTrimmed(from) ? register.Row.TrimmedBefore : from, query.Series);
        var highest = new PeriodKey(to, query.Series.Length > 0 ? query.Series : AfterAllSeries);
        var (first, direction) = query.IsDescending ? (highest, -1) : (lowest, 1);
        if (direction * _cursor.PeriodKey.CompareTo(first) > 0)
        {
            first = _cursor.PeriodKey;
        }

        return register
            .Periods.EnumerateFrom(first, query.IsDescending)
            .TakeWhile(period => period.Key.CompareTo(lowest) >= 0 && period.Key.CompareTo(highest) <= 0);
    }

    /// <summary>Examines the remaining numbers of a counter. Returns false if the page fills up first.</summary>
    private bool TryReadPeriod(PeriodRow period)
    {
        // The lower bound is exclusive, so that no calculation exceeds the largest ID.
        var above = Math.Max(period.StartId, query.FromId) - 1;
        var last = Math.Min(period.LastIssuedId, query.ToId);
        if (period.Key == _cursor.PeriodKey && query.IsDescending)
        {
            last = Math.Min(last, _cursor.LastNumberId - 1);
        }
        else if (period.Key == _cursor.PeriodKey)
        {
            above = Math.Max(above, _cursor.LastNumberId);
        }

        if (above >= last || !query.MayMatch(period))
        {
            return true;
        }

        _seekCount += period.VoidedCount > 0 ? 2 : 1;
        if (IsFull)
        {
            return false;
        }

        var remaining = new IdRange(above + 1, last, query.IsDescending);
        return query.IsVoid == true || query.OnlyExceptions
            ? TryReadExceptions(period, remaining)
            : TryReadAll(period, remaining);
    }

    /// <summary>Jumps from one void or range to the next, without reading the issued numbers between them.</summary>
    private bool TryReadExceptions(PeriodRow period, IdRange remaining)
    {
        while (!remaining.IsEmpty)
        {
            _seekCount += SeeksPerException;
            if (IsFull)
            {
                return false;
            }

            var nextVoid = ReadVoids(period, remaining).Cast<VoidEntry?>().FirstOrDefault();
            var nextInRange =
                query.IsVoid == true ? null : register.FindIdInRange(period, remaining.Next, query.IsDescending);
            long?[] candidates = [nextVoid?.Id, nextInRange];
            var nearest = query.IsDescending ? candidates.Max() : candidates.Min();
            if (nearest is not { } id || remaining.From(id).IsEmpty)
            {
                break;
            }

            remaining = ExamineRow(period, remaining.From(id), register.GetEntry(period, id), nextVoid);
        }

        return true;
    }

    private bool TryReadAll(PeriodRow period, IdRange remaining)
    {
        using var entries = register.ReadEntries(period, remaining.Next, query.IsDescending).GetEnumerator();
        using var voids = ReadVoids(period, remaining).GetEnumerator();
        entries.MoveNext();
        var hasVoid = voids.MoveNext();
        while (!remaining.IsEmpty)
        {
            var id = remaining.Next;
            if (!entries.Current.Contains(id))
            {
                entries.MoveNext();
            }

            if (!query.IsDescending && !IsVisible(entries.Current.Origin))
            {
                break;
            }

            if (IsFull)
            {
                return false;
            }

            remaining = ExamineRow(period, remaining, entries.Current, hasVoid ? voids.Current : null);
            if (hasVoid && voids.Current.Id == id)
            {
                hasVoid = voids.MoveNext();
            }
        }

        return true;
    }

    /// <summary>Adds the row that starts at the next ID, if it matches. Returns the IDs that remain after it.</summary>
    /// <remarks>A void is always a row of its own, so it splits the row of a range.</remarks>
    private IdRange ExamineRow(in PeriodRow period, IdRange remaining, in RegisterEntry entry, VoidEntry? nextVoid)
    {
        var (startId, endId) = (remaining.Next, remaining.Next);
        var voidEntry = nextVoid?.Id == startId ? nextVoid : null;
        if (voidEntry is null && query.ShowsAsOneRow(entry))
        {
            endId = query.IsDescending
                ? Math.Max(entry.FirstId, (nextVoid?.Id + 1) ?? remaining.First)
                : Math.Min(entry.LastId, (nextVoid?.Id - 1) ?? remaining.Last);
        }

        _examinedCount++;
        MoveCursor(period, endId);
        var visibleVoid = voidEntry is { } found && IsVisible(found.Origin) ? voidEntry : null;
        if (IsVisible(entry.Origin) && query.Matches(entry, isVoid: visibleVoid is not null))
        {
            var first = new RegisterNumber(period, Math.Min(startId, endId), entry);
            _numbers.Add(register.DescribeNumber(first, visibleVoid, count: Math.Abs(endId - startId) + 1));
        }

        return remaining.After(endId);
    }

    private IEnumerable<VoidEntry> ReadVoids(PeriodRow period, IdRange ids) =>
        register.ReadVoids(period, ids.First, ids.Last, ids.IsDescending);

    private bool IsVisible(EntryOrigin origin) => origin.LogPosition <= _cursor.AsOfLogPosition;

    private void MoveCursor(in PeriodRow period, long lastId) =>
        _cursor = _cursor with
        {
            PeriodStartDate = period.PeriodStartDate,
            Series = period.Series,
            LastNumberId = lastId,
        };

    /// <summary>The IDs of a counter that are still to be examined. Both bounds are inclusive.</summary>
    private readonly record struct IdRange(long First, long Last, bool IsDescending)
    {
        public bool IsEmpty => First > Last;

        public long Next => IsDescending ? Last : First;

        public IdRange From(long id) => IsDescending ? this with { Last = id } : this with { First = id };

        public IdRange After(long id) => From(IsDescending ? id - 1 : id + 1);
    }
}
