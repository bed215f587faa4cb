using System.Diagnostics;
using Ordo.Primitives;

namespace Ordo.Transfer;

/// <summary>The time source that the event loops pass to the state machines.</summary>
internal static class MonotonicClock
{
    public static Instant Now => new(Stopwatch.GetTimestamp() / (Stopwatch.Frequency / 1_000_000));

    /// <summary>Converts a deadline to a timeout for <see cref="Udp.UdpSocket.WaitForDatagrams"/>.</summary>
    /// <returns>
    /// The remaining time in microseconds, or 0 if the deadline has passed. The result is -1, meaning no timeout, for
    /// <see cref="Instant.DistantFuture"/>.
    /// </returns>
    public static long MicrosecondsUntil(Instant deadline) =>
        deadline >= Instant.DistantFuture ? -1 : Math.Max(0, deadline.Microseconds - Now.Microseconds);
}
