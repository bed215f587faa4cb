using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Runtime;

namespace Ordo.Server.Metrics;

/// <summary>
/// Serves the metrics of the member and its process at <c>GET /metrics</c>, in the Prometheus format.
/// </summary>
internal sealed partial class MetricsEndpoint(RequestDelegate exporter, FeatureMetrics features)
{
    public static void Map(IEndpointRouteBuilder routes, FeatureMetrics features)
    {
        var exporter = routes.CreateApplicationBuilder().UseOpenTelemetryPrometheusScrapingEndpoint(_ => true).Build();
        var endpoint = new MetricsEndpoint(exporter, features);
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
        if (context.GetCaller() is { MaySeeOtherUsers: false } caller)
        {
            text = Encoding.UTF8.GetBytes(HideUserNames(Encoding.UTF8.GetString(text), caller.User?.Name));
        }

        while (text.IndexOf("{} "u8) is >= 0 and var braces)
        {
            context.Response.BodyWriter.Write(text[..braces]);
            text = text[(braces + "{}".Length)..];
        }

        context.Response.BodyWriter.Write(text);
    }

    /// <summary>
    /// Replaces the names of other users with their IDs. Omitting their time series instead would silently turn off the
    /// alerts of a scraper that has few permissions.
    /// </summary>
    private string HideUserNames(string metrics, string? self)
    {
        var quotas = features.Quotas;
        return UserLabelRegex()
            .Replace(metrics, name =>
                name.Value == self ? self : $"#{quotas.FirstOrDefault(quota => quota.User == name.Value)?.UserId}"
            );
    }

    [GeneratedRegex("(?<=[{,]user=\")[^\"]+")]
    private static partial Regex UserLabelRegex();
}
