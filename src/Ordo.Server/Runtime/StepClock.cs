using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// The system's clocks. A given one takes the place of the wall clock, and the cluster gets older by it.
/// </summary>
internal sealed class StepClock(TimeProvider? customClock)
{
    /// <summary>The monotonic clock of all time-outs.</summary>
    public static Instant Now => new((long)(Stopwatch.GetTimestamp() * (1_000_000.0 / Stopwatch.Frequency)));

    /// <summary>Returns the delay for a timer. It is rounded up, because timers count whole milliseconds.</summary>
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
