using System.Globalization;
using Ordo.StateMachine;

namespace Ordo.Server;

/// <summary>Converts Unix milliseconds to the UTC times that responses contain.</summary>
internal static class UnixTime
{
    private const string IsoFormatPattern = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    /// <summary>Converts a time to UTC. A time after the year 9999 is clamped to the end of that year.</summary>
    public static DateTime ToUtc(long unixMs) =>
        DateTime.UnixEpoch.AddMilliseconds(Math.Min(unixMs, CommandCodec.MaxUnixTimeMs));

    public static string ToIsoString(long unixMs) =>
        ToUtc(unixMs).ToString(IsoFormatPattern, CultureInfo.InvariantCulture);
}
