using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of users.</summary>
internal static class UserRoutes
{
    /// <remarks>A permission on a prefix does not apply to the names of users.</remarks>
    public static IEnumerable<RestRoute> All => Routes.Select(route => route with { TargetParameter = null });

    private static RestRoute[] Routes =>
        [
            Route(Get, "/v1/users", UserOperations.List),
            Route(Put, "/v1/users/{name}", UserOperations.Create),
            Route(Get, "/v1/users/{name}", UserOperations.Get),
            Route(Patch, "/v1/users/{name}", UserOperations.Update),
            Route(Delete, "/v1/users/{name}", UserOperations.Delete),
            Route(Get, "/v1/current-user", UserOperations.GetCurrent),
        ];
}
