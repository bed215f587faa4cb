using System;

namespace Ordo.StateMachine;

/// <summary>
/// The point at which a paged read continues. All pages show the register as it was when the first page was read.
/// </summary>
/// <param name="LastNumberId">The last ID that was examined in the period.</param>
public readonly record struct RegisterCursor(
    DateOnly PeriodStartDate,
    long LastNumberId,
    ulong AsOfLogPosition,
    string Series = ""
)
{
    internal PeriodKey PeriodKey => new(PeriodStartDate, Series);
}
