namespace Ordo.Transfer.Core.Stream;

/// <summary>Tracks the largest value measured during the most recent round trips.</summary>
/// <param name="rounds">For how many round trips a value counts.</param>
internal sealed class WindowedMaxFilter(int rounds)
{
    private readonly double[] _maxByRound = new double[rounds];
    private long _currentRound;

    /// <summary>The maximum, or 0 if the window is empty.</summary>
    public double Max { get; private set; }

    /// <summary>Adds a sample. Round numbers must not decrease.</summary>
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

    /// <summary>Clears the slots of expired rounds and recomputes the maximum.</summary>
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
