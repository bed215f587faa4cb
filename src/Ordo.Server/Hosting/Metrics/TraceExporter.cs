using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Trace;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Metrics;

/// <summary>Sends the spans of this process to the collector, if there is one.</summary>
/// <remarks>
/// An activity listener receives the spans of all members in the process. The process therefore has a single exporter,
/// and a tag identifies the member.
/// </remarks>
internal sealed class TraceExporter(OpenTelemetrySdk sdk, TimeProvider clock) : IAsyncDisposable
{
    /// <summary>Limits the final export, so that an unresponsive collector cannot block the shutdown.</summary>
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    public static TraceExporter? Start(OrdoMemberOptions options)
    {
        var endpoint = OtlpConfiguration.GetEndpoint(options);
        return endpoint.Length == 0
            ? null
            : new TraceExporter(
                OpenTelemetrySdk.Create(telemetry =>
                {
                    var configuration = new ConfigurationBuilder();
                    OtlpConfiguration.Configure(configuration, endpoint);
                    telemetry.Services.AddSingleton<IConfiguration>(configuration.Build());
                    telemetry
                        .ConfigureResource(resource => OtlpConfiguration.ConfigureResource(resource, options))
                        .WithTracing(traces =>
                            traces
                                .AddSource(MemberMetrics.MeterName)
                                .AddAspNetCoreInstrumentation(requests =>
                                    requests.Filter = http =>
                                        !IsMonitoringPath(http.Request.Path) && !IsUntracedRpc(http.Request)
                                )
                        )
                        .UseOtlpExporter();
                }),
                options.Clock
            );
    }

    /// <summary>Identifies health checks and scrapes, whose traces would flood the collector.</summary>
    private static bool IsMonitoringPath(PathString path) =>
        path.StartsWithSegments("/health", StringComparison.Ordinal) || path == "/metrics";

    /// <summary>
    /// Identifies gRPC calls outside any trace. Most are the probes, polls and keep-alives of client libraries.
    /// </summary>
    private static bool IsUntracedRpc(HttpRequest request) =>
        request.Headers.TraceParent.Count == 0
        && request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) == true;

    public async ValueTask DisposeAsync() => await Task.WhenAny(Task.Run(sdk.Dispose), Task.Delay(FlushTimeout, clock));
}
