using System.Numerics;

namespace Ordo.Server.WebConsole;

/// <summary>
/// Counts times in buckets of an eighth of a power of two, so that a quantile is right to within 12 %.
/// </summary>
internal sealed class LatencyCounts
{
    private const int Parts = 8;
    private const int Octaves = 30; // Of microseconds: up to a quarter of an hour.
    private readonly int[] _counts = new int[Octaves * Parts];

    public void Add(double seconds)
    {
        var microseconds = (uint)Math.Clamp(seconds * 1_000_000, Parts, (1u << Octaves) - 1);
        var octave = BitOperations.Log2(microseconds);
        Interlocked.Increment(ref _counts[(octave * Parts) + (int)(microseconds >> (octave - 3)) - Parts]);
    }

    /// <summary>
    /// Empties the counts, and gives the times that 50 and 99 of a hundred were below; null when there were none.
    /// </summary>
    public (double P50Ms, double P99Ms)? Take()
    {
        var counts = Array.ConvertAll(_counts, _ => 0);
        for (var at = 0; at < counts.Length; at++)
        {
            counts[at] = Interlocked.Exchange(ref _counts[at], 0);
        }

        var all = counts.Sum(count => (long)count);
        return all == 0 ? null : (Below(counts, all * 0.5), Below(counts, all * 0.99));
    }

    /// <summary>The upper end of the bucket in which the count reaches a rank, in milliseconds.</summary>
    private static double Below(int[] counts, double rank)
    {
        var at = 0;
        for (var sum = (double)counts[0]; sum < rank; sum += counts[at])
        {
            at++;
        }

        return Math.ScaleB(Parts + (at % Parts) + 1, (at / Parts) - 3) / 1000;
    }
}
