namespace Ordo.Client;

/// <summary>The settings and periods of a register, which is a sequence with a format.</summary>
public sealed record RegisterInfo
{
    /// <summary>When numbering restarts.</summary>
    public NumberPeriod Period { get; init; }

    /// <summary>The month and day on which a year begins, such as <c>07-01</c>.</summary>
    public MonthDay YearStart { get; init; }

    /// <summary>Whether document dates must not decrease within a period.</summary>
    public bool Chronological { get; init; }

    /// <summary>All formats, oldest first. There is at least one.</summary>
    public IReadOnlyList<RegisterFormatInfo> Formats { get; init; } = [];

    /// <summary>
    /// The periods that the register knows, earliest first. With series, there is one entry for each series in a
    /// period. Only the last 10,000 entries are listed.
    /// </summary>
    public IReadOnlyList<RegisterPeriodInfo> Periods { get; init; } = [];

    /// <summary>The maximum length of a formatted number, or null for no limit.</summary>
    public int? MaxLength { get; init; }

    /// <summary>How many earlier entries are missing from <see cref="Periods"/>.</summary>
    public int OmittedPeriodCount { get; init; }

    /// <summary>
    /// The last period whose counters a trim has deleted, or null. All numbers of it and of earlier periods count as
    /// used.
    /// </summary>
    public string? TrimmedThrough { get; init; }

    /// <summary>
    /// The last period that can never reopen, or null. It was trimmed in this cluster, or in the one before a restore.
    /// </summary>
    public string? PermanentlyClosedThrough { get; init; }

    /// <summary>The last number of <see cref="TrimmedThrough"/>, or null.</summary>
    public string? LastTrimmedNumber { get; init; }
}

/// <summary>One of the formats of a register.</summary>
public sealed record RegisterFormatInfo
{
    /// <summary>The first period that uses the format, or null for the original format.</summary>
    public string? FromPeriod { get; init; }

    /// <summary>See <see cref="SequenceOptions.Format"/>.</summary>
    public required string Format { get; init; }
}

/// <summary>One period of a register.</summary>
public sealed record RegisterPeriodInfo
{
    /// <summary>The name of the period, such as <c>2026</c>, <c>2026-12</c> or <c>2026-12-31</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The first ID of the period.</summary>
    public long Start { get; init; }

    /// <summary>The last ID that was issued, or <c>Start - 1</c> if there is none.</summary>
    public long LastId { get; init; }

    /// <summary>The first formatted number, or null if there is none.</summary>
    public string? FirstNumber { get; init; }

    /// <summary>The last formatted number, or null if there is none.</summary>
    public string? LastNumber { get; init; }

    /// <summary>Whether a trim at feature level 1 has deleted the entries. A later trim deletes this item.</summary>
    public bool Trimmed { get; init; }

    /// <summary>How many of the numbers are void.</summary>
    public long VoidedCount { get; init; }

    /// <summary>How many numbers were issued and are not void.</summary>
    public long IssuedCount { get; init; }

    /// <summary>How many numbers were skipped and are not void.</summary>
    public long SkippedCount { get; init; }

    /// <summary>How many numbers were accounted for after a restore and are not void.</summary>
    public long RestoredCount { get; init; }

    /// <summary>When the period was closed, or null while it is open.</summary>
    public DateTimeOffset? ClosedAt { get; init; }

    /// <summary>
    /// The series, or null. In a register with series, an entry without one has only the settings of the whole period.
    /// </summary>
    public string? Series { get; init; }
}
