using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;

namespace Ordo.Server.WebConsole;

/// <summary>Serves the files of the web console, which are embedded in this assembly.</summary>
/// <remarks>The files contain no data of the cluster, so they need no credentials.</remarks>
internal static class ConsoleFiles
{
    private const string Folder = "console/";
    private const string PageName = Folder + "index.html";

    private static readonly object EndpointMarker = new();
    private static readonly Lazy<string> ContentSecurityPolicy = new(CreateContentSecurityPolicy);

    public static void MapEndpoints(IEndpointRouteBuilder routes)
    {
        var names = typeof(ConsoleFiles).Assembly.GetManifestResourceNames();
        foreach (var name in names.Where(name => name.StartsWith(Folder, StringComparison.Ordinal)))
        {
            // A build on Windows puts backslashes in the names.
            var path = name == PageName ? "/" : $"/{name.Replace('\\', '/')}";
            var file = new Lazy<IResult>(() => CreateResult(name));
            routes
                .MapMethods(path, [HttpMethods.Get, HttpMethods.Head], context => SendAsync(context, file.Value))
                .AllowAnonymous()
                .WithMetadata(EndpointMarker);
        }
    }

    /// <summary>Returns whether routing has matched one of the console's files.</summary>
    public static bool IsRequested(HttpContext context) =>
        context.GetEndpoint()?.Metadata.Contains(EndpointMarker) == true;

    private static Task SendAsync(HttpContext context, IResult file)
    {
        var headers = context.Response.Headers;
        headers.CacheControl = "no-cache";
        headers.ContentSecurityPolicy = ContentSecurityPolicy.Value;
        headers.XContentTypeOptions = "nosniff";
        return file.ExecuteAsync(context);
    }

    private static IResult CreateResult(string name)
    {
        var bytes = Read(name);
        new FileExtensionContentTypeProvider().TryGetContentType(name, out var contentType);
        var tag = new EntityTagHeaderValue($"\"{Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(0, 8))}\"");
        return Results.Bytes(bytes, $"{contentType}; charset=utf-8", entityTag: tag);
    }

    /// <remarks>
    /// The page may load only from this member. Its one inline script is the import map, which is allowed by its hash.
    /// Trusted Types makes the browser refuse to parse any string as HTML.
    /// </remarks>
    private static string CreateContentSecurityPolicy()
    {
        var page = Encoding.UTF8.GetString(Read(PageName));
        var importMap = page.Split("<script type=\"importmap\">")[1].Split("</script>")[0];
        var hash = Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(importMap)));
        return $"default-src 'none'; script-src 'self' 'sha256-{hash}'; style-src 'self'; img-src 'self'; "
            + "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
            + "require-trusted-types-for 'script'";
    }

    private static byte[] Read(string name)
    {
        using var stream = typeof(ConsoleFiles).Assembly.GetManifestResourceStream(name)!;
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }
}
