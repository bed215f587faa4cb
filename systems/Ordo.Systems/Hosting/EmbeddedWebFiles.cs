using System.Reflection;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;

namespace Ordo.Systems.Hosting;

/// <summary>The files of a page that are embedded in a program.</summary>
public static class EmbeddedWebFiles
{
    /// <summary>What answers for each file, by its path.</summary>
    /// <param name="prefix">What stands before their names in the program.</param>
    /// <param name="connectSources">Whom the page may ask, as its content security policy names them.</param>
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
    /// The page loads nothing from elsewhere, runs no other script than its own, and never takes a text for markup.
    /// </summary>
    private static string BuildContentSecurityPolicy(string connectSources) =>
        $"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src {connectSources}; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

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
            headers["Referrer-Policy"] = "same-origin"; // Without TLS, only Referer shows that a GET is the page's own.
            return Results.Bytes(bytes, contentType, entityTag: etag).ExecuteAsync(context);
        };
    }
}
