using System.Diagnostics;

namespace Ordo.Chord.Benchmarks;

/// <summary>What a load was answered.</summary>
/// <param name="CallCount">How many calls ended well.</param>
/// <param name="DurationSeconds">How long it took.</param>
/// <param name="P50Ms">Half of the calls took no longer.</param>
/// <param name="P99Ms">99 of 100 took no longer.</param>
internal sealed record CallStatistics(long CallCount, double DurationSeconds, double P50Ms, double P99Ms)
{
    /// <summary>Calls in a second.</summary>
    public double CallsPerSecond => CallCount / DurationSeconds;
}

/// <summary>Callers that call one after the other, each with the next number, for a time.</summary>
internal static class LoadGenerator
{
    /// <summary>How many times are kept for the percentiles; a run that makes more keeps the first ones.</summary>
    private const int MaxLatencySamples = 4_000_000;

    /// <summary>Runs the load.</summary>
    /// <param name="callers">How many call at once.</param>
    /// <param name="duration">For how long.</param>
    /// <param name="call">One call; gets its number.</param>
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
