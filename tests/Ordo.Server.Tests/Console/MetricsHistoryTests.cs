using System.Diagnostics.Metrics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Server.WebConsole;

namespace Ordo.Server.Tests.WebConsole;

public sealed class MetricsHistoryTests : IDisposable
{
    /// <summary>The maximum size of one hour of chart data.</summary>
    public const int MaxResponseBytes = 40_000;

    private readonly TestClock _clock = new();
    private readonly Meter _meter = new("Ordo");
    private readonly Histogram<double> _requestDurationHistogram;
    private readonly MetricsHistory _history;
    private long _issuedIdCount;
    private long _leaderId = 3;
    private bool _isMemberRunning = true;

    public MetricsHistoryTests()
    {
        _requestDurationHistogram = _meter.CreateHistogram<double>("ordo.request.duration");
        _meter.CreateObservableCounter("ordo.ids", () => CreateMeasurements(_issuedIdCount));
        _meter.CreateObservableCounter("ordo.messages", () => CreateMeasurements(2 * _issuedIdCount));
        _meter.CreateObservableGauge("ordo.leader", () => CreateMeasurements(_leaderId));
        _meter.CreateObservableGauge("ordo.backend.healthy", () => CreateMeasurements(1));
        _history = new MetricsHistory(_meter, _clock);

        // The first interval includes the replay of the log, and must not appear in any history.
        AdvanceClockOneSampleInterval();
    }

    public void Dispose()
    {
        _history.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public void Samples_rates_latency_and_leader_every_5_seconds()
    {
        _issuedIdCount = 50;
        for (var ms = 1; ms <= 100; ms++)
        {
            _requestDurationHistogram.Record(ms / 1000.0);
        }

        AdvanceClockOneSampleInterval();
        _isMemberRunning = false;
        AdvanceClockOneSampleInterval();
        (_isMemberRunning, _issuedIdCount, _leaderId) = (true, 51, 1);
        AdvanceClockOneSampleInterval();
        var json = GetHistoryJson();
        Assert.Equal("[10,0,0.2]", json["ids"]!.ToJsonString());
        Assert.Equal("[20,0,0.4]", json["messages"]!.ToJsonString());
        Assert.Equal("[3,0,1]", json["leader"]!.ToJsonString());
        Assert.InRange((double)json["p50Ms"]![0]!, 50, 57);
        Assert.InRange((double)json["p99Ms"]![0]!, 99, 112);
        Assert.Null(json["p50Ms"]![1]);
    }

    [Fact]
    public void Retains_only_the_last_hour()
    {
        for (var sample = 1; sample <= 760; sample++)
        {
            _issuedIdCount += 100_000_000_000 + sample;
            _requestDurationHistogram.Record(123.456789);
            AdvanceClockOneSampleInterval();
        }

        var json = GetHistoryJson();
        Assert.Equal(
            (720, 20_000_000_008.2, 20_000_000_152),
            (json["ids"]!.AsArray().Count, (double)json["ids"]![0]!, (double)json["ids"]![719]!)
        );
        Assert.InRange(json.ToJsonString().Length, 1000, MaxResponseBytes);
    }

    private void AdvanceClockOneSampleInterval() => _clock.Advance(TimeSpan.FromSeconds(5));

    private IEnumerable<Measurement<long>> CreateMeasurements(long value) => _isMemberRunning ? [new(value)] : [];

    private JsonNode GetHistoryJson() =>
        JsonSerializer.SerializeToNode(
            _history.GetHistory(),
            MetricsHistoryJsonContext.Default.MetricsHistoryResponse
        )!;
}
