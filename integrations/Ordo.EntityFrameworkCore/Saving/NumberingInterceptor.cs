using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Ordo.EntityFrameworkCore;

/// <summary>Makes final documents pending in a save, and numbers them after the commit. Each context has one.</summary>
/// <remarks>If this class misses a commit, the <see cref="RecoveryService"/> numbers the documents.</remarks>
internal sealed class NumberingInterceptor
    : SaveChangesInterceptor,
        IDbTransactionInterceptor,
        IResettableService,
        IDisposable
{
    /// <summary>The documents of the save that is running.</summary>
    private SubmittedDocuments? _saving;

    /// <summary>The documents of the successful saves in a transaction that the application controls.</summary>
    private (object Transaction, SubmittedDocuments Documents)? _uncommitted;

    public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        var changes = BeginSave(eventData.Context!, result);
        foreach (var change in changes.Where(change => change.NeedsStoredValues))
        {
            change.UseStoredValues(change.Document.Entry.GetDatabaseValues());
        }

        Submit(eventData.Context!, changes);
        return result;
    }

    public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        var changes = BeginSave(eventData.Context!, result);
        foreach (var change in changes.Where(change => change.NeedsStoredValues))
        {
            var stored = await change.Document.Entry.GetDatabaseValuesAsync(cancellationToken).ConfigureAwait(false);
            change.UseStoredValues(stored);
        }

        Submit(eventData.Context!, changes);
        return result;
    }

    public void RolledBackToSavepoint(DbTransaction transaction, TransactionEventData eventData) =>
        FindUncommitted(eventData.TransactionId)?.MayBeRolledBack = true;

    public Task RolledBackToSavepointAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        CancellationToken cancellationToken = default
    )
    {
        FindUncommitted(eventData.TransactionId)?.MayBeRolledBack = true;
        return Task.CompletedTask;
    }

    public void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData) =>
        EndTransaction(eventData)?.Number();

    public Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken = default
    ) => EndTransaction(eventData)?.NumberAsync(cancellationToken) ?? Task.CompletedTask;

    public void ResetState()
    {
        _saving = null;
        _uncommitted = null;
    }

    public Task ResetStateAsync(CancellationToken cancellationToken = default)
    {
        ResetState();
        return Task.CompletedTask;
    }

    public void Dispose() => ResetState();

    private List<DocumentChange> BeginSave(DbContext context, InterceptionResult<int> result)
    {
        _saving = null;
        var documents = result.HasResult ? [] : ChangedDocuments.Find(context);
        return documents.ConvertAll(found => new DocumentChange(found, OrdoOptionsExtension.GetNumberer(context)));
    }

    private void Submit(DbContext context, List<DocumentChange> changes)
    {
        List<DocumentEntry> documents = [];
        foreach (var change in changes)
        {
            if (change.Prepare())
            {
                documents.Add(change.Document);
            }
        }

        if (documents.Count == 0)
        {
            return;
        }

        var numberer = OrdoOptionsExtension.GetNumberer(context);
        numberer.Settings.ThrowIfCallbacksNeedTenant(context.Model);
        _saving = new SubmittedDocuments(numberer);
        _saving.Submit(documents);
    }

    /// <returns>The documents if the save has committed them, or null.</returns>
    private SubmittedDocuments? EndSave(DbContext context)
    {
        var saved = _saving;
        _saving = null;
        if (saved is null || context.Database.FindTransaction() is not { } transaction)
        {
            return saved;
        }

        if (FindUncommitted(transaction) is { } earlier)
        {
            earlier.Append(saved);
            return null;
        }

        _uncommitted = (transaction, saved);
        if (transaction is Transaction ambient)
        {
            ambient.TransactionCompleted += (_, completed) =>
            {
                if (completed.Transaction?.TransactionInformation.Status == TransactionStatus.Committed)
                {
                    // The provider returns the transaction's connection to the pool only after this event. A wait here
                    // would hold a connection that the numbering may need.
                    saved.Enqueue();
                }
            };
        }

        return null;
    }

    /// <returns>The documents if this is the end of an explicit transaction that has some, or null.</returns>
    private SubmittedDocuments? EndTransaction(TransactionEndEventData eventData)
    {
        if (FindUncommitted(eventData.TransactionId) is not { } committed)
        {
            return null;
        }

        // Release the connection before the wait. Otherwise, waiting commits could use up the connection pool.
        _uncommitted = null;
        eventData.Context!.Database.CurrentTransaction?.Dispose();
        return committed;
    }

    private SubmittedDocuments? FindUncommitted(object transaction) =>
        transaction.Equals(_uncommitted?.Transaction) ? _uncommitted.Value.Documents : null;

    /// <summary>Handles the end of a save. It has another place among the <see cref="OrderedInterceptors"/>.</summary>
    internal sealed class AfterSave(NumberingInterceptor owner) : SaveChangesInterceptor
    {
        public override int SavedChanges(SaveChangesCompletedEventData eventData, int result)
        {
            owner.EndSave(eventData.Context!)?.Number();
            return result;
        }

        public override async ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData,
            int result,
            CancellationToken cancellationToken = default
        )
        {
            if (owner.EndSave(eventData.Context!) is { } committed)
            {
                await committed.NumberAsync(cancellationToken).ConfigureAwait(false);
            }

            return result;
        }
    }
}
