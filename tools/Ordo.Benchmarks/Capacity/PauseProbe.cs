using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Finds the longest requests during a load, and shows what the members did at those times.</summary>
/// <remarks>
/// A separate client requests one ID after another, so every pause of the cluster delays one of its requests.
/// </remarks>
internal sealed class PauseProbe(IReadOnlyList<BenchMember> members)
{
    private const int ReportedIntervalCount = 5;
    private const string FlushBucketPrefix = "ordo_flush_duration_seconds_bucket{le=\"";

    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(1);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<(TimeSpan End, double Milliseconds)> _requests = new();
    private readonly List<Sample> _samples = [];

    public static async Task ReportPausesAsync(CapacityCluster cluster, Func<Task> runLoad, CancellationToken stop)
    {
        await using var client = cluster.CreateClient();
        var sequence = client.GetSequence("probe");
        await sequence.NextAsync(stop); // The first request also connects.
        var probe = new PauseProbe(cluster.Members);
        await probe.AddSampleAsync();
        var load = runLoad();
        await Task.WhenAll(load, probe.SendRequestsAsync(sequence, load, stop), probe.SampleAsync(load, stop));
        await probe.AddSampleAsync();
        probe.WriteLatencies();
        probe.WriteWorstIntervals();
    }

    private async Task SendRequestsAsync(ISequence sequence, Task until, CancellationToken stop)
    {
        do
        {
            var start = _clock.Elapsed;
            await sequence.NextAsync(stop);
            var end = _clock.Elapsed;
            _requests.Enqueue((end, (end - start).TotalMilliseconds));
            await Task.Delay(RequestInterval, stop);
        } while (!until.IsCompleted);
    }

    private async Task SampleAsync(Task until, CancellationToken stop)
    {
        while (!until.IsCompleted)
        {
            await Task.Delay(SampleInterval, stop);
            await AddSampleAsync();
        }
    }

    /// <summary>Reads the metrics on a thread of its own, because a blocked pool thread would delay requests.</summary>
    private Task AddSampleAsync() =>
        Task.Factory.StartNew(
            () => _samples.Add(new Sample([.. members.Select(OrdoWorkload.FetchMetrics)], _clock.Elapsed)),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private void WriteLatencies()
    {
        var sorted = _requests.Select(request => request.Milliseconds).Order().ToList();
        Console.Out.WriteLine(
            $"Latency of {sorted.Count} requests: p50 {sorted[sorted.Count / 2]:F1} ms, "
                + $"p99.9 {sorted[(int)(sorted.Count * 0.999)]:F1} ms, longest {sorted[^1]:F1} ms. "
                + "The worst seconds, with one value for each member:"
        );
    }

    private void WriteWorstIntervals()
    {
        var table = new TextTable("at s", "longest request ms", "GC pauses ms", "flushes within s", "snapshots done");
        var intervals = _samples.Zip(_samples.Skip(1), (from, to) => (from, to, Longest: GetLongestRequest(from, to)));
        foreach (
            var (from, to, longest) in intervals.OrderBy(interval => -interval.Longest).Take(ReportedIntervalCount)
        )
        {
            var increases = to.Metrics.Zip(from.Metrics, Subtract).ToList();
            table.AddRow(
                $"{to.Time.TotalSeconds:F0}",
                $"{longest:F1}",
                string.Join(" ", increases.Select(member => $"{member["dotnet_gc_pause_seconds_total"] * 1000:F0}")),
                string.Join(" ", increases.Select(GetFlushDurationBound)),
                string.Join(" ", increases.Select(member => member["ordo_snapshots_total"]))
            );
        }

        table.WriteToConsole();
    }

    private double GetLongestRequest(Sample from, Sample to) =>
        _requests
            .Where(request => request.End > from.Time && request.End <= to.Time)
            .DefaultIfEmpty()
            .Max(request => request.Milliseconds);

    private static Dictionary<string, double> Subtract(
        Dictionary<string, double> to,
        Dictionary<string, double> from
    ) => to.ToDictionary(metric => metric.Key, metric => metric.Value - from.GetValueOrDefault(metric.Key));

    /// <summary>Returns the upper bound of the first histogram bucket that includes all flushes.</summary>
    private static string GetFlushDurationBound(Dictionary<string, double> metrics)
    {
        var buckets = metrics.Where(metric => metric.Key.StartsWith(FlushBucketPrefix, StringComparison.Ordinal));
        return buckets.DefaultIfEmpty().MaxBy(bucket => bucket.Value).Key?.Split('"')[1] ?? "-";
    }

    private sealed record Sample(IReadOnlyList<Dictionary<string, double>> Metrics, TimeSpan Time);
}
