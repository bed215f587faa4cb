namespace Ordo.Client;

/// <summary>What a sequence has issued for an idempotency key.</summary>
public sealed record IdempotencyKeyInfo
{
    /// <summary>The IDs, and when the key expires.</summary>
    public IdRange Ids { get; init; }

    /// <summary>The document numbers. The list is empty if the sequence has no format.</summary>
    public IReadOnlyList<DocumentNumber> Numbers { get; init; } = [];

    /// <summary>Whether any number is void, in which case you must use none of them. Null without a format.</summary>
    public bool? Voided { get; init; }
}
