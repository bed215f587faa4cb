using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Json;

namespace Ordo.Server.Http;

/// <summary>Serves <c>proto/openapi.json</c> to anyone.</summary>
internal static class OpenApiEndpoint
{
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/openapi/v1.json", [HttpMethods.Get, HttpMethods.Head], WriteAsync).AllowAnonymous();

    /// <remarks>The response is not flushed here, so that flow control can count its memory.</remarks>
    private static Task WriteAsync(HttpContext context)
    {
        using var document = typeof(OpenApiEndpoint).Assembly.GetManifestResourceStream("openapi.json")!;
        var output = context.Response.BodyWriter;
        context.Response.ContentType = ApiJson.ContentType;
        context.Response.ContentLength = document.Length;
        while (document.Position < document.Length)
        {
            output.Advance(document.Read(output.GetSpan()));
        }

        return Task.CompletedTask;
    }
}
