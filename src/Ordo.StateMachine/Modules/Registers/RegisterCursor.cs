using System;

namespace Ordo.StateMachine;

/// <summary>
/// The point at which a paged read continues. All pages show the register as it was when the first page was read.
/// </summary>
/// <param name="LastNumberId">The last ID that was examined in the period.</param>
/// <param name="ArchivedNumberCount">
/// How many numbers had been archived when the first page was read. The read cannot continue once this count has
/// changed.
/// </param>
public readonly record struct RegisterCursor(
    DateOnly PeriodStartDate,
    long LastNumberId,
    ulong AsOfLogPosition,
    long ArchivedNumberCount,
    string Series = ""
)
{
    internal PeriodKey PeriodKey => new(PeriodStartDate, Series);
}
