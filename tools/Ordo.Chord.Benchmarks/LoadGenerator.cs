using System.Diagnostics;

namespace Ordo.Chord.Benchmarks;

/// <summary>The throughput and latency of one run.</summary>
/// <param name="CallCount">The number of completed calls.</param>
/// <param name="DurationSeconds">The duration of the run.</param>
/// <param name="P50Ms">The median latency.</param>
/// <param name="P99Ms">The 99th percentile latency.</param>
internal sealed record CallStatistics(long CallCount, double DurationSeconds, double P50Ms, double P99Ms)
{
    public double CallsPerSecond => CallCount / DurationSeconds;
}

/// <summary>Runs concurrent callers, each of which starts a call as soon as its previous call completes.</summary>
internal static class LoadGenerator
{
    /// <summary>The maximum number of latencies that a run records. The percentiles ignore any further calls.</summary>
    private const int MaxLatencySamples = 4_000_000;

    /// <summary>Runs the load.</summary>
    /// <param name="callers">The number of concurrent callers.</param>
    /// <param name="duration">The duration of the run.</param>
    /// <param name="call">Makes one call, given a unique call number.</param>
    public static async Task<CallStatistics> RunAsync(int callers, TimeSpan duration, Func<long, Task> call)
    {
        var latenciesMs = new float[MaxLatencySamples];
        long next = -1;
        long completedCount = 0;
        var stopwatch = Stopwatch.StartNew();
        await Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(_ =>
                    Task.Run(async () =>
                    {
                        while (stopwatch.Elapsed < duration)
                        {
                            var startedAt = Stopwatch.GetTimestamp();
                            await call(Interlocked.Increment(ref next));
                            var index = Interlocked.Increment(ref completedCount) - 1;
                            if (index < MaxLatencySamples)
                            {
                                latenciesMs[index] = (float)Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds;
                            }
                        }
                    })
                )
        );
        var seconds = stopwatch.Elapsed.TotalSeconds;
        var samples = latenciesMs.AsSpan(0, (int)Math.Min(completedCount, MaxLatencySamples));
        samples.Sort();
        return samples.IsEmpty
            ? new CallStatistics(0, seconds, 0, 0)
            : new CallStatistics(
                completedCount,
                seconds,
                samples[samples.Length / 2],
                samples[(int)(samples.Length * 0.99)]
            );
    }
}
