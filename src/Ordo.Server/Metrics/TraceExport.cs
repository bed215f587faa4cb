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
internal sealed class TraceExport(OpenTelemetrySdk sdk) : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1); // For what is not sent yet: a member ends within 5 s, whatever the collector does.

    public static TraceExport? Start(OrdoMemberOptions options)
    {
        var endpoint = Collector.EndpointOf(options);
        return endpoint.Length == 0
            ? null
            : new TraceExport(
                OpenTelemetrySdk.Create(telemetry =>
                {
                    var configuration = new ConfigurationBuilder();
                    Collector.Configure(configuration, endpoint);
                    telemetry.Services.AddSingleton<IConfiguration>(configuration.Build());
                    telemetry
                        .ConfigureResource(resource => Collector.Describe(resource, options))
                        .WithTracing(traces =>
                            traces
                                .AddSource(MemberMetrics.MeterName)
                                .AddAspNetCoreInstrumentation(requests =>
                                    requests.Filter = request => !IsOfWatchers(request.Request.Path)
                                )
                        )
                        .UseOtlpExporter();
                })
            );
    }

    /// <summary>Who watches the member asks again and again, and would fill the collector with that.</summary>
    private static bool IsOfWatchers(PathString path) =>
        path.StartsWithSegments("/health", StringComparison.Ordinal) || path == "/metrics";

    public async ValueTask DisposeAsync() => await Task.WhenAny(Task.Run(sdk.Dispose), Task.Delay(Patience));
}
