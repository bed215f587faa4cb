using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// Reads the clocks for one iteration of the event loop. A custom clock replaces the wall clock, and controls when
/// sessions and idempotency keys expire. It does not affect timeouts.
/// </summary>
internal sealed class StepClock(TimeProvider? customClock)
{
    /// <summary>The current time on the monotonic clock, which all timeouts use.</summary>
    public static Instant Now => new((long)(Stopwatch.GetTimestamp() * (1_000_000.0 / Stopwatch.Frequency)));

    /// <summary>
    /// Returns the delay for a timer. This method rounds the delay up, because timers count whole milliseconds.
    /// </summary>
    public static TimeSpan GetTimerDelay(Instant now, Instant dueAt) =>
        TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling((dueAt - now).TotalMilliseconds)));

    public StepTime Read()
    {
        var unixMs = Math.Max(0, (customClock ?? TimeProvider.System).GetUtcNow().ToUnixTimeMilliseconds());
        return customClock is null
            ? new StepTime(Now, unixMs)
            : new StepTime(Now, unixMs) { ClusterClockInstant = new Instant(unixMs * 1000) };
    }
}
