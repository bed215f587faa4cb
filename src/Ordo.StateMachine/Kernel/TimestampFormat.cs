using System;
using System.Globalization;

namespace Ordo.StateMachine;

/// <summary>Formats times as in RFC 3339. The state machine may not use the types that can read a clock.</summary>
internal static class TimestampFormat
{
    private const string TimeOfDayFormat = "HH:mm:ss.fff'Z'";

    private static readonly DateOnly UnixEpoch = new(1970, 1, 1);

    public static string Format(long unixMs)
    {
        var (days, ms) = Math.DivRem(Math.Clamp(unixMs, 0, CommandCodec.MaxUnixTimeMs), TimeSpan.MillisecondsPerDay);
        var date = UnixEpoch.AddDays((int)days).ToString("O", CultureInfo.InvariantCulture);
        var time = new TimeOnly(ms * TimeSpan.TicksPerMillisecond);
        return date + "T" + time.ToString(TimeOfDayFormat, CultureInfo.InvariantCulture);
    }

    /// <summary>Reverses <see cref="Format"/>. Returns null for any other text.</summary>
    public static long? Parse(string? text)
    {
        var culture = CultureInfo.InvariantCulture;
        if (
            text?.Split('T') is not [var dateText, var timeText]
            || !DateOnly.TryParseExact(dateText, "O", culture, DateTimeStyles.None, out var date)
            || !TimeOnly.TryParseExact(timeText, TimeOfDayFormat, culture, DateTimeStyles.None, out var time)
        )
        {
            return null;
        }

        var days = date.DayNumber - UnixEpoch.DayNumber;
        return (days * TimeSpan.MillisecondsPerDay) + (time.Ticks / TimeSpan.TicksPerMillisecond);
    }
}
