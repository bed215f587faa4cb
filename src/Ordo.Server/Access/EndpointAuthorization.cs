using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>Lets endpoints declare what they require, and denies those that declare nothing.</summary>
/// <remarks>
/// ASP.NET Core's authentication and authorization are not used. They would create a service scope, a principal and a
/// policy evaluation for each request, only to ask the <see cref="Caller"/>.
/// </remarks>
internal static class EndpointAuthorization
{
    private static readonly OperationError UndeclaredEndpointError = new(
        OrdoErrorCode.Forbidden,
        "No client may call this endpoint, because the server's code does not specify which permission "
            + "the endpoint requires."
    );

    /// <summary>Adds the middleware. It must follow routing and <see cref="CallerMiddleware"/>.</summary>
    public static void Use(IApplicationBuilder app) => app.Use(next => context => AuthorizeAsync(context, next));

    /// <inheritdoc cref="PermissionRequirement"/>
    public static TBuilder RequirePermission<TBuilder>(
        this TBuilder endpoint,
        Permission permission,
        Func<HttpContext, bool> isLocalRead
    )
        where TBuilder : IEndpointConventionBuilder =>
        endpoint.WithMetadata(new PermissionRequirement(permission, isLocalRead));

    /// <summary>
    /// Allows any authenticated user to call an endpoint, even while there is no quorum. Use this method only for
    /// endpoints that report on this member itself, such as its metrics.
    /// </summary>
    public static TBuilder RequireAnyUser<TBuilder>(this TBuilder endpoint)
        where TBuilder : IEndpointConventionBuilder =>
        endpoint.RequirePermission(Permission.None, isLocalRead: _ => true);

    private static Task AuthorizeAsync(HttpContext context, RequestDelegate next)
    {
        // A request that matches no route continues, so that it receives status 404 or 405.
        if (context.GetEndpoint() is not RouteEndpoint { Metadata: var metadata })
        {
            return next(context);
        }

        if (metadata.GetMetadata<PermissionRequirement>() is { } requirement)
        {
            return CheckAsync(context, requirement, next);
        }

        return metadata.GetMetadata<IAllowAnonymous>() is null
            ? DenialResponse.WriteAsync(context, UndeclaredEndpointError)
            : next(context);
    }

    private static async Task CheckAsync(HttpContext context, PermissionRequirement requirement, RequestDelegate next)
    {
        if (await requirement.CheckAsync(context) is not { } denial)
        {
            await next(context);
            return;
        }

        if (denial.IsDenial)
        {
            var log = context.RequestServices.GetRequiredService<OperationHost>().Member.SecurityLog;
            var action = context.FindOperation()?.Rpc.Name ?? "Other";
            log.Write(context.GetCaller().Source, action, denial.Code, denial.Message);
        }

        await DenialResponse.WriteAsync(context, denial);
    }
}
