using System.Globalization;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>The dates that share a counter, from the first to the last inclusive.</summary>
internal sealed record Period(DateOnly First, DateOnly Last)
{
    /// <param name="register">The sequence's register. Null gives one period for all dates.</param>
    public static Period Containing(DateOnly date, RegisterInfo? register) =>
        register?.Period switch
        {
            null or NumberPeriod.Never => new Period(DateOnly.MinValue, DateOnly.MaxValue),
            NumberPeriod.Year => FromMonths(GetYearStart(date, register), 12),
            NumberPeriod.Quarter => GetQuarter(date, GetYearStart(date, register)),
            NumberPeriod.Month => FromMonths(new DateOnly(date.Year, date.Month, 1), 1),
            NumberPeriod.Week => GetWeek(date),

            // For a kind that a newer server adds, one day is part of the real period.
            _ => new Period(date, date),
        };

    private static Period GetQuarter(DateOnly date, DateOnly yearStart) =>
        Enumerable
            .Range(0, 4)
            .Select(index => FromMonths(yearStart.AddMonths(3 * index), 3))
            .First(quarter => date <= quarter.Last);

    private static Period GetWeek(DateOnly date)
    {
        var monday = ISOWeek.ToDateOnly(ISOWeek.GetYear(date), ISOWeek.GetWeekOfYear(date), DayOfWeek.Monday);
        return new Period(monday, monday.AddDays(6));
    }

    private static Period FromMonths(DateOnly first, int count) => new(first, first.AddMonths(count).AddDays(-1));

    private static DateOnly GetYearStart(DateOnly date, RegisterInfo register)
    {
        var start = new DateOnly(date.Year, register.YearStart.Month, register.YearStart.Day);
        return start <= date ? start : start.AddYears(-1);
    }
}
