using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of client sessions.</summary>
internal static class SessionRoutes
{
    public static IEnumerable<RestRoute> All =>
        [
            Route(Post, "/v1/sessions", SessionOperations.Create),
            Route(Delete, "/v1/sessions/{id}", SessionOperations.Delete),
            Route(Post, "/v1/sessions/{id}/acknowledge", SessionOperations.AcknowledgeResponses),
        ];
}
