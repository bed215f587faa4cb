using System;
using System.Globalization;

namespace Ordo.StateMachine;

/// <summary>When the numbers of a register start again.</summary>
public enum PeriodKind
{
    /// <summary>Never.</summary>
    None = 0,

    /// <summary>Each year, which may begin on another day than the first of January.</summary>
    Year = 1,

    /// <summary>Each month.</summary>
    Month = 2,

    /// <summary>Each day.</summary>
    Day = 3,
}

/// <summary>Which dates are numbered together. A period is known by its first day, and to people by its name.</summary>
/// <param name="YearStartMonthDay">Month × 100 + day; 101 unless years begin on another day.</param>
public readonly record struct PeriodRule(PeriodKind Kind, int YearStartMonthDay = 101)
{
    /// <summary>Dates are from here on, so that two digits name a year.</summary>
    public static readonly DateOnly MinDocumentDate = new(2001, 1, 1);

    public static readonly DateOnly MaxDocumentDate = new(2099, 12, 31);

    /// <summary>The name of the only period of a register whose numbers never start again.</summary>
    public const string NeverResettingPeriodName = "all";

    private const string IsoDateFormat = "yyyy-MM-dd";

    private const int JanuaryFirstMonthDay = 101;

    /// <summary>When numbers start again, in a word: year, month or day; null for never.</summary>
    public string? KindText => Kind == PeriodKind.None ? null : Kind.ToString().ToLowerInvariant();

    /// <summary>The begin of a year, such as 07-01.</summary>
    public string YearStartText => $"{YearStartMonthDay / 100:00}-{YearStartMonthDay % 100:00}";

    /// <summary>Reads what people and programs say. What is no period, or no begin of a year, becomes a rule that its
    /// own check refuses.</summary>
    /// <param name="kind">Null for never.</param>
    /// <param name="yearStart">Null for the first of January.</param>
    public static PeriodRule Parse(string? kind, string? yearStart)
    {
        var periodKind = kind switch
        {
            null => PeriodKind.None,
            "year" => PeriodKind.Year,
            "month" => PeriodKind.Month,
            "day" => PeriodKind.Day,
            _ => (PeriodKind)(-1),
        };
        var monthDay =
            yearStart is [_, _, '-', _, _]
            && int.TryParse(yearStart.Remove(2, 1), NumberStyles.None, CultureInfo.InvariantCulture, out var day)
                ? day
                : 0;
        return new PeriodRule(periodKind, yearStart is null ? JanuaryFirstMonthDay : monthDay);
    }

    /// <summary>What is wrong, in one line; null when nothing is.</summary>
    public string? Validate()
    {
        var (month, day) = (YearStartMonthDay / 100, YearStartMonthDay % 100);
        return Kind is < PeriodKind.None or > PeriodKind.Day ? "A period must be year, month or day."
            : YearStartMonthDay == 229
                ? "A year cannot begin on the 29th of February, which most years do not have. Take 03-01 or 02-28."
            : !TryParseDate($"2001-{month:D2}-{day:D2}", out _)
                ? "The begin of a year must be a month and a day, such as 07-01."
            : YearStartMonthDay != JanuaryFirstMonthDay && Kind != PeriodKind.Year
                ? "Only numbers that start again each year can have a begin of the year."
            : null;
    }

    public static string? ValidateDate(DateOnly date) =>
        date >= MinDocumentDate && date <= MaxDocumentDate
            ? null
            : $"A date must be {MinDocumentDate.ToString(IsoDateFormat, CultureInfo.InvariantCulture)} to {MaxDocumentDate.ToString(IsoDateFormat, CultureInfo.InvariantCulture)}.";

    /// <summary>Reads a date such as 2026-12-31; false for any other text, and for days that do not exist.</summary>
    public static bool TryParseDate(string? text, out DateOnly date) =>
        DateOnly.TryParseExact(text, IsoDateFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out date);

    /// <summary>The first day of the period that a date is in.</summary>
    public DateOnly GetPeriodStartDate(DateOnly date) =>
        Kind switch
        {
            PeriodKind.Day => date,
            PeriodKind.Month => new DateOnly(date.Year, date.Month, 1),
            PeriodKind.Year => GetYearStartDate(
                ((date.Month * 100) + date.Day) >= YearStartMonthDay ? date.Year : date.Year - 1
            ),
            _ => default,
        };

    /// <summary>The first day of the period behind one; there is one.</summary>
    public DateOnly GetNextPeriodStartDate(DateOnly periodStart) =>
        Kind switch
        {
            PeriodKind.Day => periodStart.AddDays(1),
            PeriodKind.Month => periodStart.AddMonths(1),
            _ => periodStart.AddYears(1),
        };

    /// <summary>What people call a period: 2026 (the year it begins in), 2026-12 or 2026-12-31.</summary>
    public string GetPeriodName(DateOnly periodStart) =>
        Kind switch
        {
            PeriodKind.Day => periodStart.ToString(IsoDateFormat, CultureInfo.InvariantCulture),
            PeriodKind.Month => periodStart.ToString("yyyy-MM", CultureInfo.InvariantCulture),
            PeriodKind.Year => periodStart.ToString("yyyy", CultureInfo.InvariantCulture),
            _ => NeverResettingPeriodName,
        };

    /// <summary>Finds a period by its name; false when the register cannot have it.</summary>
    public bool TryParsePeriodName(string name, out DateOnly periodStart)
    {
        periodStart = default;
        if (Kind == PeriodKind.None)
        {
            return name == NeverResettingPeriodName;
        }

        var day = Kind switch
        {
            PeriodKind.Year => name + "-12-31",
            PeriodKind.Month => name + "-01",
            _ => name,
        };
        if (!TryParseDate(day, out var date) || date.Year < MinDocumentDate.Year - 1 || date > MaxDocumentDate)
        {
            return false; // The first date may be in a period that began the year before.
        }

        periodStart = GetPeriodStartDate(date);
        return true;
    }

    internal DateOnly GetYearStartDate(int year) => new(year, YearStartMonthDay / 100, YearStartMonthDay % 100);
}
