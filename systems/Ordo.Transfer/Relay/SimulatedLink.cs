using Ordo.Primitives;

namespace Ordo.Transfer.Relay;

/// <summary>
/// One direction of a relay: decides which datagrams pass, and when; the same seed decides the same again.
/// </summary>
internal sealed class SimulatedLink(RelayOptions options, SeededRandom random)
{
    /// <summary>The largest packet of Ethernet, less the headers of IPv4 and UDP.</summary>
    private const int MaxDatagramSize = 1_500 - 28;

    /// <summary>How long those are held back that are to be overtaken.</summary>
    private static readonly TimeSpan ReorderDelay = TimeSpan.FromMilliseconds(5);

    private Instant _busyUntil = Instant.DistantPast;

    /// <summary>When the copies of a datagram leave: none when it is lost.</summary>
    /// <param name="departures">Gets the times; it has room for two.</param>
    /// <returns>How many there are.</returns>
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

    /// <summary>When the link has sent it; null when too many wait before it.</summary>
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
