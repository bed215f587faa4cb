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
);
