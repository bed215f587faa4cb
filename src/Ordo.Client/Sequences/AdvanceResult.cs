namespace Ordo.Client;

/// <summary>The result of advancing a sequence.</summary>
public sealed record AdvanceResult
{
    /// <summary>The name of the sequence.</summary>
    public required string Name { get; init; }

    /// <summary>The number that would have been next without the call.</summary>
    public required string PreviousNext { get; init; }

    /// <summary>The next number in the same period and series.</summary>
    public required string Next { get; init; }

    /// <summary>Whether the call raised the counter.</summary>
    public bool Changed { get; init; }

    /// <summary>How many numbers the call skipped.</summary>
    public long SkippedCount { get; init; }
}
