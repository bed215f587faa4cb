using System.Numerics;

namespace Ordo.Server.WebConsole;

/// <summary>
/// A histogram of latencies. Each power of two has eight buckets, so a percentile is accurate to 12.5%.
/// </summary>
internal sealed class LatencyHistogram
{
    private const int BucketsPerOctave = 8;
    private const int OctaveCount = 30; // 2^30 microseconds are about 18 minutes.
    private readonly int[] _bucketCounts = new int[OctaveCount * BucketsPerOctave];

    public void Add(double seconds)
    {
        var microseconds = (uint)Math.Clamp(seconds * 1_000_000, BucketsPerOctave, (1u << OctaveCount) - 1);
        var octave = BitOperations.Log2(microseconds);
        Interlocked.Increment(
            ref _bucketCounts[(octave * BucketsPerOctave) + (int)(microseconds >> (octave - 3)) - BucketsPerOctave]
        );
    }

    /// <summary>Returns the 50th and 99th percentiles, or null without samples, and clears the histogram.</summary>
    public (double P50Ms, double P99Ms)? GetPercentilesAndReset()
    {
        var counts = Array.ConvertAll(_bucketCounts, _ => 0);
        for (var bucket = 0; bucket < counts.Length; bucket++)
        {
            counts[bucket] = Interlocked.Exchange(ref _bucketCounts[bucket], 0);
        }

        var total = counts.Sum(count => (long)count);
        return total == 0 ? null : (GetLatencyMsAtRank(counts, total * 0.5), GetLatencyMsAtRank(counts, total * 0.99));
    }

    /// <summary>Returns the upper bound of the bucket that contains the sample with the given rank.</summary>
    private static double GetLatencyMsAtRank(int[] counts, double rank)
    {
        var bucket = 0;
        for (var sum = (double)counts[0]; sum < rank; sum += counts[bucket])
        {
            bucket++;
        }

        return Math.ScaleB(BucketsPerOctave + (bucket % BucketsPerOctave) + 1, (bucket / BucketsPerOctave) - 3) / 1000;
    }
}
