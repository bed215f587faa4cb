using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of leases.</summary>
internal static class LeaseRoutes
{
    public static IEnumerable<RestRoute> All =>
        [
            Route(Get, "/v1/leases", LeaseOperations.List),
            Route(Post, "/v1/leases", LeaseOperations.Create),
            Route(Get, "/v1/leases/{id}", LeaseOperations.Get),
            Route(Delete, "/v1/leases/{id}", LeaseOperations.Delete),
            Route(Post, "/v1/leases/{id}/keep-alive", LeaseOperations.KeepAlive),
            Route(Post, "/v1/leases/keep-alive", LeaseOperations.BatchKeepAlive),
            Route(Post, "/v1/leases/{id}/revoke", LeaseOperations.Revoke),
        ];
}
