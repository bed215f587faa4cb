namespace Ordo.Client;

/// <summary>The result of an operation on a node.</summary>
public sealed record NodeResult
{
    /// <summary>The path, including the number of a new sequential node.</summary>
    public required string Path { get; init; }

    /// <summary>The metadata right after the operation, or null for a deletion or a check.</summary>
    public NodeMetadata? Metadata { get; init; }
}
