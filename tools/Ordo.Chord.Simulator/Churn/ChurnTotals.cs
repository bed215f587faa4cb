using System.Globalization;

namespace Ordo.Chord.Simulator;

/// <summary>What all seeds of a run did together.</summary>
internal sealed class ChurnTotals
{
    private readonly SortedDictionary<string, long> _faultCounts = new(StringComparer.Ordinal);
    private int _seedCount;
    private long _operationCount;
    private long _unknownOutcomeCount;
    private long _inconclusiveKeyCount;
    private long _messageCount;
    private TimeSpan _simulatedTime;

    public ChurnTotals()
    {
        foreach (var kind in ChurnFaultInjector.FaultKinds)
        {
            _faultCounts[kind] = 0;
        }
    }

    /// <summary>How many seeds broke a promise.</summary>
    public int FailedSeedCount { get; private set; }

    /// <summary>Takes the result of a seed.</summary>
    public void Add(ChurnRun run)
    {
        _seedCount++;
        FailedSeedCount += run.Violation is null ? 0 : 1;
        _operationCount += run.OperationCount;
        _unknownOutcomeCount += run.UnknownOutcomeCount;
        _inconclusiveKeyCount += run.InconclusiveKeyCount;
        _messageCount += run.MessageCount;
        _simulatedTime += run.SimulatedTime;
        foreach (var (kind, count) in run.FaultCounts)
        {
            _faultCounts[kind] += count;
        }
    }

    /// <summary>The kinds of faults that never happened.</summary>
    public List<string> GetNeverInjectedFaultKinds()
    {
        var missing = new List<string>();
        foreach (var (kind, count) in _faultCounts)
        {
            if (count == 0)
            {
                missing.Add(kind);
            }
        }

        return missing;
    }

    /// <summary>The totals for people.</summary>
    public IEnumerable<string> FormatReport()
    {
        yield return string.Create(
            CultureInfo.InvariantCulture,
            $"{_seedCount} seeds, {FailedSeedCount} failed; {_simulatedTime.TotalHours:F2} h simulated, {_messageCount} messages, {_operationCount} operations, {_unknownOutcomeCount} of them without a certain end, {_inconclusiveKeyCount} keys too hard to check"
        );
        foreach (var (kind, count) in _faultCounts)
        {
            yield return $"  {kind}: {count}";
        }
    }
}
