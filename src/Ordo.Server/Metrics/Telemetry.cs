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
internal static class Telemetry
{
    private const string Requests = "Microsoft.AspNetCore.Hosting";
    private const string Runtime = "System.Runtime";

    /// <param name="collector">Where a collector is that wants the same; empty for none.</param>
    public static void Add(WebApplicationBuilder web, Meter member, OrdoMemberOptions options, string collector)
    {
        var telemetry = web
            .Services.AddOpenTelemetry()
            .WithMetrics(metrics =>
                metrics
                    .AddMeter(MemberMetrics.MeterName, Requests, Runtime, ProcessMetrics.MeterName)
                    .AddPrometheusExporter(exporter =>
                    {
                        exporter.ScopeInfoEnabled = false; // A label otel_scope_name on every line would split what was one series before.
                        exporter.TargetInfoEnabled = false;
                        exporter.ScrapeResponseCacheDurationMilliseconds = 0; // Whoever asks twice, before and after, wants to see the difference.
                    })
            );
        web.Services.ConfigureOpenTelemetryMeterProvider(
            (provider, metrics) =>
            {
                var own = provider.GetRequiredService<IMeterFactory>();
                metrics.AddView(instrument => IsShown(instrument, member, own) ? null : MetricStreamConfiguration.Drop);
            }
        );
        if (collector.Length > 0)
        {
            Collector.Configure(web.Configuration, collector);
            telemetry.ConfigureResource(resource => Collector.Describe(resource, options)).UseOtlpExporter();
        }
    }

    /// <summary>
    /// Meters are known to the whole process by their names: those of other members in it are not this member's.
    /// </summary>
    private static bool IsShown(Instrument instrument, Meter member, IMeterFactory own) =>
        instrument.Meter.Name switch
        {
            MemberMetrics.MeterName => instrument.Meter == member,
            Requests => instrument.Meter.Scope == own,
            Runtime => instrument.Name != "dotnet.gc.collections", // ProcessMetrics has it by the name that it had before.
            _ => true,
        };
}
