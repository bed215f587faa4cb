using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf.WellKnownTypes;

namespace Ordo.Server.Json;

/// <summary>The text form of durations and times in JSON and in URLs.</summary>
internal static partial class TimeText
{
    private const decimal NanosPerSecond = 1_000_000_000;

    /// <summary>Formats a duration in seconds, such as <c>1.5s</c>, so that clients need to parse only one unit.</summary>
    public static string Format(Duration duration) =>
        string.Create(CultureInfo.InvariantCulture, $"{duration.Seconds + (duration.Nanos / NanosPerSecond)}s");

    public static string Format(Timestamp time) => UnixTime.ToIsoString(Math.Max(0, time.ToUnixMs()));

    /// <summary>Parses a number with the unit ms, s, m, h or d. Returns null if the text is invalid.</summary>
    public static Duration? ParseDuration(string text)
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

    /// <summary>Parses a time of RFC 3339. Returns null if the text is invalid or has no time zone.</summary>
    public static Timestamp? ParseTime(string text) =>
        TimePattern.IsMatch(text) && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time)
            ? time.ToTimestamp()
            : null;

    [GeneratedRegex(@"^(?<number>[0-9]{1,15}(\.[0-9]{1,9})?)(?<unit>ms|s|m|h|d)\z", RegexOptions.ExplicitCapture)]
    private static partial Regex DurationPattern { get; }

    [GeneratedRegex(@"^[0-9]{4}-[0-9-]{5}T[0-9:.]{8,18}(Z|[+-][0-9:]{5})\z", RegexOptions.ExplicitCapture)]
    private static partial Regex TimePattern { get; }
}
