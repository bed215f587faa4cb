using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>What peer connections need of the member they belong to.</summary>
internal interface IPeerHost
{
    MemberMetrics Metrics { get; }

    /// <summary>Whether the member belongs to a formed cluster, so that its peers are to be there.</summary>
    bool IsBootstrapped { get; }

    /// <summary>With what members speak TLS to each other; null when this one does not.</summary>
    MemberCertificates? Certificates { get; }

    /// <summary>Whether the cluster has ordered that its members speak nothing else.</summary>
    bool RequiresTls { get; }

    Handshake CreateOutgoingHandshake(MemberId peer);

    /// <summary>Judges a peer's greeting: the reason to close, or null. It sees to the line that says so.</summary>
    string? HandleHandshake(Handshake handshake);

    /// <summary>Reports a connection attempt that ended without a handshake.</summary>
    /// <param name="peer">The member that was dialed.</param>
    /// <param name="isReachable">Whether the TCP connection was accepted, whatever happened afterwards.</param>
    void OnDialFailed(MemberId peer, bool isReachable);

    /// <summary>The connection dialed to a peer is open.</summary>
    void OnOutboundConnectionOpened(MemberId peer);

    /// <summary>The connection that a peer dialed is closed.</summary>
    void OnInboundConnectionClosed(MemberId peer);

    /// <summary>Takes a message; waits while the member is behind.</summary>
    ValueTask HandleMessageAsync(MemberId from, PeerMessage message);
}
