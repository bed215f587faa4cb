namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>A histogram of non-negative integers.</summary>
internal sealed class Distribution
{
    private readonly SortedDictionary<int, long> _countsByValue = [];
    private double _sum;

    public long Count { get; private set; }

    /// <summary>The largest value, or 0 if there are no values.</summary>
    public int Max { get; private set; }

    /// <summary>The mean, or 0 if there are no values.</summary>
    public double Mean => Count == 0 ? 0 : _sum / Count;

    /// <summary>The number of occurrences of each value, sorted by value in ascending order.</summary>
    public IReadOnlyDictionary<int, long> CountsByValue => _countsByValue;

    public void Add(int value)
    {
        _countsByValue[value] = _countsByValue.GetValueOrDefault(value) + 1;
        _sum += value;
        Count++;
        Max = Math.Max(Max, value);
    }

    /// <summary>Returns the nearest-rank percentile for a fraction from 0 to 1.</summary>
    public int Percentile(double fraction)
    {
        long cumulativeCount = 0;
        foreach (var (value, count) in _countsByValue)
        {
            cumulativeCount += count;
            if (cumulativeCount >= fraction * Count)
            {
                return value;
            }
        }

        return Max;
    }
}
