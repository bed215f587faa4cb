using Microsoft.Extensions.Logging;

namespace Ordo.Server.FlowControl;

/// <summary>The connection limiters of a member's ports.</summary>
internal sealed class PortLimiters(FlowController flows, ConnectionLimits limits, ILogger log, TimeProvider clock)
{
    /// <summary>Limits the API port and the ZooKeeper port together.</summary>
    public ConnectionLimiter Clients { get; } =
        new(limits.GetClientLimit, limits.ClientMemoryBytes, flows.Anonymous, log, clock);

    public ConnectionLimiter Peers { get; } =
        new(limits.GetPeerLimit, ConnectionLimits.PeerMemoryBytes, flows.UnknownPeers, log, clock);
}
