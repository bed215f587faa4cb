using System.Globalization;
using Ordo.StateMachine;

namespace Ordo.Server;

/// <summary>Instants as answers show them: UTC, to the millisecond.</summary>
internal static class UnixTime
{
    public const string IsoFormatPattern = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    /// <summary>
    /// A key that would expire after the year 9999 says the end of it: no date can be written beyond.
    /// </summary>
    public static DateTime ToUtc(long unixMs) =>
        DateTime.UnixEpoch.AddMilliseconds(Math.Min(unixMs, CommandCodec.MaxUnixTimeMs));

    public static string ToIsoString(long unixMs) =>
        ToUtc(unixMs).ToString(IsoFormatPattern, CultureInfo.InvariantCulture);
}
