using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Access;

/// <summary>The permission that an endpoint needs. By default, GET needs read and other methods need admin.</summary>
/// <param name="OnEverything">
/// Whether the permission is needed on all names, and not only on the one in the path.
/// </param>
/// <param name="IsOpen">Whether the endpoint needs no authentication.</param>
internal sealed record Need(Right Right, bool OnEverything = false, bool IsOpen = false)
{
    private static readonly Need Read = new(Right.Read);
    private static readonly Need Admin = new(Right.Admin);

    /// <summary>Returns what the endpoint of a request needs.</summary>
    public static Need Of(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<Need>() ?? (IsGet(context.Request) ? Read : Admin);

    public static bool IsGet(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    /// <summary>Returns the name that the permission is needed on. An empty name stands for all names.</summary>
    public string NameIn(HttpRequest request) => OnEverything ? "" : request.RouteValues["name"] as string ?? "";
}

/// <summary>Declares the <see cref="Need"/> of an endpoint.</summary>
internal static class Needs
{
    public static TBuilder NeedsRight<TBuilder>(this TBuilder route, Right right, bool onEverything = false)
        where TBuilder : IEndpointConventionBuilder => route.WithMetadata(new Need(right, onEverything));

    /// <summary>Allows requests without authentication.</summary>
    public static TBuilder IsOpen<TBuilder>(this TBuilder route)
        where TBuilder : IEndpointConventionBuilder => route.WithMetadata(new Need(Right.None, IsOpen: true));
}
