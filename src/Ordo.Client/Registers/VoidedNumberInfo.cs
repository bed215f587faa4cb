namespace Ordo.Client;

/// <summary>A number that was voided.</summary>
public sealed record VoidedNumberInfo
{
    /// <summary>The formatted number.</summary>
    public required string Number { get; init; }

    /// <summary>Its ID within its period.</summary>
    public long Id { get; init; }

    /// <summary>The name of the sequence.</summary>
    public required string Name { get; init; }
}
