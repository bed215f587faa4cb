using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Checks that no peer already belongs to a cluster before this member bootstraps one. Without this check, a member
/// with a mistyped etcd key prefix would create a second cluster.
/// </summary>
/// <remarks>With the etcd backend, this check is the only time that a member connects to its peers.</remarks>
internal static class EtcdPeerProbe
{
    /// <summary>
    /// Returns a reason not to bootstrap if a reachable peer might already belong to a cluster. Otherwise returns null.
    /// The caller appends the reason to the text "There is no cluster ..., but".
    /// </summary>
    public static async Task<string?> FindObstacleToBootstrapAsync(LogBackendContext context)
    {
        var peers = context.Options.Members.Where(member => member.Id != context.Options.SelfId);
        var reasons = await Task.WhenAll(peers.Select(peer => ProbeAsync(context, peer)));
        return Array.Find(reasons, reason => reason is not null);
    }

    private static async Task<string?> ProbeAsync(LogBackendContext context, ConfiguredMember peer)
    {
        // The request names no cluster, because this member does not belong to one yet.
        var self = context.LocalHandshake;
        var request = new Handshake(self.From, MemberId.None, self.DirectoryId, SenderConfiguration: null);
        var certificates = context.Options.CertificateProvider?.Invoke();
        return await PeerLink.ProbeWithHandshakeAsync(peer.PeerEndPoint, request, certificates, context.Clock) switch
        {
            (
                { HasLeader: true }
                    or { SenderConfiguration.LogBackendName: not EtcdLogBackendFactory.BackendName },
                _,
                _
            ) => $"member {peer.Id} already belongs to a cluster. "
                + "Give both members the same etcd:servers and etcd:prefix.",
            (null, var error, IsReachable: true) => $"member {peer.Id} may belong to a cluster. "
                + $"That member accepts connections at {MemberAddress.Format(peer.PeerEndPoint)}, "
                + $"but the handshake failed: {error} Check that member, its address and the TLS settings.",
            _ => null,
        };
    }
}
