using System.Globalization;
using Ordo.StateMachine;

namespace Ordo.Server;

/// <summary>Converts Unix milliseconds to the UTC times that responses contain.</summary>
internal static class UnixTime
{
    /// <summary>Converts a time to UTC. A time after the year 9999 is clamped to the end of that year.</summary>
    public static DateTime ToUtc(long unixMs) =>
        DateTime.UnixEpoch.AddMilliseconds(Math.Min(unixMs, CommandCodec.MaxUnixTimeMs));

    /// <summary>Returns a time such as <c>2026-12-31T23:59:59.000Z</c>.</summary>
    public static string ToIsoString(long unixMs)
    {
        // The standard format "s" is much faster than a custom one, and an export has a time in every row.
        var time = ToUtc(unixMs);
        return string.Create(CultureInfo.InvariantCulture, $"{time:s}.{time.Millisecond:D3}Z");
    }
}
