using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.EntityFrameworkCore;

/// <summary>Reads and updates committed documents through a context of its own.</summary>
/// <remarks>
/// The application's context cannot serve here. It may have unsaved changes, and the application uses or disposes of it
/// as soon as it stops waiting for the numbers.
/// </remarks>
internal sealed class DocumentStore(NumberingSettings settings, AsyncServiceScope scope, string? tenant)
    : IAsyncDisposable
{
    private const int MaxConflicts = 10;

    private readonly Dictionary<Guid, DocumentEntry> _loaded = [];
    private DbContext? _context;

    public string? Tenant => tenant;

    public DbContext Context => _context ??= settings.CreateContext(scope.ServiceProvider, tenant);

    /// <summary>Receives each document that an update has covered, after the commit.</summary>
    public Action<Guid, RowChange>? OnUpdated { get; set; }

    /// <summary>Returns the documents that exist, in the order of the keys.</summary>
    /// <remarks>The result can come from the previous call. If it is stale, its concurrency tokens reveal that.</remarks>
    public async Task<List<DocumentEntry>> LoadAsync(IReadOnlyList<Guid> keys, CancellationToken cancellationToken)
    {
        if (!keys.All(_loaded.ContainsKey))
        {
            Clear();
            foreach (var type in DocumentType.GetAll(Context.Model).TakeWhile(_ => _loaded.Count < keys.Count))
            {
                var entities = await type.QueryEntities(Context)
                    .AsTracking()
                    .Where(entity => keys.Contains(EF.Property<Guid?>(entity, Columns.Key)!.Value))
                    .ToListAsync(cancellationToken)
                    .ConfigureAwait(false);
                foreach (var document in entities.Select(entity => new DocumentEntry(Context.Entry(entity), type)))
                {
                    _loaded[document.Key] = document;
                }
            }
        }

        return [.. keys.Where(_loaded.ContainsKey).Select(key => _loaded[key])];
    }

    /// <summary>
    /// Applies a transition to some documents in one transaction, with the callbacks of those that get their number.
    /// </summary>
    /// <remarks>
    /// The transition takes effect at most once. This method starts over after a concurrency conflict, but not after a
    /// lost connection, when the transaction may have committed.
    /// </remarks>
    /// <returns>The documents after the transition.</returns>
    public async Task<List<DocumentEntry>> UpdateAsync(
        IReadOnlyList<Guid> keys,
        Func<NumberingRecord, NumberingRecord> transition,
        CancellationToken cancellationToken
    )
    {
        for (var conflictCount = 0; ; conflictCount++)
        {
            try
            {
                var documents = await LoadAsync(keys, cancellationToken).ConfigureAwait(false);
                var earlierValues = documents.ConvertAll(document => RowChange.Capture(document.Entry));
                await new SingleAttemptStrategy(Context)
                    .ExecuteAsync(token => CommitAsync(documents, transition, token), cancellationToken)
                    .ConfigureAwait(false);
                foreach (var (document, before) in documents.Zip(earlierValues))
                {
                    OnUpdated?.Invoke(document.Key, new RowChange(before, RowChange.Capture(document.Entry)));
                }

                return documents;
            }
            catch (Exception error)
            {
                Clear();
                if (error is not DbUpdateConcurrencyException || conflictCount == MaxConflicts)
                {
                    throw;
                }
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await using (scope.ConfigureAwait(false))
        {
            if (_context is not null)
            {
                await _context.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task CommitAsync(
        List<DocumentEntry> documents,
        Func<NumberingRecord, NumberingRecord> transition,
        CancellationToken cancellationToken
    )
    {
        List<Func<Task>> callbacks = [];
        foreach (var document in documents)
        {
            var before = document.Current;
            var after = transition(before);
            document.Current = after;
            var entity = document.Entry.Entity;
            if (before.Number != after.Number && settings.GetRule(entity).OnNumbered is { } callback)
            {
                callbacks.Add(() => callback(entity, Context, cancellationToken));
            }
        }

        if (callbacks.Count == 0 && documents.Count <= 1)
        {
            await WriteRecordsAsync(cancellationToken).ConfigureAwait(false);
            return;
        }

        var transaction = await Context.Database.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        await using (transaction.ConfigureAwait(false))
        {
            // Write first, so that a process that loses the race for a document does not run its callback.
            await WriteRecordsAsync(cancellationToken).ConfigureAwait(false);
            foreach (var callback in callbacks)
            {
                await callback().ConfigureAwait(false);
            }

            Context.ChangeTracker.DetectChanges();
            if (Context.ChangeTracker.HasChanges())
            {
                await Context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
            }

            await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Writes the tracked changes without <c>SaveChanges</c>. The application's overrides and interceptors of that
    /// method often expect a current user, or forbid any change to a final document.
    /// </summary>
    private async Task WriteRecordsAsync(CancellationToken cancellationToken)
    {
        var entries = Context.GetService<IUpdateAdapterFactory>().Create().GetEntriesToSave();
        await Context.GetService<IDatabase>().SaveChangesAsync(entries, cancellationToken).ConfigureAwait(false);
        Context.ChangeTracker.AcceptAllChanges();
    }

    private void Clear()
    {
        _loaded.Clear();
        _context?.ChangeTracker.Clear();
    }

    /// <summary>Suspends the context's own execution strategy, as any enclosing strategy does.</summary>
    private sealed class SingleAttemptStrategy(DbContext context)
        : ExecutionStrategy(context, maxRetryCount: 0, maxRetryDelay: TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => false;
    }
}
