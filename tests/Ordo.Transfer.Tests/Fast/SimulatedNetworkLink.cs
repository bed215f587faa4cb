using Ordo.Primitives;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>The properties of a simulated path. The rate and queue limits apply only toward the receiver.</summary>
/// <param name="Jitter">The maximum random delay added to each datagram, which causes reordering.</param>
/// <param name="BottleneckBytesPerMicrosecond">The rate limit, or 0 for no limit.</param>
/// <param name="MaxQueuedBytes">The queue capacity at the bottleneck.</param>
internal sealed record NetworkConditions(
    TimeSpan OneWayDelay,
    double LossProbability = 0,
    TimeSpan Jitter = default,
    double BottleneckBytesPerMicrosecond = 0,
    long MaxQueuedBytes = 0,
    double DuplicateProbability = 0
)
{
    /// <summary>An occasional extra delay that makes a datagram appear lost.</summary>
    public (double Probability, TimeSpan Delay) DelaySpike { get; init; }

    /// <summary>The periods during which all datagrams are dropped.</summary>
    public IReadOnlyList<(Instant From, Instant To)> Outages { get; init; } = [];

    public bool IsInOutage(Instant now) => Outages.Any(outage => now >= outage.From && now < outage.To);
}

/// <summary>Simulates one direction of a path deterministically.</summary>
internal sealed class SimulatedNetworkLink(NetworkConditions path, SeededRandom random, bool isBottleneck)
{
    private readonly PriorityQueue<(Action<Instant> OnArrival, Instant ArrivalTime), (long, long)> _inFlightDatagrams =
        new();
    private Instant _bottleneckBusyUntil = Instant.DistantPast;
    private long _nextDatagramSequenceNumber;

    /// <summary>The number of bytes that have passed the bottleneck.</summary>
    public long TransmittedBytes { get; private set; }

    /// <summary>The time at which the next datagram arrives.</summary>
    public Instant NextArrivalTime =>
        _inFlightDatagrams.TryPeek(out var next, out _) ? next.ArrivalTime : Instant.DistantFuture;

    /// <summary>
    /// Sends a datagram. The link calls <paramref name="onArrival"/> once for each copy that arrives, and never if the
    /// datagram is lost.
    /// </summary>
    public void Send(int size, Action<Instant> onArrival, Instant now)
    {
        if (path.IsInOutage(now))
        {
            return;
        }

        var departureTime = now;
        if (isBottleneck && path.BottleneckBytesPerMicrosecond > 0)
        {
            var start = Instant.Max(now, _bottleneckBusyUntil);
            if ((start - now).TotalMicroseconds * path.BottleneckBytesPerMicrosecond > path.MaxQueuedBytes)
            {
                return;
            }

            departureTime = _bottleneckBusyUntil =
                start + TimeSpan.FromMicroseconds(size / path.BottleneckBytesPerMicrosecond);
        }

        TransmittedBytes += size;
        for (var copies = random.NextBool(path.DuplicateProbability) ? 2 : 1; copies > 0; copies--)
        {
            if (!random.NextBool(path.LossProbability))
            {
                var arrivalTime =
                    departureTime
                    + path.OneWayDelay
                    + random.NextInRange(TimeSpan.Zero, path.Jitter)
                    + (random.NextBool(path.DelaySpike.Probability) ? path.DelaySpike.Delay : TimeSpan.Zero);
                _inFlightDatagrams.Enqueue(
                    (onArrival, arrivalTime),
                    (arrivalTime.Microseconds, _nextDatagramSequenceNumber++)
                );
            }
        }
    }

    public void DeliverDueDatagrams(Instant now)
    {
        while (_inFlightDatagrams.TryPeek(out var next, out _) && next.ArrivalTime <= now)
        {
            _inFlightDatagrams.Dequeue();
            next.OnArrival(now);
        }
    }
}
