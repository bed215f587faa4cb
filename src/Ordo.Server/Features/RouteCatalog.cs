using Microsoft.AspNetCore.Routing;
using Ordo.Server.Http;

namespace Ordo.Server.Features;

/// <summary>Lists the HTTP routes of all features.</summary>
internal static class RouteCatalog
{
    public static IReadOnlyList<RestRoute> All { get; } =
    [
        .. SequenceRoutes.All,
        .. RegisterRoutes.All,
        .. SessionRoutes.All,
        .. TopicRoutes.All,
        .. ConsumerRoutes.All,
        .. LeaseRoutes.All,
        .. LockRoutes.All,
        .. TreeRoutes.All,
        .. ClusterRoutes.All,
        .. UserRoutes.All,
        .. AuditRoutes.All,
    ];

    public static void Map(IEndpointRouteBuilder routes)
    {
        foreach (var route in All)
        {
            route.Map(routes);
        }
    }
}
