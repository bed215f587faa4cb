using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>The settings and periods of a register.</summary>
/// <param name="Formats">
/// The number formats. <c>From</c> names the period in which a format takes effect, and is empty for the first format.
/// </param>
/// <param name="Periods">The periods, ordered by date and then by series.</param>
/// <param name="MaxLength">The maximum length of a formatted number, or 0 for no limit.</param>
/// <param name="OmittedPeriodCount">How many of the oldest periods are not listed.</param>
public sealed record RegisterDescription(
    PeriodRule PeriodRule,
    bool IsChronological,
    IReadOnlyList<(string From, string Format)> Formats,
    IReadOnlyList<PeriodDescription> Periods,
    int MaxLength,
    int OmittedPeriodCount
)
{
    /// <summary>The last period whose counters a trim has dropped, or null. No earlier period is listed.</summary>
    public string? TrimmedThrough { get; init; }

    /// <summary>The last period that is <see cref="TrimmedThrough"/> or permanently closed, or null.</summary>
    public string? PermanentlyClosedThrough { get; init; }

    /// <summary>The last number of <see cref="TrimmedThrough"/>, or null.</summary>
    public string? LastTrimmedNumber { get; init; }
}
