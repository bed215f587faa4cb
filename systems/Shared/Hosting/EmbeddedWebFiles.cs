using System.Reflection;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>Serves static web files from the embedded resources of an assembly.</summary>
internal static class EmbeddedWebFiles
{
    /// <summary>Creates a handler for each file, keyed by URL path.</summary>
    /// <param name="prefix">The prefix of the resource names, which is omitted from the paths.</param>
    /// <param name="connectSources">The <c>connect-src</c> value of the content security policy.</param>
    public static IReadOnlyDictionary<string, RequestDelegate> CreateHandlers(
        Assembly assembly,
        string prefix,
        string connectSources = "'self'"
    ) =>
        assembly
            .GetManifestResourceNames()
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(
                name => $"/{name[prefix.Length..]}",
                name => CreateHandler(assembly, name, BuildContentSecurityPolicy(connectSources))
            );

    /// <summary>
    /// Builds a policy that allows only same-origin scripts, styles and images, and prevents scripts from inserting
    /// strings as HTML.
    /// </summary>
    private static string BuildContentSecurityPolicy(string connectSources) =>
        $"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src {connectSources}; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; "
        + "trusted-types 'none'";

    private static RequestDelegate CreateHandler(Assembly assembly, string resource, string policy)
    {
        using var stream = assembly.GetManifestResourceStream(resource)!;
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        var etag = new EntityTagHeaderValue($"\"{Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(0, 8))}\"");
        _ = new FileExtensionContentTypeProvider().TryGetContentType(resource, out var contentType);
        return context =>
        {
            var headers = context.Response.Headers;
            headers.CacheControl = "no-cache";
            headers.ContentSecurityPolicy = policy;
            headers.XContentTypeOptions = "nosniff";
            // Let the browser send Referer to this server. Without TLS, that header is the only way to distinguish a
            // GET request of this page from a request that another site triggered.
            headers["Referrer-Policy"] = "same-origin";
            return Results.Bytes(bytes, contentType, entityTag: etag).ExecuteAsync(context);
        };
    }
}
