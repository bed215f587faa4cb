using Ordo.Primitives;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>
/// What a path does to datagrams, the same in both directions but for the rate and the queue, which only the way to the
/// receiver has.
/// </summary>
/// <param name="OneWayDelay">The time one way.</param>
/// <param name="LossProbability">The part that is lost at random, 0 to 1.</param>
/// <param name="Jitter">
/// Up to this much is added to the delay of each datagram, so that they overtake each other.
/// </param>
/// <param name="BottleneckBytesPerMicrosecond">Bytes per microsecond that pass the narrowest link; 0 has no such limit.</param>
/// <param name="MaxQueuedBytes">Bytes that may wait there.</param>
/// <param name="DuplicateProbability">The part that arrives twice.</param>
internal sealed record NetworkConditions(
    TimeSpan OneWayDelay,
    double LossProbability = 0,
    TimeSpan Jitter = default,
    double BottleneckBytesPerMicrosecond = 0,
    long MaxQueuedBytes = 0,
    double DuplicateProbability = 0
)
{
    /// <summary>
    /// The part that is held back, 0 to 1, and how long: rare ones that come so late that they count as lost.
    /// </summary>
    public (double Probability, TimeSpan Delay) DelaySpike { get; init; }

    /// <summary>When nothing passes at all.</summary>
    public IReadOnlyList<(Instant From, Instant To)> Outages { get; init; } = [];

    /// <summary>Whether nothing passes now.</summary>
    public bool IsInOutage(Instant now) => Outages.Any(outage => now >= outage.From && now < outage.To);
}

/// <summary>One direction of a path, from a seed: takes datagrams and says when they arrive.</summary>
internal sealed class SimulatedNetworkLink(NetworkConditions path, SeededRandom random, bool isBottleneck)
{
    private readonly PriorityQueue<(Action<Instant> OnArrival, Instant ArrivalTime), (long, long)> _inFlightDatagrams =
        new();
    private Instant _bottleneckBusyUntil = Instant.DistantPast;
    private long _nextDatagramSequenceNumber;

    /// <summary>The bytes that have passed the narrow link.</summary>
    public long TransmittedBytes { get; private set; }

    /// <summary>When the next datagram arrives.</summary>
    public Instant NextArrivalTime =>
        _inFlightDatagrams.TryPeek(out var next, out _) ? next.ArrivalTime : Instant.DistantFuture;

    /// <summary>Sends a datagram.</summary>
    /// <param name="size">Its bytes.</param>
    /// <param name="onArrival">What happens when it arrives.</param>
    /// <param name="now">The present.</param>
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

    /// <summary>Lets arrive what is due.</summary>
    public void DeliverDueDatagrams(Instant now)
    {
        while (_inFlightDatagrams.TryPeek(out var next, out _) && next.ArrivalTime <= now)
        {
            _inFlightDatagrams.Dequeue();
            next.OnArrival(now);
        }
    }
}
