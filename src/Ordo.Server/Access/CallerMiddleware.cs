using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Operations;

namespace Ordo.Server.Access;

/// <summary>Creates the <see cref="Caller"/> of a REST or gRPC request from its bearer token or certificate.</summary>
/// <remarks>
/// <see cref="HttpContext.User"/> is not set. No decision could rest on it, because a member may not know its users
/// yet, and a user can be revoked while a request is in progress. The caller looks its user up for each decision.
/// </remarks>
internal static class CallerMiddleware
{
    private const string BearerPrefix = "Bearer ";

    public static void Use(IApplicationBuilder app, Authenticator authenticator) =>
        app.Use(next =>
            context =>
            {
                context.Features.Set(CreateCaller(context, authenticator));
                return next(context);
            }
        );

    private static Caller CreateCaller(HttpContext context, Authenticator authenticator)
    {
        var connection = context.Connection;
        return new Caller(
            authenticator,
            GetBearerToken(context),
            connection.ClientCertificate,
            connection.RemoteIpAddress
        )
        {
            Api = context.GetEndpoint()?.Metadata.GetMetadata<Operation>() is null ? "http" : "grpc",
        };
    }

    private static string? GetBearerToken(HttpContext context)
    {
        var authorization = context.Request.Headers.Authorization.ToString();
        return
            authorization.StartsWith(BearerPrefix, StringComparison.OrdinalIgnoreCase)
            && authorization[BearerPrefix.Length..].Trim() is { Length: > 0 } token
            ? token
            : null;
    }
}
