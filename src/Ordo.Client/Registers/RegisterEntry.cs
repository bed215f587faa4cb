namespace Ordo.Client;

/// <summary>What a register records about one number.</summary>
public sealed record RegisterEntry
{
    /// <summary>The formatted number.</summary>
    public required string Number { get; init; }

    /// <summary>The name of its period.</summary>
    public required string Period { get; init; }

    /// <summary>Its ID within the period.</summary>
    public long Id { get; init; }

    /// <summary>The date of the document, or null if the sequence was resumed or advanced past this number.</summary>
    public DateOnly? Date { get; init; }

    /// <summary>When the number was issued, or null if the sequence was resumed or advanced past this number.</summary>
    public DateTimeOffset? IssuedAt { get; init; }

    /// <summary>The idempotency key of the request, or null.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>When the number was voided, or null.</summary>
    public DateTimeOffset? VoidedAt { get; init; }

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
