using System.Diagnostics.Metrics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http;
using Ordo.Server.Runtime;

namespace Ordo.Server.WebConsole;

/// <summary>
/// Samples the member's metrics every five seconds, and keeps the last hour in memory for the web console.
/// </summary>
internal sealed class RecentMetrics : IDisposable
{
    private const int MaxSamples = 720;
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(5);

    private readonly MemberMetrics _metrics;
    private readonly TimeProvider _clock;
    private readonly MeterListener _meterListener = new();
    private readonly ITimer _sampleTimer;
    private readonly LatencyHistogram _latencies = new();
    private readonly Lock _lock = new();
    private readonly Queue<MetricsSample> _samples = new(MaxSamples);
    private (long Timestamp, long Ids, long Messages) _previousCounters;
    private bool _hasBeenHealthy;

    public RecentMetrics(MemberMetrics metrics, TimeProvider clock)
    {
        _metrics = metrics;
        _clock = clock;
        _meterListener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == metrics.Meter && instrument.Name == MemberMetrics.RequestDurationMetricName)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _meterListener.SetMeasurementEventCallback<double>((_, seconds, _, _) => _latencies.Add(seconds));
        _meterListener.Start();
        _previousCounters.Timestamp = clock.GetTimestamp();
        _sampleTimer = clock.CreateTimer(_ => RecordSample(), null, SampleInterval, SampleInterval);
    }

    /// <summary>The rates and latencies of one interval. The latencies are null if it had no requests.</summary>
    /// <param name="LeaderId">The leader at the end of the interval, or 0 if no leader was known.</param>
    private sealed record MetricsSample(
        double IdsPerSecond,
        double MessagesPerSecond,
        double? P50Ms,
        double? P99Ms,
        int LeaderId
    );

    /// <summary>Maps the endpoint that returns the samples. It belongs to the console, and not to the API.</summary>
    public void MapEndpoint(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/metrics/history", [HttpMethods.Get, HttpMethods.Head], WriteHistoryAsync).RequireAnyUser();

    private Task WriteHistoryAsync(HttpContext context)
    {
        var type = RecentMetricsJsonContext.Default.RecentMetricsResponse;
        context.Response.WriteJson(JsonSerializer.SerializeToUtf8Bytes(GetHistory(), type));
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        _sampleTimer.Dispose();
        _meterListener.Dispose();
    }

    private void RecordSample()
    {
        lock (_lock)
        {
            var statistics = _metrics.Statistics;
            var ids = _metrics.Features.IssuedIdCount;
            var messages = _metrics.Features.PublishedMessageCount;
            var timestamp = _clock.GetTimestamp();
            var seconds = _clock.GetElapsedTime(_previousCounters.Timestamp, timestamp).TotalSeconds;
            var latency = _latencies.GetPercentilesAndReset();
            if (_samples.Count == MaxSamples)
            {
                _samples.Dequeue();
            }

            // A starting member replays its log, which would look like a burst of new IDs.
            if (_hasBeenHealthy)
            {
                _samples.Enqueue(
                    new MetricsSample(
                        (ids - _previousCounters.Ids) / seconds,
                        (messages - _previousCounters.Messages) / seconds,
                        latency?.P50Ms,
                        latency?.P99Ms,
                        statistics?.LeaderId ?? 0
                    )
                );
            }

            _hasBeenHealthy |= statistics is { IsBackendHealthy: true };
            _previousCounters = (timestamp, ids, messages);
        }
    }

    internal RecentMetricsResponse GetHistory()
    {
        List<MetricsSample> samples;
        lock (_lock)
        {
            samples = [.. _samples];
        }

        return new RecentMetricsResponse(
            SampleInterval.TotalMilliseconds,
            GetSeries(sample => sample.IdsPerSecond),
            GetSeries(sample => sample.MessagesPerSecond),
            GetSeries(sample => sample.P50Ms),
            GetSeries(sample => sample.P99Ms),
            GetSeries(sample => sample.LeaderId)
        );

        IEnumerable<double?> GetSeries(Func<MetricsSample, double?> getValue) =>
            samples.Select(sample => getValue(sample) is { } value ? Math.Round(value, 2) : (double?)null);
    }
}

/// <summary>Samples at a fixed interval, oldest first. The last one is at most one interval old.</summary>
/// <param name="Ids">The IDs that the whole cluster issued per second.</param>
/// <param name="Messages">The messages that the whole cluster published per second.</param>
/// <param name="P50Ms">The median latency of this member's requests, or null without requests.</param>
/// <param name="P99Ms">The 99th percentile of the same latencies.</param>
/// <param name="Leader">The ID of the leader, or 0 if no leader was known.</param>
internal sealed record RecentMetricsResponse(
    double IntervalMs,
    IEnumerable<double?> Ids,
    IEnumerable<double?> Messages,
    IEnumerable<double?> P50Ms,
    IEnumerable<double?> P99Ms,
    IEnumerable<double?> Leader
);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(RecentMetricsResponse))]
internal sealed partial class RecentMetricsJsonContext : JsonSerializerContext;
