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
internal sealed partial class MetricsEndpoint(RequestDelegate exporter, MemberMetrics member)
{
    public static void Map(IEndpointRouteBuilder routes, MemberMetrics member)
    {
        var exporter = routes.CreateApplicationBuilder().UseOpenTelemetryPrometheusScrapingEndpoint(_ => true).Build();
        var endpoint = new MetricsEndpoint(exporter, member);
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
            var withoutUsers = HideUserNames(Encoding.UTF8.GetString(text), caller.User?.Name);
            text = Encoding.UTF8.GetBytes(HideConsumerNames(withoutUsers, caller));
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
        var quotas = member.Features.Quotas;
        return UserLabelRegex()
            .Replace(metrics, name =>
                name.Value == self ? self : $"#{quotas.FirstOrDefault(quota => quota.User == name.Value)?.UserId}"
            );
    }

    /// <summary>Does the same for the topics that the caller may not read, and for their consumers.</summary>
    private string HideConsumerNames(string metrics, Caller caller) =>
        ConsumerLabelsRegex()
            .Replace(metrics, labels =>
            {
                var topic = labels.Groups["topic"].Value;
                if (caller.CheckPermission(StateMachine.Permission.Read, topic) is null)
                {
                    return labels.Value;
                }

                var consumer = member.Consumers.GetPseudonym(topic, labels.Groups["consumer"].Value);
                return $"consumer=\"{consumer}\",topic=\"{member.Consumers.GetPseudonym(topic, topic)}\"";
            });

    [GeneratedRegex("consumer=\"(?<consumer>[^\"]+)\",topic=\"(?<topic>[^\"]+)\"")]
    private static partial Regex ConsumerLabelsRegex();

    [GeneratedRegex("(?<=[{,]user=\")[^\"]+")]
    private static partial Regex UserLabelRegex();
}
