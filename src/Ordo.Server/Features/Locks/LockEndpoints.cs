using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>The routes that acquire, release and observe locks.</summary>
internal static class LockEndpoints
{
    private const string LeaseDescription = "The ID of your lease, from POST /v1/leases.";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapPost("/v1/locks/{name}", AcquireAsync)
            .Calls(LockOperations.Acquire)
            .WithName("acquireLock")
            .WithSummary("Acquire a lock, and get its fencing token")
            .WithDescription(
                "The request can be repeated. A lease that holds the lock gets the same token again. Waiters are "
                    + "served in order, and leave the queue when their wait ends or they disconnect. Waiting does "
                    + "not renew the lease."
            );
        routes
            .MapDelete("/v1/locks/{name}", ReleaseAsync)
            .Calls(LockOperations.Release)
            .WithName("releaseLock")
            .WithSummary("Release a lock, or remove a lease from its queue");
        routes
            .MapDelete("/v1/locks/{name}/reservations", DeleteReservationsAsync)
            .Calls(LockOperations.DeleteReservations)
            .WithName("deleteLockReservations")
            .WithSummary("Free a lock that former holders have reserved with holdAtLeast");
        routes
            .MapGet("/v1/locks/{name}", GetAsync)
            .Calls(LockOperations.Get)
            .WithName("getLock")
            .WithSummary("Get the holders and waiters of a lock, or wait for its holders to change")
            .WithDescription("A lock that is not in use has no holders. It is not an error to request such a lock.");
        routes
            .MapGet("/v1/locks", ListAsync)
            .Calls(LockOperations.List)
            .Produces<LockListResponse>()
            .WithName("listLocks")
            .WithSummary("List the locks that are in use, sorted by name in ordinal order")
            .WithDescription(
                "The member reads a long list in parts while it sends the response, so the list is not a "
                    + "snapshot. It may include changes made during the request."
            );
    }

    private static Task<JsonResult<LockGrantResponse>> AcquireAsync(
        string name,
        [Description(LeaseDescription)] string lease,
        [Description("How long to wait for the lock, such as 500ms or 30s, up to 1h.")] string? wait,
        [
            IntegerRange(1, LockRules.MaxHolders),
            Description("How many leases may hold the lock at once. The default is 1.")
        ]
            long? limit,
        [Description("A text of up to 1,024 bytes that observers can see, such as your address.")] string? value,
        [Description(
            "How long after the grant the lock stays taken, even if it is released or the lease ends, such as 5m, up "
                + "to 30d. The fencing token still ends with the holder."
        )]
            string? holdAtLeast,
        RestCall call
    )
    {
        var request = new AcquireLockRequest
        {
            Name = name,
            Acquisition = new LockAcquisition
            {
                Lease = LeaseIdText.Parse(lease),
                Limit = (uint)(limit ?? 0),
                Value = value ?? "",
                HoldAtLeastMs = DurationParameter.ParseMs(holdAtLeast, LockRules.MaxHoldAtLeastMs, nameof(holdAtLeast)),
            },
            WaitMs = DurationParameter.ParseMs(wait, LockOperations.MaxWaitMs),
        };
        return call.RunAsync(LockOperations.Acquire, request, grant => new LockGrantResponse(name, grant.Token));
    }

    private static Task<NoContentResult> ReleaseAsync(
        string name,
        [Description(LeaseDescription)] string lease,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            LockOperations.Release,
            new()
            {
                Name = name,
                Lease = LeaseIdText.Parse(lease),
                Session = session.Request,
            }
        );

    private static Task<NoContentResult> DeleteReservationsAsync(string name, SessionHeaders session, RestCall call) =>
        call.RunAsync(LockOperations.DeleteReservations, new() { Name = name, Session = session.Request });

    private static Task<JsonResult<LockResponse>> GetAsync(
        string name,
        [Description("How long to wait until the holders differ from `tokens`, such as 30s, up to 1h.")] string? wait,
        [Description("The tokens of the holders in the previous response, separated by commas.")] string? tokens,
        RestCall call
    )
    {
        var request = new GetLockRequest
        {
            Name = name,
            WaitMs = DurationParameter.ParseMs(wait, LockOperations.MaxWaitMs),
            KnownTokens = { ParseTokens(tokens ?? "") },
        };
        return call.RunAsync(LockOperations.Get, request, LockResponse.From);
    }

    private static IEnumerable<ulong> ParseTokens(string tokens) =>
        tokens
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(text =>
                ValueRule.TryParseNumber(text, out var token)
                    ? (ulong)token
                    : throw BindingException.InvalidValue(nameof(tokens), tokens, "fencing tokens separated by commas")
            );

    private static Task ListAsync(
        [Description("Lists only the names that sort after the given name.")] string? after,
        [IntegerRange(1), Description("The maximum number of locks to return. The default is all locks.")] long? limit,
        [Description(ListQuery.PrefixHelp)] string? prefix,
        [Description(ListQuery.ContainsHelp)] string? contains,
        RestCall call
    ) =>
        call.SendJsonListAsync(
            "locks",
            call.ListPagesAsync(
                LockOperations.List,
                new ListQuery(after, limit, prefix, contains),
                reply => reply.Locks,
                status => status.Name
            ),
            page => page.Select(LockResponse.Summarize)
        );
}

[Description("A lock that the lease now holds.")]
internal sealed record LockGrantResponse(
    string Name,
    [property: Description("The fencing token. It is greater than all earlier tokens of the lock.")] ulong Token
);

[Description("A lock. A list of locks omits `holders` and `waiters`.")]
internal sealed record LockResponse(
    string Name,
    [property: Description("How many leases may hold the lock at once, or 0 if the lock is not in use.")] uint Limit,
    [property: Description("The holder with the lowest token, or null if there is no holder.")]
        LockHolderResponse? Holder,
    uint HolderCount,
    uint WaiterCount,
    [property: Description(
        "The number of former holders whose leases were revoked. They count against the limit until their TTL "
            + "has passed."
    )]
        uint RevokedHolderCount,
    [property: Description(
        "The number of former holders whose `holdAtLeast` has not passed. They count against the limit."
    )]
        uint ReservationCount,
    [property: Description("When the first reservation ends, in UTC. Present only if there is one.")]
        string? ReservedUntil = null,
    [property: Description("The holders, in the order of their tokens.")]
        IEnumerable<LockHolderResponse>? Holders = null,
    [property: Description("The first 100 waiters, in the order in which they will be served.")]
        IEnumerable<LockWaiterResponse>? Waiters = null
)
{
    public static LockResponse From(LockStatus status) =>
        Summarize(status) with
        {
            Holders = status.Holders.Select(LockHolderResponse.From),
            Waiters = status.Waiters.Select(LockWaiterResponse.From),
        };

    public static LockResponse Summarize(LockStatus status) =>
        new(
            status.Name,
            status.Limit,
            status.Holders.Select(LockHolderResponse.From).FirstOrDefault(),
            status.HolderCount,
            status.WaiterCount,
            status.RevokedHolderCount,
            status.ReservationCount,
            RestJson.FormatTimeOrNull(status.ReservedUntilMs)
        );
}

[Description("A lease that holds a lock, with its fencing token and the value that it attached.")]
internal sealed record LockHolderResponse(
    string Lease,
    ulong Token,
    string Value,
    [property: Description(LockHolderResponse.RemainingHelp)] long RemainingMs
)
{
    public const string RemainingHelp =
        "An estimate of the time until the lease expires, unless it is renewed. Use it only for display.";

    public static LockHolderResponse From(LockParticipant holder) =>
        new(LeaseIdText.Format(holder.Lease), holder.Token, holder.Value, holder.RemainingMs);
}

[Description("A lease that waits for a lock, with the value that it attached.")]
internal sealed record LockWaiterResponse(
    string Lease,
    string Value,
    [property: Description(LockHolderResponse.RemainingHelp)] long RemainingMs
)
{
    public static LockWaiterResponse From(LockParticipant waiter) =>
        new(LeaseIdText.Format(waiter.Lease), waiter.Value, waiter.RemainingMs);
}

[Description("Locks in ordinal order of their names.")]
internal sealed record LockListResponse(IEnumerable<LockResponse> Locks);

[JsonSerializable(typeof(LockGrantResponse))]
[JsonSerializable(typeof(LockListResponse))]
internal sealed partial class LockJsonContext : JsonSerializerContext;
