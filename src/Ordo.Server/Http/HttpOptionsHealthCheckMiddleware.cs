using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Ordo.Server.Http;

/// <summary>Answers health checks that use the method OPTIONS, as those of HAProxy do by default.</summary>
internal static class HttpOptionsHealthCheckMiddleware
{
    /// <summary>
    /// Adds the middleware. It must come before routing, because it rewrites the method and path of a request.
    /// </summary>
    public static void Use(IApplicationBuilder app) =>
        app.Use(next =>
            context =>
            {
                var request = context.Request;

                // An OPTIONS request that names an origin is a CORS preflight request.
                if (!HttpMethods.IsOptions(request.Method) || request.Headers.Origin.Count > 0)
                {
                    return next(context);
                }

                // "OPTIONS *" has an empty path. Like "OPTIONS /", it asks only whether the server is running.
                if (request.Path.Value is null or "" or "/")
                {
                    request.Path = "/health/live";
                }

                if (request.Path.StartsWithSegments("/health", StringComparison.OrdinalIgnoreCase))
                {
                    request.Method = HttpMethods.Get;
                }

                return next(context);
            }
        );
}
