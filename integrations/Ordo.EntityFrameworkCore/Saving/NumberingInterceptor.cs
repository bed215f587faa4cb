using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Ordo.EntityFrameworkCore;

/// <summary>Runs the steps of a <see cref="NumberingOperation"/> during <c>SaveChanges</c>.</summary>
internal sealed class NumberingInterceptor : SaveChangesInterceptor, IDbCommandInterceptor
{
    /// <summary>The current operation of each context. All contexts share this interceptor.</summary>
    private readonly ConditionalWeakTable<DbContext, NumberingOperation> _operations = [];

    public static NumberingInterceptor Instance { get; } = new();

    public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        if (BeginOperation(eventData, result) is { } operation)
        {
            operation.Assign(await operation.RequestNumbersAsync(cancellationToken).ConfigureAwait(false));
        }

        return result;
    }

    public InterceptionResult<DbCommand> CommandCreating(
        CommandCorrelatedEventData eventData,
        InterceptionResult<DbCommand> result
    )
    {
        if (eventData.CommandSource == CommandSource.SaveChanges)
        {
            // There is no operation if a later interceptor has called SaveChanges itself. That nested call has ended
            // the operation, so the outer call has no claims and must insert no documents.
            var operation = _operations.GetValue(eventData.Context!, static context => new NumberingOperation(
                context,
                documents: []
            ));
            operation.VerifyClaims();
        }

        return result;
    }

    /// <summary>Subtracts the claims from the number of saved entities, which applications often check.</summary>
    public override int SavedChanges(SaveChangesCompletedEventData eventData, int result) =>
        result - (EndOperation(eventData)?.ClaimCount ?? 0);

    public override ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    ) => ValueTask.FromResult(SavedChanges(eventData, result));

    public override Task SaveChangesFailedAsync(
        DbContextErrorEventData eventData,
        CancellationToken cancellationToken = default
    ) =>
        EndOperation(eventData)?.ThrowIfNumberIsTakenAsync(eventData.Exception, cancellationToken)
        ?? Task.CompletedTask;

#pragma warning disable VSTHRD002 // SaveChanges is synchronous. The awaited code uses no synchronization context.
    public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        if (BeginOperation(eventData, result) is { } operation)
        {
            operation.Assign(operation.RequestNumbersAsync(CancellationToken.None).GetAwaiter().GetResult());
        }

        return result;
    }

    public override void SaveChangesFailed(DbContextErrorEventData eventData) =>
        SaveChangesFailedAsync(eventData, CancellationToken.None).GetAwaiter().GetResult();
#pragma warning restore VSTHRD002

    /// <returns>The new operation, or null if an earlier interceptor has suppressed the save.</returns>
    private NumberingOperation? BeginOperation(DbContextEventData eventData, InterceptionResult<int> result)
    {
        // The previous operation is still open if it was canceled, had a concurrency conflict, or failed in an
        // interceptor. EF Core does not call SaveChangesFailed in those cases.
        EndOperation(eventData);
        if (result.HasResult)
        {
            return null;
        }

        var context = eventData.Context!;
        var operation = new NumberingOperation(context, NewDocument.FindAll(context.ChangeTracker.Entries()));
        _operations.Add(context, operation);
        return operation;
    }

    private NumberingOperation? EndOperation(DbContextEventData eventData)
    {
        _operations.Remove(eventData.Context!, out var operation);
        operation?.DetachClaims();
        return operation;
    }
}
