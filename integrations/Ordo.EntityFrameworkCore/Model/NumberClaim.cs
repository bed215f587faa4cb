using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;

namespace Ordo.EntityFrameworkCore;

/// <summary>A row that decides whether a number belongs to a document or may be voided.</summary>
/// <remarks>
/// <para>
/// <c>SaveChanges</c> inserts a claim in the same transaction as the document. Reconciliation commits a tombstone with
/// the same primary key before it voids the number. The database accepts only one of the two rows, so a number is never
/// both saved and voided by reconciliation, however long a transaction is delayed.
/// </para>
/// <para>
/// Do not write these rows yourself. To rename the table, call <c>Entity&lt;NumberClaim&gt;().ToTable(...)</c>. The
/// class is not sealed, because EF Core's proxies derive from every entity type.
/// </para>
/// </remarks>
[Table("OrdoNumberClaims")]
[PrimaryKey(nameof(Sequence), nameof(Number))]
public class NumberClaim
{
    /// <summary>The longest idempotency key that Ordo accepts, in characters.</summary>
    internal const int MaxKeyLength = 200;

    /// <summary>Gets the name of the sequence.</summary>
    [MaxLength(200)]
    public virtual string Sequence { get; init; } = "";

    /// <summary>Gets the formatted number.</summary>
    [MaxLength(250)]
    public virtual string Number { get; init; } = "";

    /// <summary>Gets the idempotency key for which the number was issued, or null if the register has none.</summary>
    [MaxLength(MaxKeyLength)]
    public virtual string? IdempotencyKey { get; init; }

    /// <summary>Gets whether the number is reserved for voiding. If false, a document was saved with it.</summary>
    public virtual bool IsTombstone { get; init; }

    /// <summary>Returns a query for the stored claims and tombstones of some numbers.</summary>
    internal static IQueryable<NumberClaim> Query(DbContext context, string sequence, List<string> numbers) =>
        context
            .Set<NumberClaim>()
            .AsNoTracking()
            .IgnoreQueryFilters()
            .Where(claim => claim.Sequence == sequence && numbers.Contains(claim.Number));
}
