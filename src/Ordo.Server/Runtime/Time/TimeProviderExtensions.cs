using Ordo.Primitives;

namespace Ordo.Server.Runtime;

/// <summary>Adapts a <see cref="TimeProvider"/> to the <see cref="Instant"/> values of the state machines.</summary>
internal static class TimeProviderExtensions
{
    /// <summary>Returns the current time on the monotonic clock.</summary>
    public static Instant GetInstant(this TimeProvider clock)
    {
        // Whole seconds are converted separately, because the product with the entire timestamp would overflow.
        var frequency = clock.TimestampFrequency;
        var (seconds, fraction) = Math.DivRem(clock.GetTimestamp(), frequency);
        var microseconds = fraction * TimeSpan.MicrosecondsPerSecond / frequency;
        return new Instant((seconds * TimeSpan.MicrosecondsPerSecond) + microseconds);
    }

    /// <summary>Creates a timer that does not fire until it is scheduled.</summary>
    public static ITimer CreateStoppedTimer(this TimeProvider clock, Action callback) =>
        clock.CreateTimer(_ => callback(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Makes a timer of this clock fire once, at the given time.</summary>
    public static void Schedule(this TimeProvider clock, ITimer timer, Instant dueAt)
    {
        // Round up, because timers count whole milliseconds.
        var delayMs = Math.Max(0, Math.Ceiling((dueAt - clock.GetInstant()).TotalMilliseconds));
        timer.Change(TimeSpan.FromMilliseconds(delayMs), Timeout.InfiniteTimeSpan);

        // A test may have advanced the clock past the due time since it was read, and may not advance it again.
        if (delayMs > 0 && clock.GetInstant() >= dueAt)
        {
            timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }
}
