using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;

namespace Ordo.Server.Access;

/// <summary>Rejects a request whose <c>Ordo-Cluster-Id</c> header names another cluster.</summary>
/// <remarks>
/// Proxies and HTTP libraries reconnect without notice, so a client cannot check the cluster once per connection.
/// The check precedes authentication, because the other cluster may not know the user. It reveals no cluster ID.
/// </remarks>
internal static class ClusterIdMiddleware
{
    private const string Header = "Ordo-Cluster-Id";

    public static void Use(IApplicationBuilder app, MemberHost member) =>
        app.Use(next =>
            context =>
                Check(context.Request, member) is { } error ? DenialResponse.WriteAsync(context, error) : next(context)
        );

    private static OperationError? Check(HttpRequest request, MemberHost member)
    {
        if (!request.Headers.TryGetValue(Header, out var text))
        {
            return null;
        }

        if (!Guid.TryParse(text, out var expected))
        {
            return OperationError.Invalid($"Invalid header {Header}. Send the id that GET /v1/cluster returns.");
        }

        var actual = member.ClusterId;
        if (actual == Guid.Empty)
        {
            return new OperationError(
                OrdoErrorCode.Unavailable,
                "This member belongs to no cluster yet. Retry on another member."
            );
        }

        return actual == expected
            ? null
            : new OperationError(
                OrdoErrorCode.ClusterMismatch,
                $"This member does not belong to cluster {expected}. Correct the client's endpoints. A restored "
                    + "cluster has a new ID, so restart the application after a restore."
            );
    }
}
