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
/// <param name="YearBegins">Month × 100 + day; 101 unless years begin on another day.</param>
public readonly record struct PeriodRule(PeriodKind Kind, int YearBegins = 101)
{
    /// <summary>Dates are from here on, so that two digits name a year.</summary>
    public static readonly DateOnly FirstDate = new(2001, 1, 1);

    public static readonly DateOnly LastDate = new(2099, 12, 31);

    /// <summary>The name of the only period of a register whose numbers never start again.</summary>
    public const string Always = "all";

    private const string DayFormat = "yyyy-MM-dd";

    private const int January = 101;

    /// <summary>When numbers start again, in a word: year, month or day; null for never.</summary>
    public string? KindText => Kind == PeriodKind.None ? null : Kind.ToString().ToLowerInvariant();

    /// <summary>The begin of a year, such as 07-01.</summary>
    public string YearBeginsText => $"{YearBegins / 100:00}-{YearBegins % 100:00}";

    /// <summary>Reads what people and programs say. What is no period, or no begin of a year, becomes a rule that its
    /// own check refuses.</summary>
    /// <param name="kind">Null for never.</param>
    /// <param name="yearBegins">Null for the first of January.</param>
    public static PeriodRule Of(string? kind, string? yearBegins)
    {
        var read = kind switch
        {
            null => PeriodKind.None,
            "year" => PeriodKind.Year,
            "month" => PeriodKind.Month,
            "day" => PeriodKind.Day,
            _ => (PeriodKind)(-1),
        };
        var begins =
            yearBegins is [_, _, '-', _, _]
            && int.TryParse(yearBegins.Remove(2, 1), NumberStyles.None, CultureInfo.InvariantCulture, out var day)
                ? day
                : 0;
        return new PeriodRule(read, yearBegins is null ? January : begins);
    }

    /// <summary>What is wrong, in one line; null when nothing is.</summary>
    public string? Check()
    {
        var (month, day) = (YearBegins / 100, YearBegins % 100);
        return Kind is < PeriodKind.None or > PeriodKind.Day ? "A period must be year, month or day."
            : YearBegins == 229
                ? "A year cannot begin on the 29th of February, which most years do not have. Take 03-01 or 02-28."
            : !TryReadDate($"2001-{month:D2}-{day:D2}", out _)
                ? "The begin of a year must be a month and a day, such as 07-01."
            : YearBegins != January && Kind != PeriodKind.Year
                ? "Only numbers that start again each year can have a begin of the year."
            : null;
    }

    public static string? Check(DateOnly date) =>
        date >= FirstDate && date <= LastDate
            ? null
            : $"A date must be {FirstDate.ToString(DayFormat, CultureInfo.InvariantCulture)} to {LastDate.ToString(DayFormat, CultureInfo.InvariantCulture)}.";

    /// <summary>Reads a date such as 2026-12-31; false for any other text, and for days that do not exist.</summary>
    public static bool TryReadDate(string? text, out DateOnly date) =>
        DateOnly.TryParseExact(text, DayFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out date);

    /// <summary>The first day of the period that a date is in.</summary>
    public DateOnly BeginOf(DateOnly date) =>
        Kind switch
        {
            PeriodKind.Day => date,
            PeriodKind.Month => new DateOnly(date.Year, date.Month, 1),
            PeriodKind.Year => YearFrom(((date.Month * 100) + date.Day) >= YearBegins ? date.Year : date.Year - 1),
            _ => default,
        };

    /// <summary>The first day of the period behind one; there is one.</summary>
    public DateOnly After(DateOnly begin) =>
        Kind switch
        {
            PeriodKind.Day => begin.AddDays(1),
            PeriodKind.Month => begin.AddMonths(1),
            _ => begin.AddYears(1),
        };

    /// <summary>What people call a period: 2026 (the year it begins in), 2026-12 or 2026-12-31.</summary>
    public string NameOf(DateOnly begin) =>
        Kind switch
        {
            PeriodKind.Day => begin.ToString(DayFormat, CultureInfo.InvariantCulture),
            PeriodKind.Month => begin.ToString("yyyy-MM", CultureInfo.InvariantCulture),
            PeriodKind.Year => begin.ToString("yyyy", CultureInfo.InvariantCulture),
            _ => Always,
        };

    /// <summary>Finds a period by its name; false when the register cannot have it.</summary>
    public bool TryRead(string name, out DateOnly begin)
    {
        begin = default;
        if (Kind == PeriodKind.None)
        {
            return name == Always;
        }

        var day = Kind switch
        {
            PeriodKind.Year => name + "-12-31",
            PeriodKind.Month => name + "-01",
            _ => name,
        };
        if (!TryReadDate(day, out var date) || date.Year < FirstDate.Year - 1 || date > LastDate)
        {
            return false; // The first date may be in a period that began the year before.
        }

        begin = BeginOf(date);
        return true;
    }

    internal DateOnly YearFrom(int year) => new(year, YearBegins / 100, YearBegins % 100);
}
