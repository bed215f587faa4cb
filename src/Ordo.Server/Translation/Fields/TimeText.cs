using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf.WellKnownTypes;

namespace Ordo.Server.Json;

/// <summary>The text form of durations and times in JSON and in URLs.</summary>
internal static partial class TimeText
{
    /// <summary>Formats a duration in seconds, such as <c>1.5s</c>, so that clients need to parse only one unit.</summary>
    public static string Format(Duration duration) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{duration.Seconds + (duration.Nanos / DurationParser.NanosPerSecond)}s"
        );

    public static string Format(Timestamp time) => UnixTime.ToIsoString(Math.Max(0, time.ToUnixMs()));

    /// <summary>Parses a time of RFC 3339. Returns null if the text is invalid or has no time zone.</summary>
    public static Timestamp? ParseTime(string text) =>
        TimePattern.IsMatch(text) && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time)
            ? time.ToTimestamp()
            : null;

    [GeneratedRegex(@"^[0-9]{4}-[0-9-]{5}T[0-9:.]{8,18}(Z|[+-][0-9:]{5})\z", RegexOptions.ExplicitCapture)]
    private static partial Regex TimePattern { get; }
}
