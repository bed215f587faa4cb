using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of locks.</summary>
internal static class LockRoutes
{
    public static IEnumerable<RestRoute> All =>
        [
            Route(Get, "/v1/locks", LockOperations.List),
            Route(Get, "/v1/locks/{name}", LockOperations.Get),
            Route(Get, "/v1/locks/{name}/watch", LockOperations.Watch),
            Route(Post, "/v1/locks/{name}/acquire", LockOperations.Acquire),
            Route(Get, "/v1/locks/{name}/grant", LockOperations.GetGrant),
            Route(Post, "/v1/locks/{name}/release", LockOperations.Release),
            Route(Delete, "/v1/locks/{name}/reservations", LockOperations.DeleteReservations),
        ];
}
