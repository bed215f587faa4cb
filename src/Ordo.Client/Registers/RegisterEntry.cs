namespace Ordo.Client;

/// <summary>What a register records about one number, or about a range of them.</summary>
/// <remarks>Skipped numbers form one entry, unless a void splits their range.</remarks>
public sealed record RegisterEntry
{
    /// <summary>The formatted number, or the first one of a range.</summary>
    /// <remarks>
    /// A skipped or restored number has no date. Digits that depend on it are question marks, as in INV/2026/??/0002.
    /// </remarks>
    public required string Number { get; init; }

    /// <summary>The name of its period.</summary>
    public required string Period { get; init; }

    /// <summary>Its ID within the period.</summary>
    public long Id { get; init; }

    /// <summary>What became of the number.</summary>
    public NumberKind Kind { get; init; }

    /// <summary>The last number of a range, or null if the entry has only one number.</summary>
    public string? LastNumber { get; init; }

    /// <summary>The ID of <see cref="LastNumber"/>, or null.</summary>
    public long? LastId { get; init; }

    /// <summary>The date of the document, or null if the sequence was resumed or advanced past this number.</summary>
    public DateOnly? Date { get; init; }

    /// <summary>When the number was issued, skipped or accounted for.</summary>
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>The user who issued, skipped or accounted for the number, or null if that was no user.</summary>
    public string? CreatedBy { get; init; }

    /// <summary>
    /// The subject of the JSON Web Token with which the number was skipped or accounted for, or null. It names the
    /// person if several people share the user. An issued number has none.
    /// </summary>
    public string? CreatedBySubject { get; init; }

    /// <summary>Why the number was skipped or accounted for, or null.</summary>
    public string? Reason { get; init; }

    /// <summary>The text with which the request named its document, or null.</summary>
    public string? Reference { get; init; }

    /// <summary>The idempotency key of the request, or null.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>When the number was voided, or null.</summary>
    public DateTimeOffset? VoidedAt { get; init; }

    /// <summary>The user who voided the number, or null.</summary>
    public string? VoidedBy { get; init; }

    /// <summary>The subject of the JSON Web Token with which the number was voided, or null.</summary>
    public string? VoidedBySubject { get; init; }

    /// <summary>Why the number is void, or null if it is not void.</summary>
    public string? VoidReason { get; init; }

    /// <summary>The series of the number, or null if the format has none.</summary>
    public string? Series { get; init; }
}

/// <summary>Consecutive entries of a register.</summary>
public sealed record RegisterEntryPage
{
    /// <summary>The entries. A page can be empty even if more pages follow.</summary>
    public IReadOnlyList<RegisterEntry> Entries { get; init; } = [];

    /// <summary>The value for <see cref="RegisterFilter.After"/> if more entries may follow, or null.</summary>
    public string? NextAfter { get; init; }
}
