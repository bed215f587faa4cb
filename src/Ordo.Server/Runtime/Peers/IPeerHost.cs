using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>The state and callbacks that a member provides to its peer connections.</summary>
internal interface IPeerHost
{
    MemberMetrics Metrics { get; }

    /// <summary>Whether the member belongs to a cluster, and therefore expects its peers to be reachable.</summary>
    bool HasJoined { get; }

    /// <summary>The certificates for peer TLS, or null if it is not configured.</summary>
    MemberCertificates? Certificates { get; }

    /// <summary>Whether peer connections without TLS are forbidden.</summary>
    bool RequiresTls { get; }

    Handshake CreateOutgoingHandshake(MemberId peer);

    /// <summary>Returns a rejection if an inbound handshake must have no effect on the member, or null.</summary>
    HandshakeRejection? FilterInboundHandshake(Handshake handshake) => null;

    /// <summary>Validates a peer's handshake and logs a rejection.</summary>
    /// <returns>The reason to close the connection, or null to accept it.</returns>
    string? HandleHandshake(Handshake handshake);

    /// <summary>Reports that the outbound connection to a peer is open.</summary>
    void OnOutboundConnectionOpened(MemberId peer);

    /// <summary>Reports that the inbound connection from a peer has closed.</summary>
    void OnInboundConnectionClosed(MemberId peer);

    /// <summary>Passes a message to the member, and waits while its inbox is full.</summary>
    ValueTask HandleMessageAsync(MemberId from, PeerMessage message);

    /// <summary>Passes a request to the member. The task never completes if the member is not running.</summary>
    Task<SnapshotReply> HandleSnapshotRequestAsync(SnapshotRequest request);
}
