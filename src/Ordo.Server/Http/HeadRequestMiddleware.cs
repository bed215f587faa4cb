using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Ordo.Server.Http;

/// <summary>
/// Lets every GET route also answer HEAD requests. The method is changed to GET for routing, and is then changed back
/// to HEAD so that Kestrel omits the response body.
/// </summary>
internal static class HeadRequestMiddleware
{
    private static readonly HeadRequestMarker Marker = new();

    public static void UseRoutingWithHeadAsGet(IApplicationBuilder app)
    {
        app.Use(next =>
            context =>
            {
                if (HttpMethods.IsHead(context.Request.Method))
                {
                    context.Features.Set(Marker);
                    context.Request.Method = HttpMethods.Get;
                }

                return next(context);
            }
        );
        app.UseRouting();
        app.Use(next =>
            context =>
            {
                if (context.Features.Get<HeadRequestMarker>() is not null)
                {
                    context.Request.Method = HttpMethods.Head;
                }

                return next(context);
            }
        );
    }

    private sealed class HeadRequestMarker;
}
