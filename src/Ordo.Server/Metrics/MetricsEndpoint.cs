using System.Buffers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;

namespace Ordo.Server.Metrics;

/// <summary>
/// Serves the metrics of the member and its process at <c>GET /metrics</c>, in the Prometheus format.
/// </summary>
internal sealed class MetricsEndpoint(RequestDelegate exporter)
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        var exporter = routes.CreateApplicationBuilder().UseOpenTelemetryPrometheusScrapingEndpoint(_ => true).Build();
        var endpoint = new MetricsEndpoint(exporter);
        routes
            .MapGet("/metrics", (HttpRequest request) => endpoint.HandleAsync(request.HttpContext))
            .RequireAnyUser()
            .Produces<string>(contentType: "text/plain")
            .WithTags("metrics")
            .WithName("getMetrics")
            .WithSummary("Get the member's metrics in the Prometheus format");
    }

    /// <remarks>
    /// The exporter writes <c>name{} 1</c> for a metric without labels. This method removes the empty braces, so that
    /// scripts can match a metric by its name alone. Prometheus accepts both forms.
    /// </remarks>
    private async Task HandleAsync(HttpContext context)
    {
        var originalBody = context.Response.Body;
        using var buffer = new MemoryStream();
        context.Response.Body = buffer;
        context.Request.Headers.AcceptEncoding = default;
        await exporter(context);
        context.Response.Body = originalBody;
        var text = buffer.GetBuffer().AsSpan(0, (int)buffer.Length);
        while (text.IndexOf("{} "u8) is >= 0 and var braces)
        {
            context.Response.BodyWriter.Write(text[..braces]);
            text = text[(braces + "{}".Length)..];
        }

        context.Response.BodyWriter.Write(text);
    }
}
