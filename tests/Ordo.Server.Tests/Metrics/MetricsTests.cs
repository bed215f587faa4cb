using System.Globalization;
using System.Text.RegularExpressions;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Metrics;

public sealed partial class MetricsTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Metrics_reflect_the_executed_requests()
    {
        await _api.PutAsync("/v1/sequences/counted", """{"start":9223372036854775000,"step":100}""");
        await _api.PostAsync("/v1/sequences/counted/next?count=7", ("Idempotency-Key", "k"));
        await _api.PostAsync("/v1/sequences/counted/next?count=7", ("Idempotency-Key", "k"));
        var metrics = await ReadMetricsAsync();
        Assert.Equal(7, metrics["ordo_ids_total"]);
        Assert.Equal((1, 1, 1), (metrics["ordo_running"], metrics["ordo_sequences"], metrics["ordo_idempotency_keys"]));
        Assert.Equal((1, 0), (metrics["ordo_role{role=\"leader\"}"], metrics["ordo_role{role=\"follower\"}"]));
        Assert.Equal(metrics["ordo_commit_index"], metrics["ordo_applied_index"]);
        Assert.Equal((1, 3), (metrics["ordo_leader"], metrics["ordo_position"]));
        Assert.InRange(metrics["ordo_flushes_total"], 1, 100);
        Assert.InRange(metrics["process_resident_memory_bytes"], 1e6, 1e10);
        Assert.InRange(metrics["ordo_disk_free_bytes"], 1, 1e18);
        Assert.Equal(
            1,
            metrics.Single(metric => metric.Key.StartsWith("ordo_disk_info{fstype=", StringComparison.Ordinal)).Value
        );
        Assert.Equal(0, metrics["ordo_connections_rejected_total"]);
        Assert.True(metrics["process_cpu_seconds_total"] > 0 && metrics["dotnet_gc_allocated_bytes_total"] > 0);
        Assert.True(metrics["dotnet_gc_collections_total{gc_heap_generation=\"gen2\"}"] >= 0);
    }

    [Fact]
    public async Task Output_is_valid_Prometheus_text_format()
    {
        var response = await _api.GetAsync("/metrics");
        Assert.Equal(
            "text/plain; version=0.0.4; charset=utf-8",
            response.RawResponse.Content.Headers.ContentType!.ToString()
        );
        foreach (var line in response.BodyText.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            Assert.Matches(MetricLineRegex(), line);
        }
    }

    /// <summary>
    /// Sends the same Accept header as Prometheus. That header allows dots in metric names, but the member must still
    /// use underscores.
    /// </summary>
    [Fact]
    public async Task OpenMetrics_format_uses_the_same_metric_names()
    {
        const string Accept =
            "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,text/plain;version=0.0.4;q=0.3,*/*;q=0.2";
        var plainResponse = await _api.GetAsync("/metrics");
        var preferred = await _api.SendAsync("GET", "/metrics", headers: ("Accept", Accept));
        Assert.Equal("application/openmetrics-text", preferred.MediaType);
        Assert.Empty(GetMetricNames(plainResponse.BodyText).Except(GetMetricNames(preferred.BodyText)));

        static IEnumerable<string> GetMetricNames(string text) =>
            text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Where(line => line[0] != '#')
                .Select(line => line.Split(' ', '{')[0]);
    }

    private async Task<Dictionary<string, double>> ReadMetricsAsync() =>
        (await _api.GetAsync("/metrics"))
            .BodyText.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(line => line[0] != '#')
            .Select(line => line.Replace("{}", "", StringComparison.Ordinal).Split(' '))
            .ToDictionary(parts => parts[0], parts => double.Parse(parts[1], CultureInfo.InvariantCulture));

    [GeneratedRegex(
        """^(# (HELP|TYPE) [a-z_]+ .+|[a-z_]+(\{([a-z_]+="[^"]*"(,[a-z_]+="[^"]*")*)?\})? -?[0-9.]+(E[+-]?[0-9]+)?)$""",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: RegexDefaults.TimeoutMs
    )]
    private static partial Regex MetricLineRegex();
}
