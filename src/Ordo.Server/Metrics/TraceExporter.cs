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
/// Who listens to spans hears those of all members in the process: there is one for all, and each span names its
/// member.
/// </remarks>
internal sealed class TraceExporter(OpenTelemetrySdk sdk) : IAsyncDisposable
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1); // For what is not sent yet: a member ends within 5 s, whatever the collector does.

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
                })
            );
    }

    /// <summary>Who watches the member asks again and again, and would fill the collector with that.</summary>
    private static bool IsMonitoringPath(PathString path) =>
        path.StartsWithSegments("/health", StringComparison.Ordinal) || path == "/metrics";

    public async ValueTask DisposeAsync() => await Task.WhenAny(Task.Run(sdk.Dispose), Task.Delay(FlushTimeout));
}
