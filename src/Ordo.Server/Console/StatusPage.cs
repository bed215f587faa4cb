using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Ordo.Server.WebConsole;

/// <summary>Serves the static files of the status page and the register page.</summary>
internal static class StatusPage
{
    /// <summary>Allows the pages to load scripts and other resources only from this member.</summary>
    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "frame-ancestors 'none'";

    public static void MapEndpoints(IEndpointRouteBuilder routes)
    {
        MapEmbeddedAsset(routes, "/", "status.html", "text/html; charset=utf-8");
        MapEmbeddedAsset(routes, "/api.js", "api.js", "text/javascript; charset=utf-8");
        MapEmbeddedAsset(routes, "/status.js", "status.js", "text/javascript; charset=utf-8");
        MapEmbeddedAsset(routes, "/charts.js", "charts.js", "text/javascript; charset=utf-8");
        MapEmbeddedAsset(routes, "/registers", "registers.html", "text/html; charset=utf-8");
        MapEmbeddedAsset(routes, "/registers.js", "registers.js", "text/javascript; charset=utf-8");
        MapEmbeddedAsset(routes, "/status.css", "status.css", "text/css; charset=utf-8");
        MapEmbeddedAsset(routes, "/favicon.svg", "favicon.svg", "image/svg+xml");
    }

    /// <summary>Returns whether routing has matched one of the static files of the pages.</summary>
    public static bool IsStaticAssetRequest(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<StaticAssetEndpointMarker>() is not null;

    private static void MapEmbeddedAsset(IEndpointRouteBuilder routes, string path, string file, string contentType)
    {
        var asset = new Lazy<StaticAsset>(() => LoadAsset(file));
        routes
            .MapGet(path, context => SendAssetAsync(context, asset.Value, contentType))
            .AllowAnonymous()
            .WithMetadata(new StaticAssetEndpointMarker());
    }

    private static StaticAsset LoadAsset(string file)
    {
        using var stream = typeof(StatusPage).Assembly.GetManifestResourceStream(file)
            ?? throw new InvalidOperationException(
                $"The status page file {file} is missing from the embedded resources of the assembly."
            );
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return new StaticAsset(bytes, $"\"{Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(0, 8))}\"");
    }

    private static async Task SendAssetAsync(HttpContext context, StaticAsset asset, string contentType)
    {
        // Redirect a path with a trailing slash to the path without it. Routing accepts both, but the slash would break
        // the relative URLs in the page.
        if (context.Request.Path.Value is ['/', .. var name, '/'])
        {
            context.Response.Redirect($"../{name}{context.Request.QueryString}");
            return;
        }

        var headers = context.Response.Headers;
        headers.ETag = asset.ETag;
        headers.CacheControl = "no-cache";
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        if (context.Request.Headers.IfNoneMatch == asset.ETag)
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        context.Response.ContentType = contentType;
        context.Response.ContentLength = asset.Bytes.Length;
        await context.Response.BodyWriter.WriteAsync(asset.Bytes);
    }

    private sealed class StaticAssetEndpointMarker;

    private sealed record StaticAsset(byte[] Bytes, string ETag);
}
