using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>The routes that grant, renew, end and list leases.</summary>
internal static class LeaseEndpoints
{
    private const string IdDescription = "The ID of the lease.";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapPost("/v1/leases", GrantAsync)
            .Calls(LeaseOperations.Grant)
            .WithName("grantLease")
            .WithSummary("Create a lease")
            .WithDescription(
                "The lease expires unless you renew it within its time to live (TTL). If the response is lost, "
                    + "request another lease. The unused lease expires by itself."
            );
        routes
            .MapPost("/v1/leases/{id}/keepalive", KeepAliveAsync)
            .Calls(LeaseOperations.KeepAlive)
            .WithMetadata(ErrorTable.Get(OrdoErrorCode.LeaseNotFound))
            .WithName("keepLeaseAlive")
            .WithSummary("Renew a lease")
            .WithDescription("The lease does not expire for one TTL, counted from when you sent this request.");
        routes
            .MapDelete("/v1/leases/{id}", CloseAsync)
            .Calls(LeaseOperations.Close)
            .WithName("closeLease")
            .WithSummary("End your lease, and release its locks at once")
            .WithDescription("If a cluster admin ends the lease of another user, the lease is revoked instead.");
        routes
            .MapPost("/v1/leases/{id}/revoke", RevokeAsync)
            .Calls(LeaseOperations.Revoke)
            .WithName("revokeLease")
            .WithSummary("End a lease whose owner may still be working")
            .WithDescription(
                "The fencing tokens of the lease are rejected at once. Its locks are granted again only after one "
                    + "more TTL."
            );
        routes
            .MapGet("/v1/leases", ListAsync)
            .Calls(LeaseOperations.List)
            .WithName("listLeases")
            .WithSummary("List the leases, oldest first")
            .WithDescription("A page has up to 1,000 leases. A shorter page is the last one.");
    }

    private static Task<JsonResult<LeaseResponse>> GrantAsync(JsonBody<GrantLeaseBody> body, RestCall call) =>
        call.RunAsync(LeaseOperations.Grant, new() { TtlMs = body.Value.TtlSeconds * 1000 }, lease =>
            LeaseResponse.From(lease.Id, lease.TtlMs)
        );

    private static async Task<JsonResult<LeaseResponse>> KeepAliveAsync(
        [Description(IdDescription)] string id,
        RestCall call
    )
    {
        var leaseId = LeaseIdText.Parse(id);
        var result = await call.ExecuteAsync(LeaseOperations.KeepAlive, new() { Ids = { leaseId } });
        if (result.IsError)
        {
            return new(result.Error);
        }

        // The operation renews a batch of leases, so it reports an unknown lease with a TTL of 0 instead of an error.
        var ttlMs = result.Value.TtlsMs[0];
        return new(ttlMs == 0 ? CommandErrors.LeaseNotFound : LeaseResponse.From(leaseId, ttlMs));
    }

    private static Task<NoContentResult> CloseAsync([Description(IdDescription)] string id, RestCall call) =>
        call.RunAsync(LeaseOperations.Close, new() { Id = LeaseIdText.Parse(id) });

    private static Task<NoContentResult> RevokeAsync([Description(IdDescription)] string id, RestCall call) =>
        call.RunAsync(LeaseOperations.Revoke, new() { Id = LeaseIdText.Parse(id) });

    private static Task<JsonResult<LeaseListResponse>> ListAsync(
        [Description("The ID of the last lease of the previous page.")] string? after,
        RestCall call
    )
    {
        if (!ValueRule.TryParseNumber(after ?? "0", out var afterId))
        {
            throw BindingException.InvalidValue(nameof(after), after, "the ID of a lease from the previous page");
        }

        return call.RunAsync(LeaseOperations.List, new() { After = (ulong)afterId }, reply => new LeaseListResponse(
            reply.Leases.Select(ListedLeaseResponse.From)
        ));
    }
}

[Description("The settings of a new lease.")]
internal sealed record GrantLeaseBody(
    [property:
        IntegerRange(LeaseRules.MinTtlMs / 1000, LeaseRules.MaxTtlMs / 1000),
        Description("How long the lease lasts without a keep-alive.")
    ]
        long TtlSeconds
);

[Description("A lease. Its TTL can have a fraction if the lease was granted through gRPC.")]
internal sealed record LeaseResponse(string Id, double TtlSeconds)
{
    public static LeaseResponse From(ulong id, long ttlMs) => new(LeaseIdText.Format(id), ttlMs / 1000.0);
}

[Description("A lease with its owner.")]
internal sealed record ListedLeaseResponse(
    string Id,
    double TtlSeconds,
    [property: Description("The user who owns the lease, or null if there is no such user.")] string? User,
    [property: Description("The number of locks that the lease holds or waits for.")] uint LockCount
)
{
    public static ListedLeaseResponse From(Lease lease) =>
        new(LeaseIdText.Format(lease.Id), lease.TtlMs / 1000.0, RestJson.NullIfEmpty(lease.User), lease.LockCount);
}

[Description("One page of leases, oldest first.")]
internal sealed record LeaseListResponse(IEnumerable<ListedLeaseResponse> Leases);

[JsonSerializable(typeof(GrantLeaseBody))]
[JsonSerializable(typeof(LeaseResponse))]
[JsonSerializable(typeof(LeaseListResponse))]
internal sealed partial class LeaseJsonContext : JsonSerializerContext;
