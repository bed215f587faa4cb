namespace Ordo.Cli.Bench;

/// <summary>The numbers that callers got and how long each took, kept without allocating anything.</summary>
/// <param name="room">After how many numbers it is full.</param>
/// <param name="callers">How many callers there are at most: each may keep one more than there is room for.</param>
internal sealed class Recorder(int room, int callers)
{
    private const int MostPerSecond = 600_000; // More than any run can reach.
    private const int MostKept = 24_000_000; // Each takes 12 bytes.

    private readonly long[] _numbers = new long[room + callers];
    private readonly int[] _ticks = new int[room + callers];
    private int _count;

    /// <summary>One with room for all that callers get in some time, within limits.</summary>
    public static Recorder For(TimeSpan time, int callers) =>
        new((int)Math.Clamp(time.TotalSeconds * MostPerSecond, 1, MostKept), callers);

    public int Count => Volatile.Read(ref _count);
    public int Room => room;
    public bool IsFull => Count >= room;

    public void Clear() => _count = 0;

    /// <summary>
    /// Keeps a number. False when there is no room for another one: the caller then asks for no more.
    /// </summary>
    public bool Add(long number, TimeSpan took)
    {
        var at = Interlocked.Increment(ref _count) - 1;
        _numbers[at] = number;
        _ticks[at] = (int)Math.Min(took.Ticks, int.MaxValue);
        return at + 1 < room;
    }

    /// <summary>
    /// The times below which half, and 99 of 100, of the requests from one count to another stayed. It sorts them.
    /// </summary>
    public (double P50Ms, double P99Ms) Percentiles(int from, int until)
    {
        if (until <= from)
        {
            return (0, 0);
        }

        var measured = _ticks.AsSpan(from, until - from);
        measured.Sort();
        return (Milliseconds(measured, 50), Milliseconds(measured, 99));
    }

    /// <summary>
    /// What is wrong with the numbers; null when 1, 1 + step, 1 + 2·step, … came once each. It sorts them.
    /// </summary>
    public string? Fault(int step)
    {
        var numbers = _numbers.AsSpan(0, _count);
        numbers.Sort();
        var due = 1L;
        foreach (var number in numbers)
        {
            if (number != due)
            {
                return number < due ? $"{number} was given twice" : $"{due} was given to nobody, and {number} was";
            }

            due += step;
        }

        return null;
    }

    private static double Milliseconds(ReadOnlySpan<int> sorted, int percent) =>
        TimeSpan
            .FromTicks(sorted[Math.Min(sorted.Length - 1, (int)((long)sorted.Length * percent / 100))])
            .TotalMilliseconds;
}
