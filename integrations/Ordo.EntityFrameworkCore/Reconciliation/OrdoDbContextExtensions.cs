using System.Transactions;
using Ordo.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Runs reconciliation on demand.</summary>
public static class OrdoDbContextExtensions
{
    /// <summary>Compares the registers of the context's sequences with its tables.</summary>
    /// <remarks>
    /// A run reads every number that is not archived. Several processes can run it at the same time, also while others
    /// save documents. A failed run is safe to repeat.
    /// </remarks>
    /// <param name="context">A context without unsaved changes or an open transaction.</param>
    /// <param name="options">The settings, or null to report only, with a grace period of one hour.</param>
    /// <param name="cancellationToken">Cancels the run. Numbers that it has already voided stay void.</param>
    /// <returns>The discrepancies of each sequence, in the order of its register.</returns>
    /// <exception cref="InvalidOperationException">
    /// The context has no numbered property, has unsaved changes, or is in a transaction.
    /// </exception>
    /// <exception cref="Ordo.Client.OrdoException">A register could not be read, or a number not voided.</exception>
    /// <exception cref="DbUpdateException">A tombstone could not be saved.</exception>
    public static async Task<IReadOnlyList<Discrepancy>> ReconcileNumbersAsync(
        this DbContext context,
        ReconciliationOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var propertiesBySequence = NumberedProperty
            .FindAll(context.Model)
            .ToLookup(property => property.Sequence, StringComparer.Ordinal);
        if (propertiesBySequence.Count == 0)
        {
            throw new InvalidOperationException(
                $"{context.GetType().Name} has no numbers to reconcile. Configure a property with HasOrdoSequence()."
            );
        }

        // The caller's transaction could roll back a tombstone after its number has been voided.
        var isInTransaction =
            context.Database.CurrentTransaction is not null
            || context.Database.GetEnlistedTransaction() is not null
            || Transaction.Current is not null;
        if (isInTransaction || context.ChangeTracker.HasChanges())
        {
            throw new InvalidOperationException(
                "Reconciliation commits its own changes. Use a context without unsaved changes, outside a transaction."
            );
        }

        List<Discrepancy> discrepancies = [];
        foreach (var properties in propertiesBySequence)
        {
            var sequence = OrdoOptionsExtension.GetSequence(context, properties.Key);
            var reconciler = new SequenceReconciler(
                context,
                sequence,
                properties,
                options ?? new ReconciliationOptions()
            );
            discrepancies.AddRange(await reconciler.RunAsync(cancellationToken).ConfigureAwait(false));
        }

        return discrepancies;
    }
}
