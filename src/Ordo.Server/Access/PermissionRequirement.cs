using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>The permission that an endpoint needs. By default, GET needs read and other methods need admin.</summary>
/// <param name="AppliesToAllResources">
/// Whether the permission is needed on all names, and not only on the one in the path.
/// </param>
/// <param name="AllowsUnauthenticated">Whether the endpoint needs no authentication.</param>
internal sealed record PermissionRequirement(
    Permission Permission,
    bool AppliesToAllResources = false,
    bool AllowsUnauthenticated = false
)
{
    private static readonly PermissionRequirement ReadRequirement = new(Permission.Read);
    private static readonly PermissionRequirement AdminRequirement = new(Permission.Admin);

    /// <summary>Returns what the endpoint of a request needs.</summary>
    public static PermissionRequirement FromHttpContext(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<PermissionRequirement>()
        ?? (IsGetOrHead(context.Request) ? ReadRequirement : AdminRequirement);

    public static bool IsGetOrHead(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    /// <summary>Returns the name that the permission is needed on. An empty name stands for all names.</summary>
    public string GetResourceName(HttpRequest request) =>
        AppliesToAllResources ? "" : request.RouteValues["name"] as string ?? "";
}

/// <summary>Declares the <see cref="PermissionRequirement"/> of an endpoint.</summary>
internal static class PermissionRequirementExtensions
{
    public static TBuilder RequirePermission<TBuilder>(
        this TBuilder route,
        Permission permission,
        bool onAllNames = false
    )
        where TBuilder : IEndpointConventionBuilder =>
        route.WithMetadata(new PermissionRequirement(permission, onAllNames));

    /// <summary>Allows requests without authentication.</summary>
    public static TBuilder AllowUnauthenticated<TBuilder>(this TBuilder route)
        where TBuilder : IEndpointConventionBuilder =>
        route.WithMetadata(new PermissionRequirement(Permission.None, AllowsUnauthenticated: true));
}
