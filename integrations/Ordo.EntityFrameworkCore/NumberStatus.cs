namespace Ordo.EntityFrameworkCore;

/// <summary>The numbering of a document, as its context last saw it.</summary>
public sealed record NumberStatus
{
    /// <summary>Gets the state.</summary>
    public required NumberState State { get; init; }

    /// <summary>Gets the name of the sequence, or null for a draft.</summary>
    public string? Sequence { get; init; }

    /// <summary>Gets the key that Ordo's register and the log show, or null for an imported row.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>Gets why the document was rejected or is still pending, or null if no attempt has failed.</summary>
    public string? ErrorMessage { get; init; }
}
