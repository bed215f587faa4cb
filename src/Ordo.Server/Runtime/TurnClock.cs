using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// The system's clocks. A given one takes the place of the wall clock, and the cluster gets older by it.
/// </summary>
internal sealed class TurnClock(TimeProvider? given)
{
    /// <summary>The monotonic clock of all time-outs.</summary>
    public static Instant Now => new((long)(Stopwatch.GetTimestamp() * (1_000_000.0 / Stopwatch.Frequency)));

    public TurnTime Read()
    {
        var unixMs = Math.Max(0, (given ?? TimeProvider.System).GetUtcNow().ToUnixTimeMilliseconds());
        return given is null
            ? new TurnTime(Now, unixMs)
            : new TurnTime(Now, unixMs) { Aging = new Instant(unixMs * 1000) };
    }
}
