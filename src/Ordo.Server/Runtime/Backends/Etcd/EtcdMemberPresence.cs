using Grpc.Core;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Exchanges the status of the members through etcd, and elects the member that advances the cluster time.
/// </summary>
/// <remarks>
/// A member attaches its status key to an etcd lease. The elected member also attaches the key <c>clock-owner</c>,
/// which records the election. When a member stops, its lease expires and etcd deletes these keys.
/// </remarks>
internal sealed class EtcdMemberPresence(EtcdConnection etcd, PrefixedEtcdStore keys, LogBackendContext context)
{
    private const int LeaseTtlSeconds = 5;

    private readonly MemberId _selfId = context.LocalHandshake.From;
    private readonly Dictionary<string, long> _seenHandshakeRevisionByKey = [];
    private long _leaseId;

    /// <summary>
    /// Passes the peers' handshakes and statuses from etcd to the member. With the Raft backend, the same inputs arrive
    /// over peer connections.
    /// </summary>
    public void PostPeerStatusToMember(EtcdReadResult result)
    {
        foreach (
            var peer in context
                .LocalHandshake.SenderConfiguration!.Members.Select(entry => entry.Id)
                .Where(id => id != _selfId)
        )
        {
            if (
                result[$"members/{peer}"] is { } handshake
                && _seenHandshakeRevisionByKey.GetValueOrDefault(handshake.RelativeKey) != handshake.ModRevision
            )
            {
                _seenHandshakeRevisionByKey[handshake.RelativeKey] = handshake.ModRevision;
                var received = handshake.ValueAsHandshake;

                // Keep the handshake, so that the cluster status can show the peer's version.
                context.PeerLinks.RecordReceivedHandshake(received);
                context.PostInput(new HandshakeReceivedInput(received));
            }

            context.PostInput(
                result[$"status/{peer}"] is { } status
                    ? new PeerMessageInput(peer, status.DecodeMessage<MemberStatus>())
                    : new PeerDisconnectedInput(peer)
            );
        }
    }

    /// <summary>
    /// Renews the etcd lease and writes the member's status to etcd. If no member is responsible for advancing the
    /// cluster time, tries to take over that role.
    /// </summary>
    /// <returns>Whether this member advances the cluster time. It is safe if two members briefly do so.</returns>
    public async Task<bool> AnnounceAsync(EtcdReadResult result, MemberStatus? status)
    {
        try
        {
            if (_leaseId == 0 || await etcd.RenewLeaseAsync(_leaseId) is { TTL: <= 0 })
            {
                _leaseId = (
                    await etcd.CallWithRetryAsync(
                        (server, call) =>
                            new Lease.LeaseClient(server).LeaseGrantAsync(
                                new LeaseGrantRequest { TTL = LeaseTtlSeconds },
                                call
                            )
                    )
                ).ID;
            }

            var published = result[$"status/{_selfId}"];
            if (
                status is not null
                && (
                    published?.LeaseId != _leaseId
                    || published.DecodeMessage<MemberStatus>().AppliedIndex != status.AppliedIndex
                )
            )
            {
                await keys.WriteAsync(
                    keys.CreatePutOp($"status/{_selfId}", EtcdKeyValue.EncodeMessage(status), _leaseId)
                );
            }

            return result["clock-owner"] is { } clockOwner
                ? clockOwner.LeaseId == _leaseId
                : await keys.WriteIfAsync(
                    keys.CreateAbsentCondition("clock-owner"),
                    keys.CreatePutOp("clock-owner", $"{_selfId}", _leaseId)
                );
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.NotFound)
        {
            return false; // The lease expired before it was used.
        }
    }
}
