using System.Globalization;

namespace Ordo.Server.Options;

/// <summary>Formats the durations of settings, and converts their lists from and to text.</summary>
internal static class SettingText
{
    private static readonly (string Suffix, long Ticks)[] Units =
    [
        ("d", TimeSpan.TicksPerDay),
        ("h", TimeSpan.TicksPerHour),
        ("m", TimeSpan.TicksPerMinute),
        ("s", TimeSpan.TicksPerSecond),
        ("ms", TimeSpan.TicksPerMillisecond),
    ];

    /// <summary>Formats a duration in the largest unit that needs no fraction, or else in milliseconds.</summary>
    public static string FormatDuration(TimeSpan duration)
    {
        if (duration == TimeSpan.Zero)
        {
            return "0s";
        }

        var (suffix, ticks) = Units.FirstOrDefault(unit => duration.Ticks % unit.Ticks == 0, Units[^1]);
        return string.Create(CultureInfo.InvariantCulture, $"{(double)duration.Ticks / ticks}{suffix}");
    }

    /// <summary>Parses a list from an environment variable or a command-line option, which has no arrays.</summary>
    public static string[] ParseList(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public static string FormatList(IEnumerable<string?> entries) => string.Join(',', entries);
}
