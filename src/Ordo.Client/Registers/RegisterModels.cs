namespace Ordo.Client;

/// <summary>The settings and periods of a register, which is a sequence with a format.</summary>
/// <param name="Period">When numbering restarts.</param>
/// <param name="YearStart">The month and day on which a year begins, such as <c>07-01</c>.</param>
/// <param name="IsChronological">Whether document dates must not decrease within a period.</param>
/// <param name="Formats">All formats, oldest first. There is at least one.</param>
/// <param name="Periods">
/// The periods that the register knows, earliest first. With series, there is one entry for each series in a period.
/// Only the last 10,000 entries are listed.
/// </param>
public sealed record RegisterInfo(
    NumberPeriod Period,
    string YearStart,
    bool IsChronological,
    IReadOnlyList<RegisterFormatInfo> Formats,
    IReadOnlyList<RegisterPeriodInfo> Periods
)
{
    /// <summary>The maximum length of a formatted number, or null for no limit.</summary>
    public int? MaxLength { get; init; }

    /// <summary>How many earlier entries are missing from <see cref="Periods"/>.</summary>
    public int OmittedPeriodCount { get; init; }

    /// <summary>
    /// Every period that has unarchived numbers in any series, oldest first. Unlike <see cref="Periods"/>, this list is
    /// always complete.
    /// </summary>
    public IReadOnlyList<UnarchivedPeriodInfo> UnarchivedPeriods { get; init; } = [];
}

/// <summary>A period that has unarchived numbers.</summary>
/// <param name="Name">The name of the period, such as <c>2026</c>, <c>2026-12</c> or <c>2026-12-31</c>.</param>
/// <param name="IsClosed">Whether the period is closed to new numbers.</param>
public sealed record UnarchivedPeriodInfo(string Name, bool IsClosed);

/// <summary>One of the formats of a register.</summary>
/// <param name="FromPeriod">The first period that uses the format, or null for the original format.</param>
/// <param name="Format">See <see cref="NumberFormat.Format"/>.</param>
public sealed record RegisterFormatInfo(string? FromPeriod, string Format);

/// <summary>One period of a register.</summary>
/// <param name="Name">The name of the period, such as <c>2026</c>, <c>2026-12</c> or <c>2026-12-31</c>.</param>
/// <param name="Start">The first ID of the period.</param>
/// <param name="LastId">The last ID that was issued, or <c>Start - 1</c> if there is none.</param>
/// <param name="LastNumber">The last formatted number, or null if there is none.</param>
/// <param name="FirstRetainedId">IDs below this one have been archived.</param>
/// <param name="VoidedCount">How many of the retained numbers are void.</param>
/// <param name="ClosedAt">When the period was closed, or null while it is open.</param>
public sealed record RegisterPeriodInfo(
    string Name,
    long Start,
    long LastId,
    string? LastNumber,
    long FirstRetainedId,
    long VoidedCount,
    DateTimeOffset? ClosedAt
)
{
    /// <summary>
    /// The series, or null. In a register with series, an entry without one has only the settings of the whole period.
    /// </summary>
    public string? Series { get; init; }
}

/// <summary>Selects entries of a register. Properties that are null are ignored. All bounds are inclusive.</summary>
public sealed record RegisterFilter
{
    /// <summary>The name of a period, such as <c>2026</c>.</summary>
    public string? Period { get; init; }

    /// <summary>The lowest ID.</summary>
    public long? FromId { get; init; }

    /// <summary>The highest ID.</summary>
    public long? ToId { get; init; }

    /// <summary>The earliest document date.</summary>
    public DateOnly? FromDate { get; init; }

    /// <summary>The latest document date.</summary>
    public DateOnly? ToDate { get; init; }

    /// <summary>
    /// One formatted number, such as <c>R-2026-00042</c>. To find an ID, use <see cref="FromId"/> and
    /// <see cref="ToId"/> instead. The series of the handle is ignored.
    /// </summary>
    public string? Number { get; init; }
}

/// <summary>Consecutive entries of a register.</summary>
/// <param name="Entries">The entries. A page can be empty even if more pages follow.</param>
/// <param name="Position">
/// The position in the cluster's log at which the register was read. It is the same in all pages of one read. Pass it
/// to <see cref="ISequence.ArchiveAsync"/>, so that numbers issued after the read are not removed. It is 0 if the read
/// had any filter other than the period, because archiving would then remove entries that you have not read.
/// </param>
public sealed record RegisterEntryPage(IReadOnlyList<RegisterEntry> Entries, ulong Position);

/// <summary>What a register records about one number.</summary>
/// <param name="Number">The formatted number.</param>
/// <param name="Period">The name of its period.</param>
/// <param name="Id">Its ID within the period.</param>
/// <param name="DocumentDate">
/// The date of the document, or null if the sequence was resumed or advanced past this number.
/// </param>
/// <param name="IssuedAt">
/// When the number was issued, or null if the sequence was resumed or advanced past this number.
/// </param>
/// <param name="IdempotencyKey">The idempotency key of the request, or null.</param>
/// <param name="VoidedAt">When the number was voided, or null.</param>
/// <param name="VoidReason">Why the number is void, or null if it is not void.</param>
public sealed record RegisterEntry(
    string Number,
    string Period,
    long Id,
    DateOnly? DocumentDate,
    DateTimeOffset? IssuedAt,
    string? IdempotencyKey,
    DateTimeOffset? VoidedAt,
    string? VoidReason
)
{
    /// <summary>The series of the number, or null if the format has none.</summary>
    public string? Series { get; init; }
}

/// <summary>A number that was voided.</summary>
/// <param name="Number">The formatted number.</param>
/// <param name="Id">Its ID within its period.</param>
public sealed record VoidedNumberInfo(string Number, long Id);

/// <summary>What a sequence has issued for an idempotency key.</summary>
/// <param name="Ids">The IDs.</param>
/// <param name="IsVoided">Whether at least one of the numbers is void. If true, do not use any of them.</param>
public sealed record IdempotencyKeyStatus(IdRange Ids, bool IsVoided);
