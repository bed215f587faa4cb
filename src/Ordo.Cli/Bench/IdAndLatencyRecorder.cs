namespace Ordo.Cli.Bench;

/// <summary>Records the IDs that callers receive and their latencies, without allocating memory.</summary>
/// <param name="capacity">The number of samples after which the recorder is full.</param>
/// <param name="callers">The maximum number of callers. Each may add one sample beyond the capacity.</param>
internal sealed class IdAndLatencyRecorder(int capacity, int callers)
{
    // A recorder reserves this many samples for each second of the run, up to a total of MaxSamples.
    private const int CapacityPerSecondOfRun = 1_500_000;
    private const int MaxSamples = 24_000_000; // A sample takes 12 bytes, so a recorder uses up to 288 MB.

    private readonly long[] _ids = new long[capacity + callers];
    private readonly int[] _latencyTicks = new int[capacity + callers];
    private int _count;

    /// <summary>Creates a recorder for a run of this duration, with at most <see cref="MaxSamples"/> samples.</summary>
    public static IdAndLatencyRecorder ForDuration(TimeSpan duration, int callers) =>
        new((int)Math.Clamp(duration.TotalSeconds * CapacityPerSecondOfRun, 1, MaxSamples), callers);

    public int Count => Volatile.Read(ref _count);
    public int Capacity => capacity;
    public bool IsFull => Count >= capacity;

    public void Clear() => _count = 0;

    /// <summary>Records a sample. Returns false if the recorder is now full, and the caller must then stop.</summary>
    public bool Add(long number, TimeSpan latency)
    {
        var index = Interlocked.Increment(ref _count) - 1;
        _ids[index] = number;
        _latencyTicks[index] = (int)Math.Min(latency.Ticks, int.MaxValue);
        return index + 1 < capacity;
    }

    /// <summary>Computes the median and 99th percentile of a range of latencies, which it sorts in place.</summary>
    public (double P50Ms, double P99Ms) ComputeLatencyPercentiles(int start, int end)
    {
        if (end <= start)
        {
            return (0, 0);
        }

        var measured = _latencyTicks.AsSpan(start, end - start);
        measured.Sort();
        return (GetPercentileMs(measured, 50), GetPercentileMs(measured, 99));
    }

    /// <summary>
    /// Sorts the recorded IDs in place, and checks that they start at 1 and increase by <paramref name="step"/>.
    /// Returns a description of the first missing or duplicate ID, or null if there is none.
    /// </summary>
    public string? FindMissingOrDuplicateId(int step)
    {
        var numbers = _ids.AsSpan(0, _count);
        numbers.Sort();
        var expected = 1L;
        foreach (var number in numbers)
        {
            if (number != expected)
            {
                return number < expected ? $"{number} was issued twice" : $"{expected} is missing before {number}";
            }

            expected += step;
        }

        return null;
    }

    private static double GetPercentileMs(ReadOnlySpan<int> sorted, int percent) =>
        TimeSpan
            .FromTicks(sorted[Math.Min(sorted.Length - 1, (int)((long)sorted.Length * percent / 100))])
            .TotalMilliseconds;
}
