using Ordo.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>A document with the same idempotency key is already in the database.</summary>
/// <remarks>
/// This happens when a request is repeated after it succeeded, or is sent twice at the same time. The whole
/// <c>SaveChanges</c> call has failed. If it contained other changes, detach the document and save them again.
/// </remarks>
/// <param name="claim">See <see cref="Claim"/>.</param>
/// <param name="innerException">The constraint violation that the database reported.</param>
public sealed class NumberAlreadySavedException(NumberClaim claim, Exception innerException)
    : DbUpdateException(
        $"A document with the key '{claim.IdempotencyKey}' was already saved with the number {claim.Number} of the "
            + $"sequence '{claim.Sequence}'. This call saved nothing. Load that document, or give a different "
            + "document its own key.",
        innerException
    )
{
    /// <summary>Gets the sequence, number and idempotency key of the stored document.</summary>
    public NumberClaim Claim { get; } = claim;
}
