using System.Net;

namespace Ordo.Transfer.Relay;

/// <summary>What a relay does to the datagrams that pass it, the same in both directions.</summary>
internal sealed record RelayOptions(IPEndPoint ListenEndPoint, IPEndPoint ServerEndPoint)
{
    /// <summary>The part that is lost, 0 to 1.</summary>
    public double LossProbability { get; init; }

    /// <summary>The part that comes twice, 0 to 1.</summary>
    public double DuplicateProbability { get; init; }

    /// <summary>The part that is held back, so that later ones overtake it, 0 to 1.</summary>
    public double ReorderProbability { get; init; }

    /// <summary>The time each way: half of the round trip.</summary>
    public TimeSpan OneWayDelay { get; init; }

    /// <summary>Bytes a second that pass each way; 0 has no such limit.</summary>
    public long RateLimitBytesPerSecond { get; init; }

    /// <summary>How long a datagram may wait for its turn at that rate before it is dropped.</summary>
    public TimeSpan MaxQueueDelay { get; init; } = TimeSpan.FromMilliseconds(100);
}
