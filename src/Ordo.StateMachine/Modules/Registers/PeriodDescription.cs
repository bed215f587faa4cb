namespace Ordo.StateMachine;

/// <summary>The state of one period of a register.</summary>
/// <param name="LastFormattedNumber">The last issued number, or null if the period is unused.</param>
/// <param name="FirstRetainedId">The lowest ID that has not been archived.</param>
/// <param name="VoidedCount">How many of the retained numbers are void.</param>
/// <param name="ClosedAtMs">When the period was closed, in Unix milliseconds, or 0 while it is open.</param>
public sealed record PeriodDescription(
    string Name,
    long StartId,
    long LastIssuedId,
    string? LastFormattedNumber,
    long FirstRetainedId,
    int VoidedCount,
    long ClosedAtMs,
    string Series = ""
);
