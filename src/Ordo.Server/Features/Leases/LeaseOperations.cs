using System.Globalization;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Creates, renews, ends and lists leases.</summary>
internal static class LeaseOperations
{
    public static readonly CommandOperation<CreateLeaseRequest, Lease> Create = new()
    {
        Validate = request => request.Ttl is null ? "The field 'ttl' is missing. Use a duration from 1s to 1h." : null,
        ToCommand = request => new CreateLeaseCommand(request.Ttl?.ToMs() ?? 0),
        ToReply = (request, result) =>
            new Lease
            {
                Id = result.GetPayload<GrantedLease>().LeaseId,
                Ttl = ProtobufTime.ToDuration(request.Ttl.ToMs()),
            },
    };

    public static readonly ReadOperation<GetLeaseRequest, Lease> Get = new(Permission.Read)
    {
        Read = (request, state, _) =>
            state.Leases.Find(request.Id) is { IsRevoked: false } lease
                ? ToLeases([lease], state).Single()
                : LeaseErrors.LeaseNotFound,
    };

    public static readonly ReadOperation<ListLeasesRequest, ListLeasesResponse> List = new(Permission.Read)
    {
        Validate = request =>
            ParseAfter(request.After) is null
                ? $"Invalid after {ClientInputText.QuoteAndTruncate(request.After)}. Use the ID of a lease."
                : Page.ValidateLimit(request.HasLimit, request.Limit),
        Read = (request, state, _) => ReadPage(request, state),
    };

    public static readonly CommandOperation<KeepAliveRequest, KeepAliveResponse> KeepAlive = new()
    {
        ToCommand = request => new RenewLeasesCommand([request.Id]),
        ToReply = (request, result) =>
            result.GetPayload<RenewedLeases>().TtlsMs is [> 0 and var ttlMs]
                ? new KeepAliveResponse { Id = request.Id, Ttl = ProtobufTime.ToDuration(ttlMs) }
                : LeaseErrors.LeaseNotFound,
        HasPriority = true,
    };

    public static readonly CommandOperation<BatchKeepAliveRequest, BatchKeepAliveResponse> BatchKeepAlive = new()
    {
        ToCommand = request => new RenewLeasesCommand([.. request.Ids]),
        ToReply = (request, result) =>
            new BatchKeepAliveResponse
            {
                RenewedIds = { request.Ids.Where((_, i) => result.GetPayload<RenewedLeases>().TtlsMs[i] > 0) },
            },
        HasPriority = true,
    };

    public static readonly CommandOperation<DeleteLeaseRequest, Empty> Delete = new()
    {
        ToCommand = request => new DeleteLeaseCommand(request.Id),
        HasPriority = true,
    };

    public static readonly CommandOperation<RevokeLeaseRequest, Empty> Revoke = new()
    {
        ToCommand = request => new RevokeLeaseCommand(request.Id),
        HasPriority = true,
    };

    private static ulong? ParseAfter(string after) =>
        ulong.TryParse(after is "" ? "0" : after, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            ? id
            : null;

    private static ListLeasesResponse ReadPage(ListLeasesRequest request, IStateView state)
    {
        var leases = state.Leases.EnumerateAfter(ParseAfter(request.After)!.Value).Where(lease => !lease.IsRevoked);
        var page = Page.Take(ToLeases(leases, state), request.Limit, lease => $"{lease.Id}");
        return new ListLeasesResponse { Leases = { page.Items }, NextAfter = page.NextAfter }.WithoutEmptyFields();
    }

    private static IEnumerable<Lease> ToLeases(IEnumerable<LeaseState> leases, IStateView state)
    {
        var userNames = state.AccessControl.Users.ToDictionary(user => user.Id, user => user.Name);
        return leases.Select(lease =>
            new Lease
            {
                Id = lease.Id,
                Ttl = ProtobufTime.ToDuration(lease.TtlMs),
                User = userNames.GetValueOrDefault(lease.OwnerUserId, ""),
                LockCount = (uint)state.Locks.CountClaims(lease.Id),
            }.WithoutEmptyFields()
        );
    }
}
