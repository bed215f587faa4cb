using Ordo.Primitives;

namespace Ordo.Transfer.Relay;

/// <summary>Simulates one direction of a relay. The same seed produces the same faults.</summary>
internal sealed class SimulatedLink(RelayOptions options, SeededRandom random)
{
    /// <summary>
    /// The size of the largest datagram that the link forwards, which is the Ethernet MTU minus the IPv4 and UDP
    /// headers.
    /// </summary>
    private const int MaxDatagramSize = 1_500 - 28;

    private static readonly TimeSpan ReorderDelay = TimeSpan.FromMilliseconds(5);

    private Instant _busyUntil = Instant.DistantPast;

    /// <summary>Computes when to forward each copy of a datagram.</summary>
    /// <param name="departures">Receives the times. It must have two elements.</param>
    /// <returns>The number of copies, which is 0 if the datagram is dropped.</returns>
    public int ComputeDeliveryTimes(int size, Instant now, Span<Instant> departures)
    {
        if (
            size > MaxDatagramSize
            || random.NextBool(options.LossProbability)
            || ReserveTransmitTime(size, now) is not { } transmittedAt
        )
        {
            return 0;
        }

        var count = random.NextBool(options.DuplicateProbability) ? 2 : 1;
        for (var i = 0; i < count; i++)
        {
            departures[i] =
                transmittedAt
                + options.OneWayDelay
                + (random.NextBool(options.ReorderProbability) ? ReorderDelay : TimeSpan.Zero);
        }

        return count;
    }

    /// <summary>Returns the time at which transmission completes, or null if the queue is full.</summary>
    private Instant? ReserveTransmitTime(int size, Instant now)
    {
        if (options.RateLimitBytesPerSecond == 0)
        {
            return now;
        }

        var start = Instant.Max(now, _busyUntil);
        return start - now > options.MaxQueueDelay
            ? null
            : _busyUntil = start + TimeSpan.FromSeconds((double)size / options.RateLimitBytesPerSecond);
    }
}
