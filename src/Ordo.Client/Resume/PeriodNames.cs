using System.Globalization;

namespace Ordo.Client;

/// <summary>Lists the names of periods, which begin with their year and sort by date.</summary>
internal static class PeriodNames
{
    private const string OnlyPeriod = "all";

    /// <summary>The fiscal year of the earliest document date can begin in the year before it.</summary>
    private static readonly int MinYear = ProtocolLimits.MinDocumentDate.Year - 1;

    /// <summary>
    /// Returns the periods from the year before that of <paramref name="first"/> through <paramref name="last"/>. The
    /// list is empty if the last one is not a period of that kind.
    /// </summary>
    public static List<string> ListFromPreviousYear(NumberPeriod kind, string first, string last)
    {
        var firstYear = int.TryParse(first.Split('-')[0], CultureInfo.InvariantCulture, out var year) ? year : MinYear;
        var names = Enumerable
            .Range(MinYear, ProtocolLimits.MaxDocumentDate.Year - MinYear + 1)
            .SkipWhile(other => other < firstYear - 1)
            .SelectMany(other => ListYear(kind, other))
            .Distinct()
            .TakeWhile(name => string.CompareOrdinal(name, last) <= 0)
            .ToList();
        return names.Contains(last) ? names : [];
    }

    /// <summary>Returns the period before the given one, or null if there is none.</summary>
    public static string? FindPrevious(NumberPeriod kind, string period) =>
        ListFromPreviousYear(kind, period, period) is [.., var previous, _] ? previous : null;

    private static IEnumerable<string> ListYear(NumberPeriod kind, int year) =>
        kind switch
        {
            NumberPeriod.Year => [$"{year}"],
            NumberPeriod.Quarter => Enumerable.Range(1, 4).Select(quarter => $"{year}-Q{quarter}"),
            NumberPeriod.Month => Enumerable.Range(1, 12).Select(month => $"{year}-{month:D2}"),
            NumberPeriod.Week => Enumerable.Range(1, ISOWeek.GetWeeksInYear(year)).Select(week => $"{year}-W{week:D2}"),
            NumberPeriod.Day => Enumerable
                .Range(0, new DateOnly(year, 12, 31).DayOfYear)
                .Select(days => $"{new DateOnly(year, 1, 1).AddDays(days):O}"),
            _ => [OnlyPeriod],
        };
}
