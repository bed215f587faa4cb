using System;

namespace Ordo.StateMachine;

/// <summary>Identifies one counter of a register. Keys are ordered by date, and then by series.</summary>
/// <param name="StartDate">The first day of the period.</param>
/// <param name="Series">The series, or an empty string for none.</param>
internal readonly record struct PeriodKey(DateOnly StartDate, string Series) : IComparable<PeriodKey>
{
    public int CompareTo(PeriodKey other) =>
        StartDate == other.StartDate
            ? string.CompareOrdinal(Series, other.Series)
            : StartDate.CompareTo(other.StartDate);
}
