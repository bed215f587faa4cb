namespace Ordo.Client;

/// <summary>Selects entries of a register. Properties that are null are ignored. All bounds are inclusive.</summary>
public sealed record RegisterFilter
{
    /// <summary>The name of a period, such as <c>2026</c>.</summary>
    public string? Period { get; init; }

    /// <summary>The lowest ID.</summary>
    public long? FromId { get; init; }

    /// <summary>The highest ID.</summary>
    public long? ToId { get; init; }

    /// <summary>The earliest document date. An entry without a date matches every date of its period.</summary>
    public DateOnly? FromDate { get; init; }

    /// <summary>The latest document date.</summary>
    public DateOnly? ToDate { get; init; }

    /// <summary>
    /// One formatted number, such as <c>R-2026-00042</c>. To find an ID, use <see cref="FromId"/> and
    /// <see cref="ToId"/> instead. The other filters are then ignored.
    /// </summary>
    public string? Number { get; init; }

    /// <summary>The series. By default, it is that of the handle, if the handle has one.</summary>
    public string? Series { get; init; }

    /// <summary>The idempotency key with which the numbers were issued.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>The reference of the document. Finding it takes a scan, so set <see cref="Period"/> too.</summary>
    public string? Reference { get; init; }

    /// <summary>True for only the void entries, or false for only the others.</summary>
    public bool? Voided { get; init; }

    /// <summary>Whether to list only void, skipped and restored numbers. Restored ones then form ranges.</summary>
    public bool OnlyExceptions { get; init; }

    /// <summary>Whether to start with the last number of the newest period.</summary>
    public bool Descending { get; init; }

    /// <summary>The maximum number of entries in all pages together.</summary>
    public int? Limit { get; init; }

    /// <summary>The <see cref="RegisterEntryPage.NextAfter"/> of an earlier read, to continue that read.</summary>
    public string? After { get; init; }
}
