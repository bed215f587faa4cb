using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Ordo.Server.Http;

namespace Ordo.Server.Tests.Hosting;

/// <summary>
/// Fails the test if a route returns an error that is not declared for that route in the OpenAPI document.
/// </summary>
internal sealed class DocumentedErrorHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const string DocumentedErrorsHeader = "Test-Documented-Errors";

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var response = await base.SendAsync(request, cancellationToken);
        if (
            request.Method != HttpMethod.Head
            && response.Headers.TryGetValues(DocumentedErrorsHeader, out var documented)
        )
        {
            var code = (string?)JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellationToken))!["code"];
            Assert.Contains($"`{code}`", documented.Single(), StringComparison.Ordinal);
        }

        return response;
    }

    /// <summary>
    /// Adds a header to each error response. The header lists the error codes that the route declares for the
    /// response's HTTP status.
    /// </summary>
    internal sealed class ServerSide : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
            app =>
            {
                app.Use(
                    (context, inner) =>
                    {
                        context.Response.OnStarting(() => AddHeaderAsync(context));
                        return inner(context);
                    }
                );
                next(app);
            };

        private static Task AddHeaderAsync(HttpContext context)
        {
            if (context.Response.ContentType == Problem.ContentType && RestRoute.Find(context) is not null)
            {
                var responses = context.GetEndpoint()!.Metadata.OfType<IProducesResponseTypeMetadata>();
                var declared = responses.FirstOrDefault(response => response.StatusCode == context.Response.StatusCode);
                context.Response.Headers[DocumentedErrorsHeader] = declared?.Description ?? "None.";
            }

            return Task.CompletedTask;
        }
    }
}
