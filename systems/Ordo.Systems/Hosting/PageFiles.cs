using System.Reflection;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;

namespace Ordo.Systems.Hosting;

/// <summary>The files of a page that are embedded in a program.</summary>
public static class PageFiles
{
    /// <summary>What answers for each file, by its path.</summary>
    /// <param name="prefix">What stands before their names in the program.</param>
    /// <param name="connects">Whom the page may ask, as its content security policy names them.</param>
    public static IReadOnlyDictionary<string, RequestDelegate> Read(
        Assembly program,
        string prefix,
        string connects = "'self'"
    ) =>
        program
            .GetManifestResourceNames()
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(name => $"/{name[prefix.Length..]}", name => Load(program, name, Policy(connects)));

    /// <summary>
    /// The page loads nothing from elsewhere, runs no other script than its own, and never takes a text for markup.
    /// </summary>
    private static string Policy(string connects) =>
        $"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src {connects}; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private static RequestDelegate Load(Assembly program, string resource, string policy)
    {
        using var stream = program.GetManifestResourceStream(resource)!;
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        var tag = new EntityTagHeaderValue($"\"{Convert.ToHexStringLower(SHA256.HashData(bytes).AsSpan(0, 8))}\"");
        _ = new FileExtensionContentTypeProvider().TryGetContentType(resource, out var type);
        return context =>
        {
            var headers = context.Response.Headers;
            headers.CacheControl = "no-cache";
            headers.ContentSecurityPolicy = policy;
            headers.XContentTypeOptions = "nosniff";
            headers["Referrer-Policy"] = "same-origin"; // Without TLS, only Referer shows that a GET is the page's own.
            return Results.Bytes(bytes, type, entityTag: tag).ExecuteAsync(context);
        };
    }
}
