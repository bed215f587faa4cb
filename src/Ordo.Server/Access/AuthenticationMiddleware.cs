using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Http;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>Middleware that authenticates each request and checks the <see cref="PermissionRequirement"/> of its endpoint.</summary>
/// <remarks>
/// This check rejects requests early, before their body is read. It is not the final decision, because the member's
/// users can be outdated. <see cref="Caller"/> describes where the final decision is made.
/// </remarks>
/// <param name="firstAdminToken">The token of the first admin of a new cluster, or empty.</param>
internal sealed class AuthenticationMiddleware(
    MemberHost host,
    string firstAdminToken,
    TimeSpan deadline,
    AuthenticationThrottle throttle
)
{
    private const string GrpcContentType = "application/grpc";

    private readonly IReadOnlyList<AccessUser> _usersBeforeFirstAdminCreated =
        firstAdminToken.Length == 0 ? [] : [CreateFirstAdmin(firstAdminToken)];

    /// <summary>Whether a quorum has confirmed this member's state since the process started.</summary>
    private volatile bool _hasCaughtUp;

    public MemberHost MemberHost => host;

    /// <summary>The users that this member has applied. Empty means that every client may do everything.</summary>
    /// <remarks>
    /// Until the first admin is created, the configured token is accepted, so that an operator can see the status
    /// of a cluster that has no quorum yet. It has no valid principal and cannot send commands.
    /// </remarks>
    public IReadOnlyList<AccessUser> Users =>
        host.Users is { Count: > 0 } users ? users : _usersBeforeFirstAdminCreated;

    public static AccessUser CreateFirstAdmin(string token) =>
        new("admin", HashToken(token), [new AccessRule(Permission.Admin, "")]);

    public static byte[] HashToken(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    public static bool IsGrpc(HttpRequest request) =>
        request.ContentType?.StartsWith(GrpcContentType, StringComparison.Ordinal) == true;

    public static void WriteDenial(HttpResponse response, bool isGrpc, HttpProblem problem)
    {
        if (!isGrpc)
        {
            problem.Write(response);
            return;
        }

        response.ContentType = GrpcContentType; // A gRPC response that consists of headers only.
        response.Headers["grpc-status"] = problem.StatusCode switch
        {
            StatusCodes.Status401Unauthorized or StatusCodes.Status429TooManyRequests => "16",
            StatusCodes.Status403Forbidden => "7",
            StatusCodes.Status503ServiceUnavailable => "14",
            _ => "4",
        };
        response.Headers["grpc-message"] = Uri.EscapeDataString(problem.Detail);
        response.Headers["ordo-reason"] = problem.ErrorCode;
    }

    public void Use(IApplicationBuilder app) =>
        app.Use(
            async (context, next) =>
            {
                var caller = new Caller(this, context);
                context.Features.Set(caller);
                if (
                    context.GetEndpoint() is not null
                    && await AuthenticateAndAuthorizeAsync(context, caller) is { } problem
                )
                {
                    WriteDenial(context.Response, IsGrpc(context.Request), problem);
                    return;
                }

                await next(context);
            }
        );

    /// <summary>Waits until this member has applied everything that was acknowledged before the call.</summary>
    /// <returns>Null on success, or the error if no quorum confirmed it in time.</returns>
    public async Task<HttpProblem?> WaitForReadBarrierAsync(TimeSpan timeout)
    {
        var outcome = await host.ReadAsync(_ => true, local: false, timeout);
        if (outcome.Failure is { } failure)
        {
            return HttpFrontEnd.ToProblem(failure);
        }

        _hasCaughtUp = true;
        return null;
    }

    /// <summary>Returns whether a request reads only this member's own view, which needs no quorum.</summary>
    private static bool IsLocalRead(HttpRequest request, PermissionRequirement requirement)
    {
        if (request.Path == "/ordo.v1.Cluster/Describe")
        {
            return true;
        }

        var isLocalDataRead = requirement.Permission == Permission.Read && request.Query["read"] == "local";
        return PermissionRequirement.IsGetOrHead(request)
            && (requirement.Permission == Permission.None || isLocalDataRead);
    }

    /// <summary>Returns null if the request may proceed, or the reason why it may not.</summary>
    private async ValueTask<HttpProblem?> AuthenticateAndAuthorizeAsync(HttpContext context, Caller caller)
    {
        var requirement = PermissionRequirement.FromHttpContext(context);
        if (requirement.AllowsUnauthenticated)
        {
            return null;
        }

        if (await WaitUntilUsersAreKnownAsync(context.Request, requirement) is { } unavailable)
        {
            return unavailable;
        }

        var name = requirement.GetResourceName(context.Request);
        var hasFailed = caller.HasCredentials && Users.Count > 0 && caller.User is null;
        if (hasFailed && !throttle.TryCountFailureWithinLimit(context.Connection.RemoteIpAddress))
        {
            await Task.Delay(AuthenticationThrottle.ThrottleDelay);
            return caller.User is null
                ? AuthenticationThrottle.TooManyFailuresProblem
                : caller.CheckPermission(requirement.Permission, name);
        }

        return await caller.CheckPermissionCatchingUpIfDeniedAsync(requirement.Permission, name);
    }

    /// <summary>Waits until a member that has just started knows the users. Returns the error if it cannot.</summary>
    private async ValueTask<HttpProblem?> WaitUntilUsersAreKnownAsync(
        HttpRequest request,
        PermissionRequirement requirement
    )
    {
        if (!await CompletesBeforeDeadlineAsync(host.UsersRecoveredTask))
        {
            return HttpProblem.Unavailable(
                "unavailable",
                "This member has not recovered its users yet. Retry in a moment."
            );
        }

        if (host.FirstAdminCreatedTask.IsCompleted && (_hasCaughtUp || !host.MayHaveUsers))
        {
            return null;
        }

        if (IsLocalRead(request, requirement))
        {
            // An operator needs the status most when there is no quorum, so the recovered users have to do then.
            await WaitForReadBarrierAsync(host.ElectionTimeoutMax);
            return null;
        }

        if (await WaitForReadBarrierAsync(deadline) is { } unavailable)
        {
            return unavailable;
        }

        return await CompletesBeforeDeadlineAsync(host.FirstAdminCreatedTask)
            ? null
            : HttpProblem.Unavailable("unavailable", ReadinessCheck.NoFirstAdminMessage);
    }

    private async ValueTask<bool> CompletesBeforeDeadlineAsync(Task task)
    {
        await task.WaitAsync(deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }
}
