namespace Ordo.Transfer.Core.Stream;

/// <summary>The largest of the values of the last rounds.</summary>
/// <param name="rounds">How many rounds a value counts.</param>
internal sealed class WindowedMaxFilter(int rounds)
{
    private readonly double[] _maxByRound = new double[rounds];
    private long _currentRound;

    /// <summary>The largest of the values; 0 when there are none.</summary>
    public double Max { get; private set; }

    /// <summary>Adds a value of a round, which is not before that of any earlier call.</summary>
    public void Add(long round, double value)
    {
        if (round != _currentRound)
        {
            AdvanceToRound(round);
        }

        ref var roundMax = ref _maxByRound[round % _maxByRound.Length];
        roundMax = Math.Max(roundMax, value);
        Max = Math.Max(Max, value);
    }

    /// <summary>Empties the places of the rounds since the last value.</summary>
    private void AdvanceToRound(long round)
    {
        for (
            var elapsedRound = Math.Max(_currentRound + 1, round - _maxByRound.Length + 1);
            elapsedRound <= round;
            elapsedRound++
        )
        {
            _maxByRound[elapsedRound % _maxByRound.Length] = 0;
        }

        _currentRound = round;
        Max = 0;
        foreach (var roundMax in _maxByRound)
        {
            Max = Math.Max(Max, roundMax);
        }
    }
}
