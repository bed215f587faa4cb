using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf.WellKnownTypes;

namespace Ordo.Protocol;

/// <summary>Parses the durations of the HTTP API, the CLI, and the settings of clients and members.</summary>
internal static partial class DurationParser
{
    public const decimal NanosPerSecond = 1_000_000_000;

    /// <summary>Parses a number with the unit ms, s, m, h or d. Returns null if the text is invalid.</summary>
    public static Duration? Parse(string text)
    {
        if (DurationPattern.Match(text) is not { Success: true, Groups: var parts })
        {
            return null;
        }

        var unitSeconds = parts["unit"].ValueSpan switch
        {
            "ms" => 0.001m,
            "s" => 1,
            "m" => 60,
            "h" => 3600,
            _ => 86_400,
        };
        var seconds = decimal.Parse(parts["number"].ValueSpan, CultureInfo.InvariantCulture) * unitSeconds;
        return seconds <= Duration.MaxSeconds
            ? new Duration { Seconds = (long)seconds, Nanos = (int)(seconds % 1 * NanosPerSecond) }
            : null;
    }

    /// <summary>Like <see cref="Parse"/>, but also accepts the .NET form <c>00:00:30</c>.</summary>
    /// <remarks>Shorter .NET forms are invalid, because <c>5</c> would mean days, and <c>00:05</c> minutes.</remarks>
    public static TimeSpan? ParseSetting(string text)
    {
        if (text.AsSpan().Count(':') == 2)
        {
            return TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var duration) ? duration : null;
        }

        return Parse(text)?.ToTimeSpan();
    }

    [GeneratedRegex(@"^(?<number>[0-9]{1,15}(\.[0-9]{1,9})?)(?<unit>ms|s|m|h|d)\z", RegexOptions.ExplicitCapture)]
    private static partial Regex DurationPattern { get; }
}
