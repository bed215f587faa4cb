using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Ordo.Client;

namespace Ordo.Server.Tests.Embedded;

/// <summary>A program with a member inside watches it with whatever it watches itself.</summary>
public sealed class EmbeddedMetricsTests : IAsyncDisposable
{
    private const int UniqueMemberId = 201; // No other test has it: a listener hears the members of all tests that run beside.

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
        await EmbeddedHostHarness.GetOrdoClient(host).GetSequence("orders").NextAsync(3, TestCancellationToken);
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

    /// <summary>Takes the last value of each metric of that member.</summary>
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
