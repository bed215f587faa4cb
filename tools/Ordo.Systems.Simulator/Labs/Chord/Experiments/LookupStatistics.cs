using Ordo.Systems.Labs.Chord.Core.Routing;

namespace Ordo.Systems.Simulator.Labs.Chord.Experiments;

/// <summary>
/// Statistics of completed lookups. The path length is the number of nodes that responded, including the owner but not
/// the originating node. Each unanswered request counts as a timeout.
/// </summary>
internal sealed class LookupStatistics
{
    public Distribution PathLengths { get; } = new();

    public Distribution TimeoutsPerLookup { get; } = new();

    /// <summary>The number of lookups that returned the wrong node.</summary>
    public int IncorrectOwnerCount { get; private set; }

    /// <summary>The number of lookups that returned no node.</summary>
    public int NoOwnerCount { get; private set; }

    public int FailedCount => IncorrectOwnerCount + NoOwnerCount;

    public long Count => PathLengths.Count;

    public double FailedFraction => Count == 0 ? 0 : (double)FailedCount / Count;

    /// <summary>The fraction of lookups that contacted a failed node.</summary>
    public double FractionWithTimeouts =>
        Count == 0 ? 0 : 1 - ((double)TimeoutsPerLookup.CountsByValue.GetValueOrDefault(0) / Count);

    /// <summary>Records a completed lookup.</summary>
    /// <param name="result">The result of the lookup.</param>
    /// <param name="isCorrect">Whether the lookup returned the true owner.</param>
    public void Add(LookupResult result, bool isCorrect)
    {
        PathLengths.Add(result.Path.Count);
        TimeoutsPerLookup.Add(result.TimeoutCount);
        if (result.Owner is null)
        {
            NoOwnerCount++;
        }
        else if (!isCorrect)
        {
            IncorrectOwnerCount++;
        }
    }
}
