using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>The state of one period. The counts cover all series, even those that are not listed.</summary>
/// <param name="Counters">The first counters, ordered by series. An unused or trimmed period may have none.</param>
/// <param name="ClosedAtMs">When the period was closed, in Unix milliseconds, or 0 if that is not stored.</param>
public sealed record PeriodReport(IReadOnlyList<PeriodDescription> Counters, bool IsTrimmed, long ClosedAtMs)
{
    /// <summary>The last listed series if more follow, and otherwise null.</summary>
    public string? NextAfter { get; init; }

    /// <inheritdoc cref="PeriodSums.UsedCount"/>
    public int UsedCounterCount { get; init; }

    public long IssuedCount { get; init; }

    public long VoidedCount { get; init; }

    public long SkippedCount { get; init; }

    public long RestoredCount { get; init; }
}
