using Ordo.Server.Http;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of the audit log.</summary>
internal static class AuditRoutes
{
    public static IEnumerable<RestRoute> All => [Route(Get, "/v1/audit", AuditOperations.List)];
}
