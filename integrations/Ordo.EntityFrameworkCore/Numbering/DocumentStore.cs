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
internal sealed class DocumentStore(NumberingSettings settings, AsyncServiceScope scope, string tenant)
    : IAsyncDisposable
{
    public const int BatchSize = 200;

    private readonly HashSet<object> _editedByCallbacks = new(ReferenceEqualityComparer.Instance);
    private DbContext? _context;
    private bool _hasRunCallback;

    public string Tenant => tenant;

    public DbContext Context => _context ??= ResolveContext();

    private RoundQueries Queries => RoundQueries.For(Context.Model);

    /// <summary>Runs work without the context's execution strategy, which would forbid its transactions.</summary>
    public Task RunWithoutRetriesAsync(Func<Task> work) => new SingleAttemptStrategy(Context).ExecuteAsync(work);

    /// <summary>Returns the row of a sequence. If it is missing, the next write inserts it.</summary>
    public async Task<NumberingBatch> LoadBatchAsync(string sequence, CancellationToken cancellationToken)
    {
        var batch = await Queries
            .Batch(Context, sequence)
            .SingleOrDefaultAsync(cancellationToken)
            .ConfigureAwait(false);
        return batch ?? Context.Add(new NumberingBatch { Sequence = sequence }).Entity;
    }

    public Task<bool> IsCurrentAsync(NumberingBatch batch, CancellationToken cancellationToken) =>
        Context
            .Set<NumberingBatch>()
            .IgnoreQueryFilters()
            .AnyAsync(row => row.Sequence == batch.Sequence && row.Timestamp == batch.Timestamp, cancellationToken);

    /// <summary>Returns the documents that exist, in the order of the keys.</summary>
    public async Task<List<DocumentEntry>> LoadAsync(List<Guid> keys, CancellationToken cancellationToken)
    {
        if (keys.Count == 0)
        {
            return [];
        }

        return await QueryAsync(type =>
                type.QueryEntities(Context)
                    .Where(entity => EF.Property<Guid?>(entity, Columns.Key) != null)
                    .Where(entity => keys.Contains(EF.Property<Guid?>(entity, Columns.Key)!.Value))
            )
            .OrderBy(document => keys.IndexOf(document.Key))
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Earlier dates come first, because a chronological sequence would otherwise move them.</summary>
    public ValueTask<List<DocumentEntry>> LoadPendingAsync(string sequence, CancellationToken cancellationToken) =>
        ReadAsync(type => Queries.Documents[type].Pending(Context, sequence))
            .OrderBy(document => (document.Original.Date, document.Original.Timestamp))
            .Take(BatchSize)
            .ToListAsync(cancellationToken);

    /// <summary>Returns the document of a series whose number was stored last, in any period.</summary>
    public ValueTask<DocumentEntry?> FindLastAsync(
        string sequence,
        string? series,
        CancellationToken cancellationToken
    ) =>
        ReadAsync(type => Queries.Documents[type].Last(Context, sequence, series))
            .MaxByAsync(document => document.Original.Timestamp, cancellationToken: cancellationToken);

    /// <summary>Returns the record with a counter's highest ID. If all are imported, returns the latest.</summary>
    public ValueTask<NumberingRecord?> FindHighestAsync(
        string sequence,
        string? series,
        Period period,
        CancellationToken cancellationToken
    ) =>
        Context
            .QueryRecordsAsync(rows =>
                rows.Where(row => row.State == NumberState.Numbered && row.Sequence == sequence && row.Series == series)
                    .Where(row => row.Date >= period.First && row.Date <= period.Last)
                    .OrderByDescending(row => row.Id ?? 0)
                    .ThenByDescending(row => row.Timestamp)
                    .Take(1)
            )
            .MaxByAsync(row => (row.Id, row.Timestamp), cancellationToken: cancellationToken);

    /// <summary>
    /// Writes the tracked changes without <c>SaveChanges</c>. The application's overrides and interceptors of that
    /// method often expect a current user, or forbid any change to a final document.
    /// </summary>
    public async Task WriteAsync(CancellationToken cancellationToken)
    {
        // A failure rolls back the whole transaction, so a savepoint would only cost round trips.
        Context.Database.AutoSavepointsEnabled = false;
        Context.ChangeTracker.DetectChanges();
        var entries = Context.GetService<IUpdateAdapterFactory>().Create().GetEntriesToSave();
        if (
            entries.Any(entry =>
                entry.EntityState == EntityState.Added && DocumentType.Find(entry.EntityType) is not null
            )
        )
        {
            // Without SaveChanges, it would never become pending.
            throw new InvalidOperationException("Chain() has added a document. Add it in OnNumbered() instead.");
        }

        if (entries.Count > 0)
        {
            await Context.GetService<IDatabase>().SaveChangesAsync(entries, cancellationToken).ConfigureAwait(false);
            Context.ChangeTracker.AcceptAllChanges();
        }
    }

    /// <summary>Runs a callback whose queries see all changes so far, and saves its own changes.</summary>
    public async Task RunCallbackAsync(Func<Task> callback, CancellationToken cancellationToken)
    {
        await WriteAsync(cancellationToken).ConfigureAwait(false);
        _hasRunCallback = true;
        Context.Database.AutoSavepointsEnabled = true;
        await callback().ConfigureAwait(false);
        Context.ChangeTracker.DetectChanges();
        if (Context.ChangeTracker.HasChanges())
        {
            Context.Database.AutoSavepointsEnabled = false;
            await Context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task CommitAsync(IDbContextTransaction transaction, CancellationToken cancellationToken)
    {
        await WriteAsync(cancellationToken).ConfigureAwait(false);
        if (_hasRunCallback)
        {
            // If a callback has caught an SQL error, PostgreSQL silently turns the commit into a rollback. A query
            // fails instead.
            await Context.Set<NumberingBatch>().AnyAsync(cancellationToken).ConfigureAwait(false);
        }

        await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns whether the application's functions may have changed a document.</summary>
    public bool MayBeEdited(DocumentEntry document) =>
        settings.GetRule(document.Entry.Entity).Chain is not null || _editedByCallbacks.Contains(document.Entry.Entity);

    /// <summary>Forgets all loaded rows and unwritten changes.</summary>
    public void Clear() => _context?.ChangeTracker.Clear();

    /// <summary>The scope owns the context. A second disposal would reset a pooled one for its next user.</summary>
    public ValueTask DisposeAsync() => scope.DisposeAsync();

    /// <summary>Runs a query for each document type in turn, and tracks the results.</summary>
    public IAsyncEnumerable<DocumentEntry> QueryAsync(Func<DocumentType, IQueryable<object>> query) =>
        ReadAsync(type => query(type).AsTracking().AsAsyncEnumerable());

    private IAsyncEnumerable<DocumentEntry> ReadAsync(Func<DocumentType, IAsyncEnumerable<object>> read) =>
        DocumentType
            .GetAll(Context.Model)
            .ToAsyncEnumerable()
            .SelectMany(read, (type, entity) => new DocumentEntry(Context.Entry(entity), type));

    private DbContext ResolveContext()
    {
        var context = settings.ResolveContext(scope.ServiceProvider, tenant);
        context.SavingChanges += (_, _) =>
            _editedByCallbacks.UnionWith(ChangedDocuments.Find(context).Select(document => document.Entry.Entity));
        return context;
    }

    /// <summary>Suspends the context's own execution strategy, as any enclosing strategy does.</summary>
    private sealed class SingleAttemptStrategy(DbContext context)
        : ExecutionStrategy(context, maxRetryCount: 0, maxRetryDelay: TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => false;
    }
}
