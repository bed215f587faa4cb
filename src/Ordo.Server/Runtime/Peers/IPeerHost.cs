using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>What peer connections need of the member they belong to.</summary>
internal interface IPeerHost
{
    MemberMetrics Metrics { get; }

    /// <summary>Whether the member belongs to a formed cluster, so that its peers are to be there.</summary>
    bool IsFormed { get; }

    /// <summary>With what members speak TLS to each other; null when this one does not.</summary>
    MemberCertificates? Certificates { get; }

    /// <summary>Whether the cluster has ordered that its members speak nothing else.</summary>
    bool RequiresTls { get; }

    Hello HelloTo(MemberId peer);

    /// <summary>Judges a peer's greeting: the reason to close, or null. It sees to the line that says so.</summary>
    string? Take(Hello hello);

    /// <summary>Reports a connection attempt that ended without a handshake.</summary>
    /// <param name="peer">The member that was dialed.</param>
    /// <param name="isReachable">Whether the TCP connection was accepted, whatever happened afterwards.</param>
    void DialFailed(MemberId peer, bool isReachable);

    /// <summary>The connection dialed to a peer is open.</summary>
    void LinkUp(MemberId peer);

    /// <summary>The connection that a peer dialed is closed.</summary>
    void LinkDown(MemberId peer);

    /// <summary>Takes a message; waits while the member is behind.</summary>
    ValueTask TakeAsync(MemberId from, PeerMessage message);
}
