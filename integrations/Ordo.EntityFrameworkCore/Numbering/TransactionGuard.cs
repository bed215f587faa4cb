using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace Ordo.EntityFrameworkCore;

/// <summary>Keeps callbacks from ending the transaction in which a batch is stored. Each context has one.</summary>
/// <remarks>
/// Outbox libraries commit the context's current transaction in their "save and flush" call. The remaining documents of
/// the batch would then be stored outside any transaction, possibly without the changes of their own callbacks.
/// </remarks>
internal sealed class TransactionGuard : SaveChangesInterceptor, IDbTransactionInterceptor
{
    /// <summary>Whether callbacks can be running in the context's current transaction.</summary>
    public bool IsActive { get; set; }

    public static InvalidOperationException CreateError(Exception? cause = null) =>
        new(
            "A callback has tried to commit or end the transaction that stores its number, or has aborted it with an "
                + "SQL error. Only add or save changes in the callback. Flush an outbox in OnCommitted() instead.",
            cause
        );

    /// <summary>Looks for an end of the transaction that nothing intercepts, such as its disposal.</summary>
    /// <remarks>
    /// SQL Server reports every end to its client, also one that an SQL statement or an error has caused. The
    /// transaction then has no connection, and later commands would each commit on their own.
    /// </remarks>
    public void ThrowIfTransactionHasEnded(DbContext context)
    {
        if (IsActive && context.Database.CurrentTransaction?.GetDbTransaction().Connection is null)
        {
            throw CreateError();
        }
    }

    public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        ThrowIfTransactionHasEnded(eventData.Context!);
        return result;
    }

    public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(SavingChanges(eventData, result));

    public InterceptionResult<DbTransaction> TransactionStarting(
        DbConnection connection,
        TransactionStartingEventData eventData,
        InterceptionResult<DbTransaction> result
    ) => ThrowIfActive(result);

    public ValueTask<InterceptionResult<DbTransaction>> TransactionStartingAsync(
        DbConnection connection,
        TransactionStartingEventData eventData,
        InterceptionResult<DbTransaction> result,
        CancellationToken cancellationToken = default
    ) => new(ThrowIfActive(result));

    public InterceptionResult TransactionCommitting(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    ) => ThrowIfActive(result);

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(ThrowIfActive(result));

    public InterceptionResult TransactionRollingBack(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result
    ) => ThrowIfActive(result);

    public ValueTask<InterceptionResult> TransactionRollingBackAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    ) => new(ThrowIfActive(result));

    private T ThrowIfActive<T>(T result) => IsActive ? throw CreateError() : result;
}
