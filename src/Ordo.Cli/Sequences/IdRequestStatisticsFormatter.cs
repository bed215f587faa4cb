namespace Ordo.Cli.Sequences;

/// <summary>
/// Formats the status line and the summary of <c>ordo next --interval</c>, which requests IDs continuously.
/// </summary>
internal static class IdRequestStatisticsFormatter
{
    /// <summary>Formats the status line, truncated to the width of the terminal.</summary>
    public static string FormatStatus(
        IdRequestStatistics statistics,
        string? member,
        int reconnects,
        TimeSpan? waiting,
        int width
    )
    {
        var parts = new List<string>
        {
            $"{FormatRate(statistics.RecentIdsPerSecond)}/s",
            $"last {(statistics.LastId is { } last ? $"{last}" : "-")}",
            waiting is { } time ? $"waiting {time.TotalSeconds:F1} s" : FormatMilliseconds(statistics.LastLatency),
            member ?? "no member yet",
        };
        AppendProblemCounts(parts, statistics, reconnects);
        var line = string.Join(" · ", parts);
        return line.Length <= width ? line : line[..Math.Max(0, width)];
    }

    public static string FormatSummary(IdRequestStatistics statistics, int reconnects)
    {
        var seconds = statistics.Elapsed.TotalSeconds;
        var parts = new List<string>
        {
            $"{statistics.IdCount} IDs in {seconds:F1} s "
                + $"({FormatRate(statistics.IdCount / Math.Max(seconds, 0.001))}/s)",
            $"{FormatMilliseconds(statistics.MeanLatency)} each, {FormatMilliseconds(statistics.MaxLatency)} at most",
        };
        AppendProblemCounts(parts, statistics, reconnects);
        if (statistics.UnknownOutcomeCount > 0)
        {
            parts.Add("requests with an unknown outcome may have used up IDs that were not printed");
        }

        return string.Join("; ", parts);
    }

    private static void AppendProblemCounts(List<string> parts, IdRequestStatistics statistics, int reconnects)
    {
        Add(
            statistics.SlowResponseCount,
            $"{statistics.SlowResponseCount} stall{(statistics.SlowResponseCount == 1 ? "" : "s")} up to "
                + $"{FormatMilliseconds(statistics.MaxLatency)}"
        );
        Add(reconnects, $"{reconnects} reconnect{(reconnects == 1 ? "" : "s")}");
        Add(statistics.FailureCount, $"{statistics.FailureCount} failed");
        Add(statistics.UnknownOutcomeCount, $"{statistics.UnknownOutcomeCount} unknown");

        void Add(int count, string text)
        {
            if (count > 0)
            {
                parts.Add(text);
            }
        }
    }

    private static string FormatMilliseconds(TimeSpan time) =>
        time.TotalMilliseconds < 10 ? $"{time.TotalMilliseconds:F2} ms" : $"{time.TotalMilliseconds:F0} ms";

    private static string FormatRate(double value) => value < 100 ? $"{value:F1}" : $"{value:F0}";
}
