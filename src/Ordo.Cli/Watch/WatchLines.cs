namespace Ordo.Cli.Watch;

/// <summary>What a watch says about itself, in one line each.</summary>
internal static class WatchLines
{
    /// <summary>The line below the newest id, cut to the width of the terminal.</summary>
    public static string Status(WatchCounts counts, string? member, int reconnects, TimeSpan? waiting, int width)
    {
        var parts = new List<string>
        {
            $"{Rate(counts.Rate)}/s",
            $"last {(counts.Last is { } last ? $"{last}" : "-")}",
            waiting is { } time ? $"waiting {time.TotalSeconds:F1} s" : Milliseconds(counts.Took),
            member ?? "no member yet",
        };
        AddTroubles(parts, counts, reconnects);
        var line = string.Join(" · ", parts);
        return line.Length <= width ? line : line[..Math.Max(0, width)];
    }

    public static string Summary(WatchCounts counts, int reconnects)
    {
        var seconds = counts.Elapsed.TotalSeconds;
        var parts = new List<string>
        {
            $"{counts.Ids} ids in {seconds:F1} s ({Rate(counts.Ids / Math.Max(seconds, 0.001))}/s)",
            $"{Milliseconds(counts.Mean)} each, {Milliseconds(counts.Longest)} at most",
        };
        AddTroubles(parts, counts, reconnects);
        if (counts.Unknown > 0)
        {
            parts.Add("ids may have been taken that were not printed");
        }

        return string.Join("; ", parts);
    }

    private static void AddTroubles(List<string> parts, WatchCounts counts, int reconnects)
    {
        Add(counts.Gaps, $"{counts.Gaps} gap{(counts.Gaps == 1 ? "" : "s")} to {Milliseconds(counts.Longest)}");
        Add(reconnects, $"{reconnects} reconnect{(reconnects == 1 ? "" : "s")}");
        Add(counts.Failures, $"{counts.Failures} failed");
        Add(counts.Unknown, $"{counts.Unknown} unknown");

        void Add(int count, string trouble)
        {
            if (count > 0)
            {
                parts.Add(trouble);
            }
        }
    }

    private static string Milliseconds(TimeSpan time) =>
        time.TotalMilliseconds < 10 ? $"{time.TotalMilliseconds:F2} ms" : $"{time.TotalMilliseconds:F0} ms";

    private static string Rate(double value) => value < 100 ? $"{value:F1}" : $"{value:F0}";
}
