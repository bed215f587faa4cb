namespace Ordo.StateMachine;

/// <summary>The state of one period of a register.</summary>
/// <param name="LastFormattedNumber">The last issued number, or null if the period is unused.</param>
/// <param name="IsTrimmed">Whether a <see cref="TrimRegisterCommand"/> has deleted the entries.</param>
/// <param name="ClosedAtMs">When the period was closed, in Unix milliseconds, or 0 while it is open.</param>
public sealed record PeriodDescription(
    string Name,
    long StartId,
    long LastIssuedId,
    string? LastFormattedNumber,
    bool IsTrimmed,
    long VoidedCount,
    long ClosedAtMs,
    string Series = ""
)
{
    /// <summary>The first number, or null if the period is unused.</summary>
    public string? FirstFormattedNumber { get; init; }

    /// <inheritdoc cref="PeriodRow.SkippedCount"/>
    public long SkippedCount { get; init; }

    /// <inheritdoc cref="PeriodRow.RestoredCount"/>
    public long RestoredCount { get; init; }

    /// <inheritdoc cref="PeriodRow.IssuedCount"/>
    public long IssuedCount { get; init; }
}
