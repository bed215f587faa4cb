using System.Diagnostics.Metrics;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Server.Tests.Hosting;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Metrics;

public sealed class ConsumerMetricsTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private const string Topic = "/v1/topics/orders";

    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Each_metric_reports_the_50_worst_consumers_that_still_exist()
    {
        await _api.PublishBatchAsync(Topic, Enumerable.Repeat("order", 60));
        await Task.WhenAll(
            Enumerable.Range(1, 60).Select(lag => _api.PutAsync($"{Topic}/consumers/c{lag}?last={lag}", ""))
        );
        var ackId = (await _api.GetAsync($"{Topic}/consumers/c1/messages")).BodyJson["ackId"];
        var letter = $$"""{"ackId":"{{ackId}}","deadLetterTopic":"dead","attempts":1,"errorMessage":"Failed."}""";
        await _api.SendAsync("POST", $"{Topic}/consumers/c1/dead-letter", letter);
        await _api.PostAsync($"{Topic}/trim?before=3");

        await WaitForLagsAsync(lowest: 11);
        Assert.Contains(Format("trimmed", 60, 2), await ScrapeAsync("trimmed"));
        Assert.Contains(Format("dead_letters", 1, 1), await ScrapeAsync("dead_letters"));

        await _api.DeleteAsync($"{Topic}/consumers/c60");

        await WaitForLagsAsync(lowest: 10);
        var ages = await ScrapeAsync("lag_age_seconds");
        Assert.Equal(50, ages.Count);
        Assert.DoesNotContain(ages, line => line.EndsWith(" 0", StringComparison.Ordinal));
    }

    [Fact]
    public void A_step_reads_a_slow_disk_only_once_and_survives_damage()
    {
        var state = new OrdoState();
        foreach (var (topic, consumer) in new[] { ("a", "x"), ("a", "y"), ("b", "x") })
        {
            state.ApplyDuringRestore(new PublishCommand(topic, [new MessageContent(new byte[1])]), wallClockMs: 1);
            state.ApplyDuringRestore(new CreateConsumerCommand(topic, consumer, TopicStart.Oldest), wallClockMs: 1);
        }

        var tail = Assert.Single(state.FreezeHistory().Tails);
        var disk = new SlowHistory(tail.Items);
        state.History.AttachStore(disk);
        tail.MarkStored();
        state.History.ReleaseStoredTails();
        using var meter = new Meter(nameof(ConsumerMetricsTests));
        var metrics = new ConsumerMetrics(meter, isRunning: () => true);

        Assert.Equal([1, 2, 3, 3], Enumerable.Range(1, 4).Select(StepAndCountReads).ToList());

        state.History.AttachStore(new MemoryHistory());
        Assert.Equal(3, StepAndCountReads(minute: 5));

        int StepAndCountReads(int minute)
        {
            var time = new StepTime(default(Instant) + TimeSpan.FromMinutes(minute), WallClockUnixMs: 1);
            metrics.UpdateIfDue(state, isCaughtUp: true, time, clock: disk);
            return disk.ReadCount;
        }
    }

    private static string Format(string metric, int consumer, int value) =>
        $$"""ordo_consumer_{{metric}}{consumer="c{{consumer}}",topic="orders"} {{value}}""";

    private Task WaitForLagsAsync(int lowest) =>
        member.Clock.AdvanceUntilAsync(
            $"the 50 lags from {lowest} are reported",
            async () =>
                (await ScrapeAsync("lag")).SetEquals(
                    Enumerable.Range(lowest, 50).Select(lag => Format("lag", lag, lag))
                ),
            TestClockExtensions.LongStep
        );

    private async Task<HashSet<string>> ScrapeAsync(string metric)
    {
        var lines = (await _api.GetAsync("/metrics")).BodyText.Split('\n');
        return [.. lines.Where(line => line.StartsWith($"ordo_consumer_{metric}{{", StringComparison.Ordinal))];
    }

    /// <summary>A store with a clock that advances by one second for each read.</summary>
    private sealed class SlowHistory(MemoryHistory items) : TimeProvider, IHistoryReader
    {
        public int ReadCount { get; private set; }

        public override long GetTimestamp() => ReadCount * TimestampFrequency;

        public HistoryItem? Find(HistoryTable table, HistoryKey key)
        {
            ReadCount++;
            return items.Find(table, key);
        }

        public IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending) =>
            throw new NotSupportedException();

        public IEnumerable<HistoryItem> ReadAll(HistoryTable table) => throw new NotSupportedException();
    }
}
