using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Server.WebConsole;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.WebConsole;

public sealed class RecentMetricsTests : IDisposable
{
    /// <summary>The maximum size of one hour of chart data.</summary>
    public const int MaxResponseBytes = 40_000;

    private readonly TestClock _clock = new();
    private readonly MemberMetrics _metrics = new();
    private readonly RecentMetrics _history;

    public RecentMetricsTests()
    {
        _history = new RecentMetrics(_metrics, _clock);
        SetLeader(3);

        // The first interval includes the replay of the log, and must not appear in any history.
        AdvanceClockOneSampleInterval();
    }

    public void Dispose()
    {
        _history.Dispose();
        _metrics.Dispose();
    }

    [Fact]
    public void Samples_rates_latency_and_leader_every_5_seconds()
    {
        RecordIdsAndTwiceAsManyMessages(50);
        for (var ms = 1; ms <= 100; ms++)
        {
            RecordRequest(TimeSpan.FromMilliseconds(ms));
        }

        AdvanceClockOneSampleInterval();
        _metrics.SetStatistics(null);
        AdvanceClockOneSampleInterval();
        SetLeader(1);
        RecordIdsAndTwiceAsManyMessages(1);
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
            RecordIdsAndTwiceAsManyMessages(1_000_000_000 + sample);
            RecordRequest(TimeSpan.FromSeconds(123.456789));
            AdvanceClockOneSampleInterval();
        }

        var json = GetHistoryJson();
        Assert.Equal(
            (720, 200_000_008.2, 200_000_152),
            (json["ids"]!.AsArray().Count, (double)json["ids"]![0]!, (double)json["ids"]![719]!)
        );
        Assert.InRange(json.ToJsonString().Length, 1000, MaxResponseBytes);
    }

    private void AdvanceClockOneSampleInterval() => _clock.Advance(TimeSpan.FromSeconds(5));

    private void SetLeader(int id) =>
        _metrics.SetStatistics(new MemberStats { LeaderId = id, IsBackendHealthy = true });

    private void RecordIdsAndTwiceAsManyMessages(int count) =>
        _metrics.Features.OnEvents([new IdsIssued("ids", count), new MessagesPublished("news", 1, 2 * count)], null!);

    private void RecordRequest(TimeSpan duration)
    {
        var startedAt = new Instant(0);
        _metrics.StepResponsesStartedAt = startedAt + duration;
        _metrics.RecordRequestDuration("next", error: null, startedAt);
    }

    private JsonNode GetHistoryJson() =>
        JsonSerializer.SerializeToNode(_history.GetHistory(), RecentMetricsJsonContext.Default.RecentMetricsResponse)!;
}
