namespace Ordo.Client;

/// <summary>A day that occurs in every year. The default is January 1.</summary>
public readonly record struct MonthDay
{
    /// <summary>The day in the year 1, which is not a leap year.</summary>
    private readonly DateOnly _date;

    /// <summary>Creates a value from a month and a day.</summary>
    /// <param name="month">The month, from 1 to 12.</param>
    /// <param name="day">The day of the month.</param>
    /// <exception cref="ArgumentOutOfRangeException">The day does not occur in every year.</exception>
    public MonthDay(int month, int day) => _date = new DateOnly(1, month, day);

    /// <summary>Gets the month, from 1 to 12.</summary>
    public int Month => _date.Month;

    /// <summary>Gets the day of the month.</summary>
    public int Day => _date.Day;

    /// <summary>Parses the form <c>MM-dd</c>.</summary>
    /// <param name="text">A text such as <c>07-01</c>.</param>
    /// <returns>The value.</returns>
    /// <exception cref="FormatException">The text is not a day that occurs in every year.</exception>
    public static MonthDay Parse(string text) =>
        DateOnly.TryParseExact($"0001-{text}", "O", out var date)
            ? new MonthDay(date.Month, date.Day)
            : throw new FormatException($"Invalid month and day '{text}'. Use MM-dd, such as 07-01.");

    /// <summary>Formats the value as <c>MM-dd</c>.</summary>
    /// <returns>A text such as <c>07-01</c>.</returns>
    public override string ToString() => $"{Month:00}-{Day:00}";
}
