using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Metrics;

/// <summary>
/// <c>GET /metrics</c>: what the member and its process measure, for Prometheus (docs/OPERATIONS.md).
/// </summary>
internal sealed class MetricsRoute(RequestDelegate exporter)
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        var exporter = routes.CreateApplicationBuilder().UseOpenTelemetryPrometheusScrapingEndpoint(_ => true).Build();
        var route = new MetricsRoute(exporter);
        routes
            .MapGet("/metrics", route.AnswerAsync)
            .NeedsRight(Right.None)
            .As(
                route.AnswerAsync,
                "metrics",
                "showMetrics",
                "What the member counts, for Prometheus.",
                Describe.Answers(200, "The figures.", "text/plain", Schemas.Text)
            );
    }

    /// <remarks>The exporter writes <c>name{} 1</c> where there is no label. Prometheus takes that for <c>name 1</c>,
    /// but scripts that take lines apart know the figures by the name alone.</remarks>
    private async Task AnswerAsync(HttpContext context)
    {
        var client = context.Response.Body;
        using var written = new MemoryStream();
        context.Response.Body = written;
        context.Request.Headers.AcceptEncoding = default;
        await exporter(context);
        context.Response.Body = client;
        await context.Response.WriteAsync(
            Encoding
                .UTF8.GetString(written.GetBuffer(), 0, (int)written.Length)
                .Replace("{} ", " ", StringComparison.Ordinal)
        );
    }
}
