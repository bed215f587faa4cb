using System.Numerics;

namespace Ordo.Server.WebConsole;

/// <summary>
/// Counts times in buckets of an eighth of a power of two, so that a quantile is right to within 12 %.
/// </summary>
internal sealed class LatencyHistogram
{
    private const int BucketsPerOctave = 8;
    private const int OctaveCount = 30; // Of microseconds: up to a quarter of an hour.
    private readonly int[] _bucketCounts = new int[OctaveCount * BucketsPerOctave];

    public void Add(double seconds)
    {
        var microseconds = (uint)Math.Clamp(seconds * 1_000_000, BucketsPerOctave, (1u << OctaveCount) - 1);
        var octave = BitOperations.Log2(microseconds);
        Interlocked.Increment(
            ref _bucketCounts[(octave * BucketsPerOctave) + (int)(microseconds >> (octave - 3)) - BucketsPerOctave]
        );
    }

    /// <summary>
    /// Empties the counts, and gives the times that 50 and 99 of a hundred were below; null when there were none.
    /// </summary>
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

    /// <summary>The upper end of the bucket in which the count reaches a rank, in milliseconds.</summary>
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
