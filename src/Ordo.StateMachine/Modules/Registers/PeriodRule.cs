using System;
using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>How often the numbering of a register restarts.</summary>
public enum PeriodKind
{
    /// <summary>Never.</summary>
    None = 0,

    /// <summary>Each year. The year may begin on a day other than January 1.</summary>
    Year = 1,

    /// <summary>Each month.</summary>
    Month = 2,

    /// <summary>Each day.</summary>
    Day = 3,

    /// <summary>Every three months, counted from the start of the year.</summary>
    Quarter = 4,

    /// <summary>Each ISO 8601 week. A week begins on Monday, and belongs to the year of its Thursday.</summary>
    Week = 5,
}

/// <summary>
/// Divides dates into periods. The state identifies a period by its first day, and clients identify it by its name.
/// </summary>
/// <param name="YearStartMonthDay">The first day of the year, as month × 100 + day. January 1 is 101.</param>
public readonly record struct PeriodRule(PeriodKind Kind, int YearStartMonthDay = 101)
{
    /// <summary>
    /// The earliest valid document date. All periods start in the years 2000 to 2099, so a two-digit year is
    /// unambiguous.
    /// </summary>
    public static readonly DateOnly MinDocumentDate = new(2001, 1, 1);

    public static readonly DateOnly MaxDocumentDate = new(2099, 12, 31);

    /// <summary>The name of the only period of a register whose numbering never restarts.</summary>
    public const string NeverResettingPeriodName = "all";

    /// <summary>The standard format for yyyy-MM-dd. .NET parses it much faster than the custom format.</summary>
    private const string IsoDateFormat = "O";

    private const int JanuaryFirstMonthDay = 101;

    /// <summary>The kind in lowercase, such as "year", or null if the numbering never restarts.</summary>
    public string? KindText => Kind == PeriodKind.None ? null : Kind.ToString().ToLowerInvariant();

    /// <summary>The first day of the year as month and day, such as 07-01.</summary>
    public string YearStartText => $"{YearStartMonthDay / 100:00}-{YearStartMonthDay % 100:00}";

    /// <summary>The name of some period, for messages.</summary>
    public string ExampleName => GetPeriodName(GetPeriodStartDate(new DateOnly(2026, 12, 31)));

    /// <summary>Whether the year begins on a day other than January 1.</summary>
    public bool HasFiscalYear => YearStartMonthDay != JanuaryFirstMonthDay;

    /// <summary>Parses a rule. Invalid input yields a rule that <see cref="Validate"/> rejects.</summary>
    /// <param name="kind">A kind in lowercase, such as "year", or null if the numbering never restarts.</param>
    /// <param name="yearStart">The first day of the year, such as 07-01, or null for January 1.</param>
    public static PeriodRule Parse(string? kind, string? yearStart)
    {
        var periodKind = kind switch
        {
            null => PeriodKind.None,
            "year" => PeriodKind.Year,
            "month" => PeriodKind.Month,
            "day" => PeriodKind.Day,
            "quarter" => PeriodKind.Quarter,
            "week" => PeriodKind.Week,
            _ => (PeriodKind)(-1),
        };
        var monthDay =
            yearStart is [_, _, '-', _, _]
            && int.TryParse(yearStart.Remove(2, 1), NumberStyles.None, CultureInfo.InvariantCulture, out var day)
                ? day
                : 0;
        return new PeriodRule(periodKind, yearStart is null ? JanuaryFirstMonthDay : monthDay);
    }

    /// <summary>Returns an error message if the rule is invalid, and otherwise null.</summary>
    public string? Validate()
    {
        var (month, day) = (YearStartMonthDay / 100, YearStartMonthDay % 100);
        if (!Enum.IsDefined(Kind))
        {
            return "A period must be year, quarter, month, week or day.";
        }

        if (YearStartMonthDay == 229)
        {
            return "A year cannot begin on the 29th of February, which most years do not have. Use 03-01 or 02-28.";
        }

        if (!TryParseDate($"2001-{month:D2}-{day:D2}", out _))
        {
            return "The start of the year must be written as MM-DD, such as 07-01 for July 1.";
        }

        return Kind switch
        {
            PeriodKind.Quarter or PeriodKind.Month when day != 1 =>
                $"A year that begins on {YearStartText} does not consist of whole months. For numbers that restart "
                    + $"each {KindText}, begin the year on the first day of a month.",
            PeriodKind.None or PeriodKind.Week or PeriodKind.Day when HasFiscalYear =>
                "The start of the year can be set only for numbers that restart each year, quarter or month.",
            _ => null,
        };
    }

    public static string? ValidateDate(DateOnly date) =>
        date >= MinDocumentDate && date <= MaxDocumentDate
            ? null
            : $"A date must be in the range {MinDocumentDate:O} to {MaxDocumentDate:O}.";

    /// <summary>Parses a date such as 2026-12-31. Returns false for other formats and nonexistent days.</summary>
    public static bool TryParseDate(string? text, out DateOnly date) =>
        DateOnly.TryParseExact(text, IsoDateFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out date);

    /// <summary>Returns the first day of the period that contains a date.</summary>
    public DateOnly GetPeriodStartDate(DateOnly date) =>
        Kind switch
        {
            PeriodKind.Day => date,
            PeriodKind.Month => new DateOnly(date.Year, date.Month, 1),
            PeriodKind.Week => date.AddDays(-(((int)date.DayOfWeek + 6) % 7)),
            // A fiscal year would begin before the calendar does. Only a damaged snapshot contains such a date.
            PeriodKind.Quarter or PeriodKind.Year when date.Year == DateOnly.MinValue.Year => default,
            PeriodKind.Quarter => GetYearStartDate(GetYear(date)).AddMonths(3 * (GetQuarter(date) - 1)),
            PeriodKind.Year => GetYearStartDate(GetYear(date)),
            _ => default,
        };

    /// <summary>Returns the first day of the following period.</summary>
    public DateOnly GetNextPeriodStartDate(DateOnly periodStart) =>
        Kind switch
        {
            PeriodKind.Day => periodStart.AddDays(1),
            PeriodKind.Month => periodStart.AddMonths(1),
            PeriodKind.Week => periodStart.AddDays(7),
            PeriodKind.Quarter => periodStart.AddMonths(3),
            _ => periodStart.AddYears(1),
        };

    /// <summary>
    /// Returns the name of a period, such as 2026, 2026-Q4, 2026-12, 2026-W53 or 2026-12-31. A fiscal year and its
    /// quarters are named after the calendar year in which the fiscal year begins.
    /// </summary>
    public string GetPeriodName(DateOnly periodStart) =>
        Kind switch
        {
            PeriodKind.Day => periodStart.ToString(IsoDateFormat, CultureInfo.InvariantCulture),
            PeriodKind.Month => periodStart.ToString("yyyy-MM", CultureInfo.InvariantCulture),
            PeriodKind.Year => periodStart.ToString("yyyy", CultureInfo.InvariantCulture),
            PeriodKind.Week => $"{GetYear(periodStart)}-W{ISOWeek.GetWeekOfYear(periodStart):D2}",
            PeriodKind.Quarter => $"{GetYear(periodStart)}-Q{GetQuarter(periodStart)}",
            _ => NeverResettingPeriodName,
        };

    /// <summary>Parses the name of a period. Returns false if the name is not valid for this rule.</summary>
    public bool TryParsePeriodName(string name, out DateOnly periodStart)
    {
        periodStart = default;
        if (Kind == PeriodKind.None)
        {
            return name == NeverResettingPeriodName;
        }

        if (Kind is PeriodKind.Quarter or PeriodKind.Week)
        {
            return TryParseQuarterOrWeekName(name, out periodStart);
        }

        var day = Kind switch
        {
            PeriodKind.Year => name + "-12-31",
            PeriodKind.Month => name + "-01",
            _ => name,
        };
        // Allow the year before MinDocumentDate. For example, January 2001 can belong to a fiscal year that began in
        // July 2000.
        if (!TryParseDate(day, out var date) || date.Year < MinDocumentDate.Year - 1 || date > MaxDocumentDate)
        {
            return false;
        }

        periodStart = GetPeriodStartDate(date);
        return true;
    }

    /// <summary>
    /// Returns the year that a date belongs to. This is the calendar year in which the date's fiscal year begins. With
    /// weekly periods, it is the year of the date's ISO week.
    /// </summary>
    internal int GetYear(DateOnly date)
    {
        if (Kind == PeriodKind.Week)
        {
            return ISOWeek.GetYear(date);
        }

        return (date.Month * 100) + date.Day >= YearStartMonthDay ? date.Year : date.Year - 1;
    }

    /// <summary>Returns the quarter of a date, from 1 to 4, counted from the start of the year.</summary>
    internal int GetQuarter(DateOnly date)
    {
        var months = date.Month - (YearStartMonthDay / 100);
        var wholeMonths = date.Day < YearStartMonthDay % 100 ? months - 1 : months;
        return ((wholeMonths + 12) % 12 / 3) + 1;
    }

    /// <summary>Returns the first day for which <see cref="GetYear"/> returns a year.</summary>
    internal DateOnly GetYearStartDate(int year) =>
        Kind == PeriodKind.Week
            ? ISOWeek.ToDateOnly(year, week: 1, DayOfWeek.Monday)
            : new(year, YearStartMonthDay / 100, YearStartMonthDay % 100);

    /// <summary>Returns whether a period can begin in a year.</summary>
    internal static bool IsValidYear(int year) => year >= MinDocumentDate.Year - 1 && year <= MaxDocumentDate.Year;

    /// <summary>Returns whether a period can begin on a date. The date may come from a damaged snapshot.</summary>
    internal bool IsPeriodStartDate(DateOnly date) =>
        (Kind == PeriodKind.None || (date.Year >= MinDocumentDate.Year - 1 && date.Year <= MaxDocumentDate.Year + 1))
        && GetPeriodStartDate(date) == date;

    /// <summary>Returns whether a number of a period can have a date, which may come from a damaged snapshot.</summary>
    internal bool IsInPeriod(DateOnly documentDate, DateOnly periodStart) =>
        documentDate <= MaxDocumentDate && GetPeriodStartDate(documentDate) == periodStart;

    /// <summary>Reads a rule, which may be invalid.</summary>
    internal static PeriodRule Read(scoped ref ByteReader reader) =>
        new((PeriodKind)reader.ReadByte(), reader.ReadBoundedVarInt32(int.MaxValue));

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)Kind);
        writer.WriteVarUInt64((ulong)YearStartMonthDay);
    }

    private bool TryParseQuarterOrWeekName(string name, out DateOnly periodStart)
    {
        periodStart = default;
        if (
            !int.TryParse(name.Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var year)
            || !IsValidYear(year)
        )
        {
            return false;
        }

        for (var start = GetYearStartDate(year); GetYear(start) == year; start = GetNextPeriodStartDate(start))
        {
            if (GetPeriodName(start) == name)
            {
                periodStart = start;
                return true;
            }
        }

        return false;
    }
}
