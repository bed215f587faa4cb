using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Ordo.Client;

namespace Ordo.Server.Tests.Embedded;

/// <summary>An application can collect the metrics of its embedded member with its own telemetry.</summary>
[Kind(TestKind.RealTime)]
public sealed class EmbeddedMetricsTests : IAsyncDisposable
{
    // The metrics listener also receives the metrics of concurrent tests. No other test may use this member ID.
    private const int UniqueMemberId = 201;

    private readonly EmbeddedHostHarness _embeddedHostHarness = new();

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _embeddedHostHarness.DisposeAsync();

    [Fact]
    public async Task Host_OpenTelemetry_collects_member_metrics_by_meter_name()
    {
        var exporter = new FakeMetricExporter();
        using var reader = new BaseExportingMetricReader(exporter);
        using var meterProvider = Sdk.CreateMeterProviderBuilder().AddMeter("Ordo").AddReader(reader).Build();
        var host = await _embeddedHostHarness.StartHostAsync(configure: options => options.MemberId = UniqueMemberId);
        await EmbeddedHostHarness.GetOrdoClient(host).GetSequence("orders").NextRangeAsync(3, TestCancellationToken);
        meterProvider.ForceFlush();
        Assert.Equal(3, exporter.LastValues["ordo.ids"]);
        Assert.Equal(1, exporter.LastValues["ordo.running"]);
        Assert.True(exporter.LastValues.ContainsKey("ordo.disk.free"));
    }

    [Fact]
    public async Task Throwing_meter_listener_does_not_stop_the_member()
    {
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (
                    instrument.Meter.Name == "Ordo"
                    && instrument.Meter.Tags?.Contains(new("member", UniqueMemberId)) == true
                )
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        var measurementCount = 0;
        listener.SetMeasurementEventCallback<double>(
            (_, _, _, _) =>
            {
                measurementCount++;
                throw new InvalidOperationException("A mistake of the program.");
            }
        );
        listener.Start();
        var orders = EmbeddedHostHarness
            .GetOrdoClient(
                await _embeddedHostHarness.StartHostAsync(configure: options => options.MemberId = UniqueMemberId)
            )
            .GetSequence("orders");
        Assert.Equal(
            (1, 2),
            (await orders.NextAsync(TestCancellationToken), await orders.NextAsync(TestCancellationToken))
        );
        Assert.True(measurementCount > 1);
    }

    /// <summary>Records the latest value of each integer metric of the member under test.</summary>
    private sealed class FakeMetricExporter : BaseExporter<Metric>
    {
        public ConcurrentDictionary<string, long> LastValues { get; } = [];

        public override ExportResult Export(in Batch<Metric> batch)
        {
            foreach (var metric in batch)
            {
                foreach (var point in metric.GetMetricPoints())
                {
                    if (
                        metric.MeterTags?.Contains(new("member", UniqueMemberId)) == true
                        && metric.MetricType is MetricType.LongSum or MetricType.LongGauge
                    )
                    {
                        LastValues[metric.Name] =
                            metric.MetricType == MetricType.LongSum
                                ? point.GetSumLong()
                                : point.GetGaugeLastValueLong();
                    }
                }
            }

            return ExportResult.Success;
        }
    }
}
