using Grpc.Core;
using Ordo.Primitives;

namespace Ordo.Server.Etcd;

/// <summary>Elects the member that advances the cluster time and trims the log.</summary>
/// <remarks>
/// The elected member attaches the key <c>clock-owner</c> to its etcd lease. When that member stops, its lease expires
/// and etcd deletes the key.
/// </remarks>
internal sealed class EtcdClockElection(EtcdConnection etcd, PrefixedEtcdStore keys, MemberId self)
{
    private const int LeaseTtlSeconds = 5;

    private long _leaseId;

    /// <summary>Renews the etcd lease. If no member is elected, tries to take over that role.</summary>
    /// <returns>Whether this member advances the cluster time. It is safe if two members briefly do so.</returns>
    public async Task<bool> CampaignAsync(EtcdReadResult result)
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

            return result["clock-owner"] is { } clockOwner
                ? clockOwner.LeaseId == _leaseId
                : await keys.WriteIfAsync(
                    keys.CreateAbsentCondition("clock-owner"),
                    keys.CreatePutOp("clock-owner", $"{self}", _leaseId)
                );
        }
        catch (RpcException failure) when (EtcdError.GetTreatment(failure) == EtcdErrorTreatment.ReplaceLease)
        {
            return false; // The lease expired before it was used.
        }
    }
}
