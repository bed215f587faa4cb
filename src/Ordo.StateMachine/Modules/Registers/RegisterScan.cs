using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>Reads one page of a register. The read runs on the event loop, so it has limits on all its work.</summary>
/// <param name="limit">The most numbers to examine.</param>
internal sealed class RegisterScan(Register register, RegisterQuery query, RegisterCursor start, int limit)
{
    private const int MaxVisitedCounters = 4096;
    private const int MaxSeeks = 64;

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

        return query.IsVoid == true ? TryReadVoids(period, above + 1, last) : TryReadNumbers(period, above + 1, last);
    }

    private bool TryReadVoids(PeriodRow period, long firstId, long lastId)
    {
        foreach (var entry in register.ReadVoids(period, firstId, lastId, query.IsDescending))
        {
            _seekCount++;
            if (IsFull)
            {
                return false;
            }

            Examine(new RegisterNumber(period, entry.Id, register.GetEntry(period, entry.Id)), entry);
        }

        return true;
    }

    private bool TryReadNumbers(PeriodRow period, long firstId, long lastId)
    {
        using var voids = register.ReadVoids(period, firstId, lastId, query.IsDescending).GetEnumerator();
        var hasVoid = voids.MoveNext();
        foreach (var number in register.ReadNumbers(period, firstId, lastId, query.IsDescending))
        {
            if (!query.IsDescending && !IsVisible(number.Entry.Origin))
            {
                break;
            }

            if (IsFull)
            {
                return false;
            }

            var isVoid = hasVoid && voids.Current.Id == number.Id;
            Examine(number, isVoid ? voids.Current : null);
            if (isVoid)
            {
                hasVoid = voids.MoveNext();
            }
        }

        return true;
    }

    private void Examine(in RegisterNumber number, VoidEntry? voidEntry)
    {
        var (period, id, entry) = number;
        _examinedCount++;
        MoveCursor(period, id);
        var visibleVoid = voidEntry is { } found && IsVisible(found.Origin) ? voidEntry : null;
        if (IsVisible(entry.Origin) && query.Matches(entry, isVoid: visibleVoid is not null))
        {
            _numbers.Add(register.DescribeNumber(number, visibleVoid));
        }
    }

    private bool IsVisible(EntryOrigin origin) => origin.LogPosition <= _cursor.AsOfLogPosition;

    private void MoveCursor(in PeriodRow period, long lastId) =>
        _cursor = _cursor with
        {
            PeriodStartDate = period.PeriodStartDate,
            Series = period.Series,
            LastNumberId = lastId,
        };
}
