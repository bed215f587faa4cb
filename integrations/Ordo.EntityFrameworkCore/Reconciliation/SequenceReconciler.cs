using Microsoft.EntityFrameworkCore;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Compares the register of one sequence with the columns that store its numbers.</summary>
/// <remarks><see cref="NumberClaim"/> explains why voiding is safe while other processes save documents.</remarks>
internal sealed class SequenceReconciler(
    DbContext context,
    ISequence sequence,
    IEnumerable<NumberedProperty> properties,
    ReconciliationOptions options
)
{
    /// <summary>Each number can become a SQL parameter, and databases limit the parameters of a query.</summary>
    private const int NumbersPerQuery = 500;

    private const string VoidReason = "Reconciliation found no document with this number in the database.";

    private readonly TimeProvider _clock = OrdoOptionsExtension.FindApplicationService<TimeProvider>(context)
        ?? TimeProvider.System;

    public async Task<List<Discrepancy>> RunAsync(CancellationToken cancellationToken)
    {
        // Finish reading before voiding. A tombstone can wait for a database lock, and the read cannot be resumed.
        List<Discrepancy> found = [];
        await foreach (
            var page in sequence.ReadRegisterAsync(cancellationToken: cancellationToken).ConfigureAwait(false)
        )
        {
            foreach (var entries in page.Entries.Chunk(NumbersPerQuery))
            {
                found.AddRange(await CompareAsync(entries, cancellationToken).ConfigureAwait(false));
            }
        }

        List<Discrepancy> results = [];
        foreach (var discrepancy in found)
        {
            if (!ShouldVoid(discrepancy))
            {
                results.Add(discrepancy);
            }
            else if (await TryVoidAsync(discrepancy.Entry, cancellationToken).ConfigureAwait(false))
            {
                results.Add(discrepancy with { Kind = DiscrepancyKind.Voided });
            }
        }

        return results;
    }

    /// <remarks>
    /// An entry without a time of issue was reconstructed after a restore of Ordo. Its date is unknown, so a month or
    /// day in its text can differ from the saved number, and a tombstone would not conflict with that number's claim.
    /// </remarks>
    private bool ShouldVoid(Discrepancy discrepancy) =>
        options.VoidMissingNumbers && discrepancy is { Kind: DiscrepancyKind.Missing, Entry.IssuedAt: not null };

    private async Task<List<Discrepancy>> CompareAsync(RegisterEntry[] entries, CancellationToken cancellationToken)
    {
        // Read the claims first. In the opposite order, a document that commits between the queries would have a claim
        // but no row, and would look deleted.
        var numbers = entries.Select(entry => entry.Number).ToList();
        var claims = await NumberClaim
            .Query(context, sequence.Name, numbers)
            .Where(claim => !claim.IsTombstone)
            .ToDictionaryAsync(claim => claim.Number, StringComparer.Ordinal, cancellationToken)
            .ConfigureAwait(false);

        var saved = new HashSet<string>(StringComparer.Ordinal);
        foreach (var property in properties)
        {
            var query = property.QueryNumbers(context).Where(number => numbers.Contains(number));
            var values = await query.ToListAsync(cancellationToken).ConfigureAwait(false);
            saved.UnionWith(values.Select(value => value.TrimEnd())); // A CHAR column pads its values.
        }

        List<Discrepancy> discrepancies = [];
        foreach (var entry in entries)
        {
            var isSaved = saved.Contains(entry.Number.TrimEnd());
            if (Classify(entry, isSaved, claims.GetValueOrDefault(entry.Number)) is { } kind)
            {
                discrepancies.Add(new Discrepancy(sequence.Name, entry, kind));
            }
        }

        return discrepancies;
    }

    private DiscrepancyKind? Classify(RegisterEntry entry, bool isSaved, NumberClaim? claim)
    {
        if (claim is not null && entry.IdempotencyKey is not null && claim.IdempotencyKey != entry.IdempotencyKey)
        {
            return DiscrepancyKind.KeyMismatch;
        }

        if (entry.VoidReason is not null)
        {
            return isSaved ? DiscrepancyKind.SavedButVoid : null;
        }

        if (isSaved)
        {
            return null;
        }

        if (claim is not null)
        {
            return DiscrepancyKind.Deleted;
        }

        return IsInGracePeriod(entry) ? null : DiscrepancyKind.Missing;
    }

    private bool IsInGracePeriod(RegisterEntry entry)
    {
        // An entry has no time if a restore of Ordo has lost it. Its key is lost too, so no retry can get the number.
        if (entry.IssuedAt is not { } issuedAt)
        {
            return false;
        }

        // The age is negative if the cluster's clock is ahead. A grace period of zero must exclude nothing even then.
        var age = _clock.GetUtcNow() - issuedAt;
        return options.GracePeriod > TimeSpan.Zero && age < options.GracePeriod;
    }

    /// <returns>False if another process has saved or voided the number since the comparison.</returns>
    private async Task<bool> TryVoidAsync(RegisterEntry entry, CancellationToken cancellationToken)
    {
        // If this process crashes between the two steps, the next run finds the tombstone and voids the number.
        if (!await TryCommitTombstoneAsync(entry, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        try
        {
            await sequence.VoidNumberAsync(entry.Number, VoidReason, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NumberVoided)
        {
            return false;
        }
    }

    /// <returns>True if the number now has a tombstone, or false if a document has claimed it.</returns>
    private async Task<bool> TryCommitTombstoneAsync(RegisterEntry entry, CancellationToken cancellationToken)
    {
        var stored = NumberClaim.Query(context, sequence.Name, [entry.Number]);
        var tombstone = new NumberClaim
        {
            Sequence = sequence.Name,
            Number = entry.Number,
            IdempotencyKey = entry.IdempotencyKey,
            IsTombstone = true,
        };
        context.Add(tombstone);
        try
        {
            await context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (DbUpdateException)
        {
            var isDuplicateKey = await stored.AnyAsync(cancellationToken).ConfigureAwait(false);
            if (!isDuplicateKey)
            {
                throw;
            }
        }
        finally
        {
            context.Entry(tombstone).State = EntityState.Detached;
        }

        return await stored.AnyAsync(claim => claim.IsTombstone, cancellationToken).ConfigureAwait(false);
    }
}
