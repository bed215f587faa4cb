using System;
using System.Globalization;

namespace Ordo.Primitives;

/// <summary>
/// A point on a monotonic clock, in microseconds. Only differences are meaningful. State machines receive the time as
/// an argument and never read a clock.
/// </summary>
public readonly record struct Instant(long Microseconds)
{
    /// <summary>An instant before all others, used for an event that has never happened.</summary>
    public static Instant DistantPast => new(long.MinValue / 4);

    /// <summary>An instant after all others, used for a timer that is not set.</summary>
    public static Instant DistantFuture => new(long.MaxValue / 4);

    public static Instant operator +(Instant instant, TimeSpan span) =>
        new(instant.Microseconds + (span.Ticks / TimeSpan.TicksPerMicrosecond));

    public static TimeSpan operator -(Instant later, Instant earlier) =>
        new((later.Microseconds - earlier.Microseconds) * TimeSpan.TicksPerMicrosecond);

    public static bool operator <(Instant left, Instant right) => left.Microseconds < right.Microseconds;

    public static bool operator >(Instant left, Instant right) => left.Microseconds > right.Microseconds;

    public static bool operator <=(Instant left, Instant right) => left.Microseconds <= right.Microseconds;

    public static bool operator >=(Instant left, Instant right) => left.Microseconds >= right.Microseconds;

    public static Instant Min(Instant a, Instant b) => a <= b ? a : b;

    public static Instant Max(Instant a, Instant b) => a >= b ? a : b;

    public override string ToString() => (Microseconds / 1000.0).ToString("0.###", CultureInfo.InvariantCulture) + "ms";
}
