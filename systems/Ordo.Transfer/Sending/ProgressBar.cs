using System.Globalization;
using Ordo.Primitives;

namespace Ordo.Transfer.Sending;

/// <summary>Formats a progress bar with the transferred bytes, the rate and the remaining time.</summary>
internal static class ProgressBar
{
    private const int BarWidth = 24;
    private const string UnitPrefixes = " kMGTPE";

    /// <summary>Formats the progress as one line.</summary>
    /// <param name="size">The file size in bytes, or 0 if unknown.</param>
    /// <param name="bytesPerSecond">The rate, or 0 if unknown.</param>
    /// <param name="width">The terminal width. The name is truncated to fit.</param>
    public static string Format(string name, long ackedBytes, long size, double bytesPerSecond, int width)
    {
        var statistics = size == 0 ? $" [{FormatBar(0)}] waiting" : FormatStatistics(ackedBytes, size, bytesPerSecond);
        var nameWidth = Math.Max(0, width - 1 - statistics.Length);
        var sanitized = LineSanitizer.Sanitize(name);
        return (sanitized.Length > nameWidth ? sanitized[..nameWidth] : sanitized) + statistics;
    }

    private static string FormatStatistics(long ackedBytes, long size, double bytesPerSecond)
    {
        var fraction = Math.Clamp((double)ackedBytes / size, 0, 1);
        var remainingTime = bytesPerSecond > 0 ? FormatDuration((size - ackedBytes) / bytesPerSecond) : "--:--";
        return string.Create(
            CultureInfo.InvariantCulture,
            $" [{FormatBar(fraction)}] {(int)(fraction * 100), 3} % {FormatSize(ackedBytes)} of {FormatSize(size)} {FormatSize((long)bytesPerSecond)}/s {remainingTime}"
        );
    }

    private static string FormatBar(double fraction)
    {
        var filled = (int)(fraction * BarWidth);
        return new string('#', filled) + new string('.', BarWidth - filled);
    }

    /// <summary>Formats a byte count with decimal units such as kB and MB.</summary>
    public static string FormatSize(long bytes)
    {
        var (value, unit) = ((double)bytes, 0);
        while (value >= 999.5 && unit < UnitPrefixes.Length - 1)
        {
            (value, unit) = (value / 1000, unit + 1);
        }

        return unit == 0
            ? string.Create(CultureInfo.InvariantCulture, $"{bytes} B")
            : string.Create(CultureInfo.InvariantCulture, $"{value:G3} {UnitPrefixes[unit]}B");
    }

    /// <summary>Formats a duration as mm:ss or h:mm:ss.</summary>
    private static string FormatDuration(double seconds)
    {
        var time = TimeSpan.FromSeconds(Math.Min(Math.Ceiling(seconds), TimeSpan.FromDays(99).TotalSeconds));
        return time.TotalHours >= 1
            ? string.Create(CultureInfo.InvariantCulture, $"{(int)time.TotalHours}:{time.Minutes:00}:{time.Seconds:00}")
            : string.Create(CultureInfo.InvariantCulture, $"{time.Minutes:00}:{time.Seconds:00}");
    }
}
