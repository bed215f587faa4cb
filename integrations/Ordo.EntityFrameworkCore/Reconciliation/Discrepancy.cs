namespace Ordo.EntityFrameworkCore;

/// <summary>A number or a document on which Ordo's register and the database disagree.</summary>
public sealed record Discrepancy
{
    /// <summary>Gets the name of the sequence. It can be null for a document that was never submitted.</summary>
    public string? Sequence { get; init; }

    /// <summary>Gets the document number, or null for a document that was never submitted.</summary>
    public string? Number { get; init; }

    /// <summary>Gets what reconciliation found.</summary>
    public required DiscrepancyKind Kind { get; init; }

    /// <summary>
    /// Gets the tenant of the document. For a missing document, it is the only tenant that has others of
    /// the sequence. It is null if there is no such tenant, and without <c>UseTenants</c>.
    /// </summary>
    public string? Tenant { get; init; }

    /// <summary>Gets the register's reference, which by default is the document's primary key, or null.</summary>
    public string? Reference { get; init; }

    /// <summary>Gets the key for which Ordo has issued the number, or null.</summary>
    public string? IdempotencyKey { get; init; }
}

/// <summary>The ways in which a register and the database can disagree.</summary>
public enum DiscrepancyKind
{
    /// <summary>
    /// Ordo has issued the number, but no document has it or waits for it. For example, the database was restored.
    /// </summary>
    MissingInDatabase = 0,

    /// <summary>A document has a number that this cluster has not issued, and could therefore issue again.</summary>
    MissingInRegister = 1,

    /// <summary>A document has a number that someone has voided.</summary>
    SavedButVoid = 2,

    /// <summary>Ordo has issued the number for another document than the one that has it.</summary>
    KeyMismatch = 3,

    /// <summary>
    /// Ordo has issued the number for a document that is a draft again, usually after a restore. Make it final, and it
    /// gets that number.
    /// </summary>
    IssuedForDraft = 4,

    /// <summary>Ordo has issued the number for a rejected document. Retry the document, or void the number.</summary>
    IssuedForRejected = 5,

    /// <summary>
    /// A document is final, but has never been submitted for a number, because it was written without
    /// <c>SaveChanges</c>. <see cref="Discrepancy.Reference"/> is its primary key. Load it, call <c>RetryNumbering</c>,
    /// and save.
    /// </summary>
    NeverSubmitted = 6,

    /// <summary>
    /// Ordo has numbered documents from a sequence of which the database has none. Either the database has lost a
    /// whole tenant, or the sequence belongs to another application. <see cref="Discrepancy.Number"/> is one of its
    /// newest numbers. If the sequence is yours, reconcile again with its name to list the lost numbers.
    /// </summary>
    SequenceNotInDatabase = 7,
}
