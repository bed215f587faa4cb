using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Metrics;

/// <summary>
/// Has OpenTelemetry gather what a member, its faces and the runtime measure, for /metrics and for a collector.
/// </summary>
internal static class TelemetrySetup
{
    private const string AspNetCoreMeterName = "Microsoft.AspNetCore.Hosting";
    private const string RuntimeMeterName = "System.Runtime";

    /// <param name="otlpEndpoint">Where a collector is that wants the same; empty for none.</param>
    public static void AddServices(
        WebApplicationBuilder builder,
        Meter memberMeter,
        OrdoMemberOptions options,
        string otlpEndpoint
    )
    {
        var telemetry = builder
            .Services.AddOpenTelemetry()
            .WithMetrics(metrics =>
                metrics
                    .AddMeter(MemberMetrics.MeterName, AspNetCoreMeterName, RuntimeMeterName, ProcessMetrics.MeterName)
                    .AddPrometheusExporter(exporter =>
                    {
                        exporter.ScopeInfoEnabled = false; // A label otel_scope_name on every line would split what was one series before.
                        exporter.TargetInfoEnabled = false;
                        exporter.ScrapeResponseCacheDurationMilliseconds = 0; // Whoever asks twice, before and after, wants to see the difference.
                    })
            );
        builder.Services.ConfigureOpenTelemetryMeterProvider(
            (provider, metrics) =>
            {
                var meterFactory = provider.GetRequiredService<IMeterFactory>();
                metrics.AddView(instrument =>
                    ShouldExport(instrument, memberMeter, meterFactory) ? null : MetricStreamConfiguration.Drop
                );
            }
        );
        if (otlpEndpoint.Length > 0)
        {
            OtlpConfiguration.Configure(builder.Configuration, otlpEndpoint);
            telemetry
                .ConfigureResource(resource => OtlpConfiguration.ConfigureResource(resource, options))
                .UseOtlpExporter();
        }
    }

    /// <summary>
    /// Meters are known to the whole process by their names: those of other members in it are not this member's.
    /// </summary>
    private static bool ShouldExport(Instrument instrument, Meter memberMeter, IMeterFactory meterFactory) =>
        instrument.Meter.Name switch
        {
            MemberMetrics.MeterName => instrument.Meter == memberMeter,
            AspNetCoreMeterName => instrument.Meter.Scope == meterFactory,
            RuntimeMeterName => instrument.Name != "dotnet.gc.collections", // ProcessMetrics has it by the name that it had before.
            _ => true,
        };
}
