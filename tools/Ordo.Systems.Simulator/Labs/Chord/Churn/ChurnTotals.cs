using System.Globalization;

namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>Statistics summed over all seeds.</summary>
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

    /// <summary>The number of seeds that violated an invariant.</summary>
    public int FailedSeedCount { get; private set; }

    /// <summary>Adds the results of one seed.</summary>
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

    /// <summary>Formats the totals for the console.</summary>
    public IEnumerable<string> FormatReport()
    {
        yield return string.Create(
            CultureInfo.InvariantCulture,
            $"{_seedCount} seeds, {FailedSeedCount} failed; {_simulatedTime.TotalHours:F2} h simulated, {_messageCount} messages, {_operationCount} operations, {_unknownOutcomeCount} unknown outcomes, {_inconclusiveKeyCount} keys with an inconclusive check"
        );
        foreach (var (kind, count) in _faultCounts)
        {
            yield return $"  {kind}: {count}";
        }
    }
}
