namespace Ordo.Client;

/// <summary>When the numbering of a register restarts.</summary>
/// <remarks>A newer server can report a value that has no name here.</remarks>
public enum NumberPeriod
{
    /// <summary>No value was set.</summary>
    Unspecified = 0,

    /// <summary>Never.</summary>
    Never = 1,

    /// <summary>Each year, on <see cref="SequenceOptions.YearStart"/>.</summary>
    Year = 2,

    /// <summary>Every three months, counted from <see cref="SequenceOptions.YearStart"/>.</summary>
    Quarter = 3,

    /// <summary>Each month.</summary>
    Month = 4,

    /// <summary>Each Monday. Years and weeks follow ISO 8601, so January 1, 2027 is in week 53 of 2026.</summary>
    Week = 5,

    /// <summary>Each day.</summary>
    Day = 6,
}
