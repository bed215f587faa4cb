using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>A number on which Ordo's register and the database disagreed.</summary>
/// <param name="Sequence">The name of the sequence.</param>
/// <param name="Entry">The number, its date and its idempotency key, as the register had them before the run.</param>
/// <param name="Kind">What reconciliation found.</param>
public sealed record Discrepancy(string Sequence, RegisterEntry Entry, DiscrepancyKind Kind);

/// <summary>The ways in which a register and the database can disagree.</summary>
public enum DiscrepancyKind
{
    /// <summary>No document has the number. Either it was never saved, or a database restore has lost it.</summary>
    Missing = 0,

    /// <summary>The number was missing, and this run has voided it.</summary>
    Voided = 1,

    /// <summary>A document was saved with the number and later deleted. Reconciliation never voids it.</summary>
    Deleted = 2,

    /// <summary>A document has a number that is void, for example because an operator voided it by hand.</summary>
    SavedButVoid = 3,

    /// <summary>
    /// The number was saved for another key. The database was used with another cluster, or the cluster lost its data.
    /// </summary>
    KeyMismatch = 4,
}
