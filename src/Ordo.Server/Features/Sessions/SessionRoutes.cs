using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of client sessions, and of groups of requests.</summary>
internal static class SessionRoutes
{
    /// <summary>The largest valid group fits, even if JSON escapes every character of its strings.</summary>
    private const int MaxGroupBytes = 256 * 1024;

    public static IEnumerable<RestRoute> All =>
        [
            Route(Post, "/v1/sessions", SessionOperations.Create),
            Route(Delete, "/v1/sessions/{id}", SessionOperations.Delete),
            Route(Post, "/v1/sessions/{id}/acknowledge", SessionOperations.AcknowledgeResponses),
            Route(Post, "/v1/sequences/{name}/next-group", SessionOperations.NextGroup, MaxGroupBytes),
        ];
}
