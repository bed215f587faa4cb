using Ordo.Protocol.V1;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;

namespace Ordo.Server.Operations;

/// <summary>Grants, renews, ends and lists leases.</summary>
internal static class LeaseOperations
{
    public static readonly CommandOperation<GrantLeaseRequest, Lease> Grant = new(Leases.Descriptor, nameof(Grant))
    {
        ToCommand = request => new GrantLeaseCommand(request.TtlMs),
        Session = _ => null,
        ToReply = (request, result) =>
            new Lease { Id = result.GetPayload<GrantedLease>().LeaseId, TtlMs = request.TtlMs },
        Errors = [LeaseQuotaExceeded, OutcomeUnknown],
    };

    public static readonly CommandOperation<KeepAliveRequest, KeepAliveReply> KeepAlive = new(
        Leases.Descriptor,
        nameof(KeepAlive)
    )
    {
        ToCommand = request => new RenewLeasesCommand([.. request.Ids]),
        Session = _ => null,
        ToReply = (_, result) => new KeepAliveReply { TtlsMs = { result.GetPayload<RenewedLeases>().TtlsMs } },
        Errors = [OutcomeUnknown],
    };

    public static readonly CommandOperation<EndLeaseRequest, EndLeaseReply> Close = new(
        Leases.Descriptor,
        nameof(Close)
    )
    {
        ToCommand = request => new CloseLeaseCommand(request.Id),
        Session = _ => null,
        Errors = [LeaseNotFound, OutcomeUnknown],
    };

    public static readonly CommandOperation<EndLeaseRequest, EndLeaseReply> Revoke = new(
        Leases.Descriptor,
        nameof(Revoke)
    )
    {
        ToCommand = request => new RevokeLeaseCommand(request.Id),
        Session = _ => null,
        Errors = [LeaseNotFound, OutcomeUnknown],
    };

    public static readonly ReadOperation<ListLeasesRequest, ListLeasesReply> List = new(
        Leases.Descriptor,
        nameof(List),
        Permission.Read
    )
    {
        Target = _ => "",
        Read = (request, state) => ReadPage(request.After, state),
    };

    private static ListLeasesReply ReadPage(ulong after, IStateView state)
    {
        var userNames = state.AccessControl.Users.ToDictionary(user => user.Id, user => user.Name);
        var leases = state
            .Leases.EnumerateAfter(after)
            .Where(lease => !lease.IsRevoked)
            .Take(RequestFields.MaxPageSize)
            .Select(lease => new Lease
            {
                Id = lease.Id,
                TtlMs = lease.TtlMs,
                User = userNames.GetValueOrDefault(lease.OwnerUserId, ""),
                LockCount = (uint)state.Locks.CountClaims(lease.Id),
            });
        return new ListLeasesReply { Leases = { leases } };
    }
}
