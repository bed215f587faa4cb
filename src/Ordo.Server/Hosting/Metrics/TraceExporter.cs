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
                                    requests.Filter = request => !IsMonitoringPath(request.Request.Path)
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

    public async ValueTask DisposeAsync() => await Task.WhenAny(Task.Run(sdk.Dispose), Task.Delay(FlushTimeout, clock));
}
