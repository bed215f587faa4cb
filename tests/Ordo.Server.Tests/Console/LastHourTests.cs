using System.Diagnostics.Metrics;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Ordo.Server.WebConsole;

namespace Ordo.Server.Tests.WebConsole;

public sealed class LastHourTests : IDisposable
{
    /// <summary>What the charts of a whole hour take, however much happened.</summary>
    public const int MostBytes = 30_000;

    private readonly FakeTimeProvider _time = new();
    private readonly Meter _meter = new("Ordo");
    private readonly Histogram<double> _duration;
    private readonly LastHour _hour;
    private long _ids;
    private long _leader = 3;
    private bool _runs = true;

    public LastHourTests()
    {
        _duration = _meter.CreateHistogram<double>("ordo.request.duration");
        _meter.CreateObservableCounter("ordo.ids", () => Told(_ids));
        _meter.CreateObservableCounter("ordo.messages", () => Told(2 * _ids));
        _meter.CreateObservableGauge("ordo.leader", () => Told(_leader));
        _hour = new LastHour(_meter, _time);
    }

    public void Dispose()
    {
        _hour.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public async Task Each_ten_seconds_have_their_rates_their_latency_and_their_leader()
    {
        _ids = 50;
        for (var ms = 1; ms <= 100; ms++)
        {
            _duration.Record(ms / 1000.0);
        }

        Pass();
        _runs = false;
        Pass();
        (_runs, _ids, _leader) = (true, 51, 1);
        Pass();
        var shown = await ShownAsync();
        Assert.Equal("[5,0,0.1]", shown["ids"]!.ToJsonString());
        Assert.Equal("[10,0,0.2]", shown["messages"]!.ToJsonString());
        Assert.Equal("[3,0,1]", shown["leader"]!.ToJsonString());
        Assert.InRange((double)shown["p50Ms"]![0]!, 50, 57);
        Assert.InRange((double)shown["p99Ms"]![0]!, 99, 112);
        Assert.Null(shown["p50Ms"]![1]);
    }

    [Fact]
    public async Task An_hour_is_kept_and_nothing_older()
    {
        for (var sample = 1; sample <= 400; sample++)
        {
            _ids += 100_000_000_000 + sample;
            _duration.Record(123.456789);
            Pass();
        }

        var shown = await ShownAsync();
        Assert.Equal(
            (360, 10_000_000_004.1, 10_000_000_040),
            (shown["ids"]!.AsArray().Count, (double)shown["ids"]![0]!, (double)shown["ids"]![359]!)
        );
        Assert.InRange(shown.ToJsonString().Length, 1000, MostBytes);
    }

    private void Pass() => _time.Advance(TimeSpan.FromSeconds(10));

    private IEnumerable<Measurement<long>> Told(long value) => _runs ? [new(value)] : [];

    private async Task<JsonNode> ShownAsync()
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Response = { Body = body } };
        await _hour.AnswerAsync(context);
        await context.Response.CompleteAsync();
        return JsonNode.Parse(body.ToArray())!;
    }
}
