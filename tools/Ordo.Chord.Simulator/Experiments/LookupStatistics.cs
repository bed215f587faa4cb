using Ordo.Chord.Core.Routing;

namespace Ordo.Chord.Simulator.Experiments;

/// <summary>
/// Many lookups and how they ended. The path is the number of nodes that answered a question of the lookup, the owner
/// among them and the asking node not; a time-out is a question that nobody answered.
/// </summary>
internal sealed class LookupStatistics
{
    /// <summary>The paths.</summary>
    public Distribution PathLengths { get; } = new();

    /// <summary>The time-outs.</summary>
    public Distribution TimeoutsPerLookup { get; } = new();

    /// <summary>How many ended with a node that is not the owner.</summary>
    public int IncorrectOwnerCount { get; private set; }

    /// <summary>How many ended without any node.</summary>
    public int NoOwnerCount { get; private set; }

    /// <summary>How many failed in either way.</summary>
    public int FailedCount => IncorrectOwnerCount + NoOwnerCount;

    /// <summary>How many have ended.</summary>
    public long Count => PathLengths.Count;

    /// <summary>The part of the lookups that failed.</summary>
    public double FailedFraction => Count == 0 ? 0 : (double)FailedCount / Count;

    /// <summary>The part of the lookups that met a dead node.</summary>
    public double FractionWithTimeouts =>
        Count == 0 ? 0 : 1 - ((double)TimeoutsPerLookup.CountsByValue.GetValueOrDefault(0) / Count);

    /// <summary>Adds a lookup that has ended.</summary>
    /// <param name="result">What it found.</param>
    /// <param name="isCorrect">Whether that is the owner.</param>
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
