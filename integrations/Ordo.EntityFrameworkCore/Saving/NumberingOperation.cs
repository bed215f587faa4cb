using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Numbers the new documents of one <c>SaveChanges</c> call, and tracks their claims.</summary>
internal sealed class NumberingOperation
{
    private readonly DbContext _context;
    private readonly List<NewDocument> _documents;
    private readonly List<NumberClaim> _claims = [];
    private bool _areClaimsVerified;

    /// <summary>Checks that the documents can be saved together, before any number is requested.</summary>
    public NumberingOperation(DbContext context, List<NewDocument> documents)
    {
        _context = context;
        _documents = documents;

        var keys = new HashSet<(string Sequence, string Key)>();
        foreach (var document in _documents)
        {
            if (!keys.Add((document.Property.Sequence, document.Key)))
            {
                throw document.Property.CreateError(
                    $"Two new entities have the key '{document.Key}'. Give each document its own key."
                );
            }
        }

        var database = context.Database;
        if (
            _documents.Count > 0
            && database.AutoTransactionBehavior == AutoTransactionBehavior.Never
            && database.CurrentTransaction is null
        )
        {
            throw _documents[0]
                .Property.CreateError(
                    "A document and its claim must be saved in one transaction, but AutoTransactionBehavior is Never. "
                        + "Call BeginTransaction first."
                );
        }
    }

    public int ClaimCount => _claims.Count;

    /// <summary>Whether EF Core undoes the statements that succeeded before the one that failed.</summary>
    private bool IsFailureRolledBack =>
        _context.Database.CurrentTransaction is { } transaction
            ? transaction.SupportsSavepoints && _context.Database.AutoSavepointsEnabled
            : Transaction.Current is null && _context.Database.GetEnlistedTransaction() is null;

    /// <summary>Requests the numbers one at a time, so that none is issued after the first failure.</summary>
    public async Task<List<IdRange>> RequestNumbersAsync(CancellationToken cancellationToken)
    {
        List<IdRange> numbers = [];
        foreach (var document in _documents)
        {
            numbers.Add(await document.RequestNumberAsync(cancellationToken).ConfigureAwait(false));
        }

        return numbers;
    }

    /// <summary>Writes the result of <see cref="RequestNumbersAsync"/> to the entities, and adds the claims.</summary>
    public void Assign(List<IdRange> numbers)
    {
        foreach (var (document, number) in _documents.Zip(numbers))
        {
            _claims.Add(document.Assign(number));
        }
    }

    /// <summary>
    /// Checks that the documents and claims still match. Interceptors that run after Ordo's can add or change entities.
    /// </summary>
    public void VerifyClaims()
    {
        if (_areClaimsVerified)
        {
            return;
        }

        // EF Core has just detected the changes, so do not scan all entities again.
        var tracker = _context.ChangeTracker;
        var wasDetectingChanges = tracker.AutoDetectChangesEnabled;
        tracker.AutoDetectChangesEnabled = false;
        var entries = tracker.Entries();
        var addedClaimCount = tracker
            .Entries<NumberClaim>()
            .Count(entry => entry is { State: EntityState.Added, Entity.IsTombstone: false });
        tracker.AutoDetectChangesEnabled = wasDetectingChanges;

        var current = NewDocument.FindAll(entries).ConvertAll(document => document.RegisteredValues);
        var assigned = _documents.Select(document => document.RegisteredValues).ToHashSet();
        if (addedClaimCount != assigned.Count || current.Count != assigned.Count || !assigned.SetEquals(current))
        {
            throw new InvalidOperationException(
                "An interceptor added, removed or changed a document after Ordo had assigned the numbers. "
                    + "Call AddInterceptors() before UseOrdo()."
            );
        }

        _areClaimsVerified = true;
    }

    /// <summary>Stops tracking the claims, so that a later call cannot insert one without its document.</summary>
    public void DetachClaims()
    {
        foreach (var claim in _claims)
        {
            _context.Entry(claim).State = EntityState.Detached;
        }
    }

    /// <summary>Replaces the database's error with a specific one if one of the numbers was already claimed.</summary>
    /// <remarks>Each provider reports a duplicate key differently, so this method reads the claims instead.</remarks>
    public async Task ThrowIfNumberIsTakenAsync(Exception failure, CancellationToken cancellationToken)
    {
        // Without a rollback, the query would find the uncommitted claims of this very operation.
        if (
            failure is not DbUpdateException { InnerException: DbException { IsTransient: false } }
            || !IsFailureRolledBack
        )
        {
            return;
        }

        foreach (var claim in _claims)
        {
            NumberClaim? stored;
            try
            {
                var query = NumberClaim.Query(_context, claim.Sequence, [claim.Number]);
                stored = await query.SingleOrDefaultAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception error) when (error is not OperationCanceledException)
            {
                return; // The database cannot be read either, so the original failure is the best explanation.
            }

            if (stored is not null)
            {
                throw CreateConflictError(claim, stored, failure);
            }
        }
    }

    private static Exception CreateConflictError(NumberClaim claim, NumberClaim stored, Exception failure)
    {
        if (stored.IdempotencyKey is not null && stored.IdempotencyKey != claim.IdempotencyKey)
        {
            return new DbUpdateException(
                $"The sequence '{claim.Sequence}' issued {claim.Number}, but the database has that number for another "
                    + "key. The database was used with another Ordo cluster, or the cluster has lost its data. "
                    + "Connect to the original cluster, or continue the sequence after the highest saved number.",
                failure
            );
        }

        if (stored.IsTombstone)
        {
            return new OrdoRejectedException(
                OrdoErrorCode.NumberVoided,
                $"The number {claim.Number} for the key '{claim.IdempotencyKey}' was not saved in time, and "
                    + "reconciliation has reserved it for voiding. Use a new key to get a new number.",
                failure
            );
        }

        return new NumberAlreadySavedException(stored, failure);
    }
}
