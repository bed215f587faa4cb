using System.Globalization;
using Ordo.Server.Json;

namespace Ordo.Server.Options;

/// <summary>Converts durations and lists from and to the text of a setting.</summary>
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

    /// <summary>Parses a number with a unit, such as <c>500ms</c>. Returns null for invalid text.</summary>
    /// <remarks>
    /// The .NET form <c>00:00:30</c> is accepted too, because an embedded member shares its configuration section with
    /// the client library. A bare number is rejected, because .NET would read it as days.
    /// </remarks>
    public static TimeSpan? ParseDuration(string text)
    {
        if (text.AsSpan().Count(':') == 2)
        {
            return TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var duration) ? duration : null;
        }

        return TimeText.ParseDuration(text)?.ToTimeSpan();
    }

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
