using Ordo.Server.Tests.Hosting;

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
}
