using System.Buffers;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;

namespace Ordo.Server.Http;

/// <summary>Serves the OpenAPI document to anyone.</summary>
/// <remarks>
/// The endpoint of ASP.NET Core generates the document for each request, which is too expensive to offer without
/// credentials. Only the server's URL depends on the request, so everything else is generated once.
/// </remarks>
internal static class OpenApiEndpoint
{
    public const string DocumentName = "v1";

    public static void Map(IEndpointRouteBuilder routes)
    {
#pragma warning disable VSTHRD011 // Task.Run keeps the generation independent of the first caller's context.
        var document = new Lazy<Task<byte[]>>(() => Task.Run(() => GenerateAsync(routes.ServiceProvider)));
#pragma warning restore VSTHRD011
        routes
            .MapGet($"/openapi/{DocumentName}.json", async context => Write(context, await document.Value))
            .AllowAnonymous();
    }

    private static async Task<byte[]> GenerateAsync(IServiceProvider services)
    {
        var provider = services.GetRequiredKeyedService<IOpenApiDocumentProvider>(DocumentName);
        var document = await provider.GetOpenApiDocumentAsync();
        document.Servers = null;
        return Encoding.UTF8.GetBytes(await document.SerializeAsJsonAsync(OpenApiSpecVersion.OpenApi3_1));
    }

    /// <summary>Writes the document, with the field <c>servers</c> inserted before its closing brace.</summary>
    private static void Write(HttpContext context, byte[] document)
    {
        var url = JsonEncodedText.Encode($"{context.Request.Scheme}://{context.Request.Host}");
        var output = context.Response.BodyWriter;
        context.Response.ContentType = RestJson.ContentType;
        output.Write(document.AsSpan(..^1).TrimEnd((byte)'\n'));
        Encoding.UTF8.GetBytes($",\n  \"servers\": [{{ \"url\": \"{url}\" }}]\n}}", output);
    }
}
