using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Ordo.Client;

namespace Ordo.Server.Tests.Embedded;

/// <summary>A program with a member inside watches it with whatever it watches itself.</summary>
public sealed class WatchedProgramTests : IAsyncDisposable
{
    private const int Member = 201; // No other test has it: a listener hears the members of all tests that run beside.

    private readonly HostedPrograms _programs = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _programs.DisposeAsync();

    [Fact]
    public async Task Its_own_OpenTelemetry_gets_the_figures_of_the_member_by_the_name_of_the_meter()
    {
        var taken = new TakenMetrics();
        using var reader = new BaseExportingMetricReader(taken);
        using var telemetry = Sdk.CreateMeterProviderBuilder().AddMeter("Ordo").AddReader(reader).Build();
        var program = await _programs.StartAsync(configure: options => options.Member = Member);
        await HostedPrograms.ClientOf(program).Sequence("orders").NextAsync(3, Cancellation);
        telemetry.ForceFlush();
        Assert.Equal(3, taken.Of["ordo.ids"]);
        Assert.Equal(1, taken.Of["ordo.running"]);
        Assert.True(taken.Of.ContainsKey("ordo.disk.free"));
    }

    [Fact]
    public async Task A_listener_that_throws_ends_no_member()
    {
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter.Name == "Ordo" && instrument.Meter.Tags?.Contains(new("member", Member)) == true)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        var heard = 0;
        listener.SetMeasurementEventCallback<double>(
            (_, _, _, _) =>
            {
                heard++;
                throw new InvalidOperationException("A mistake of the program.");
            }
        );
        listener.Start();
        var orders = HostedPrograms
            .ClientOf(await _programs.StartAsync(configure: options => options.Member = Member))
            .Sequence("orders");
        Assert.Equal((1, 2), (await orders.NextAsync(Cancellation), await orders.NextAsync(Cancellation)));
        Assert.True(heard > 1);
    }

    /// <summary>Takes the last value of each metric of that member.</summary>
    private sealed class TakenMetrics : BaseExporter<Metric>
    {
        public ConcurrentDictionary<string, long> Of { get; } = [];

        public override ExportResult Export(in Batch<Metric> batch)
        {
            foreach (var metric in batch)
            {
                foreach (var point in metric.GetMetricPoints())
                {
                    if (
                        metric.MeterTags?.Contains(new("member", Member)) == true
                        && metric.MetricType is MetricType.LongSum or MetricType.LongGauge
                    )
                    {
                        Of[metric.Name] =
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
