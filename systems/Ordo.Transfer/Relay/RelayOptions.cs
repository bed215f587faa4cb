using System.Net;

namespace Ordo.Transfer.Relay;

/// <summary>The network conditions that a relay simulates in each direction.</summary>
internal sealed record RelayOptions(IPEndPoint ListenEndPoint, IPEndPoint ServerEndPoint)
{
    /// <summary>The fraction of datagrams to drop, from 0 to 1.</summary>
    public double LossProbability { get; init; }

    /// <summary>The fraction of datagrams to duplicate, from 0 to 1.</summary>
    public double DuplicateProbability { get; init; }

    /// <summary>The fraction of datagrams to delay so that they arrive out of order, from 0 to 1.</summary>
    public double ReorderProbability { get; init; }

    public TimeSpan OneWayDelay { get; init; }

    /// <summary>The rate limit in each direction in bytes per second, or 0 for no limit.</summary>
    public long RateLimitBytesPerSecond { get; init; }

    /// <summary>A datagram is dropped if the rate limit would delay it for longer than this.</summary>
    public TimeSpan MaxQueueDelay { get; init; } = TimeSpan.FromMilliseconds(100);
}
