namespace Ordo.Cli.Bench;

/// <summary>The numbers that callers got and how long each took, kept without allocating anything.</summary>
/// <param name="capacity">After how many numbers it is full.</param>
/// <param name="callers">How many callers there are at most: each may keep one more than there is room for.</param>
internal sealed class IdAndLatencyRecorder(int capacity, int callers)
{
    private const int CapacityPerSecondOfRun = 600_000; // More than any run can reach.
    private const int MaxSamples = 24_000_000; // Each takes 12 bytes.

    private readonly long[] _ids = new long[capacity + callers];
    private readonly int[] _latencyTicks = new int[capacity + callers];
    private int _count;

    /// <summary>One with room for all that callers get in some time, within limits.</summary>
    public static IdAndLatencyRecorder ForDuration(TimeSpan duration, int callers) =>
        new((int)Math.Clamp(duration.TotalSeconds * CapacityPerSecondOfRun, 1, MaxSamples), callers);

    public int Count => Volatile.Read(ref _count);
    public int Capacity => capacity;
    public bool IsFull => Count >= capacity;

    public void Clear() => _count = 0;

    /// <summary>
    /// Keeps a number. False when there is no room for another one: the caller then asks for no more.
    /// </summary>
    public bool Add(long number, TimeSpan latency)
    {
        var index = Interlocked.Increment(ref _count) - 1;
        _ids[index] = number;
        _latencyTicks[index] = (int)Math.Min(latency.Ticks, int.MaxValue);
        return index + 1 < capacity;
    }

    /// <summary>
    /// The times below which half, and 99 of 100, of the requests from one count to another stayed. It sorts them.
    /// </summary>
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
    /// What is wrong with the numbers; null when 1, 1 + step, 1 + 2·step, … came once each. It sorts them.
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
                return number < expected
                    ? $"{number} was given twice"
                    : $"{expected} was given to nobody, and {number} was";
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
