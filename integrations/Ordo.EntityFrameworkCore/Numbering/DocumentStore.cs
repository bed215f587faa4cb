using System.Data.Common;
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
internal sealed class DocumentStore : IAsyncDisposable
{
    public const int BatchSize = 200;

    private const string CallbackSavepoint = "ordo_callback";

    private readonly NumberingSettings _settings;
    private readonly AsyncServiceScope _scope;
    private readonly ExecutionContext? _tenantContext;

    /// <summary>Sets the tenant, and creates the context.</summary>
    /// <remarks>
    /// The application may keep its tenant in an <see cref="AsyncLocal{T}"/>. The value that is set here lasts only
    /// until the calling asynchronous method returns or yields. That method must therefore do all the work with this
    /// store, or call <see cref="RestoreTenant"/>.
    /// </remarks>
    /// <param name="tenant">Null for a context without a tenant.</param>
    public DocumentStore(NumberingSettings settings, AsyncServiceScope scope, string? tenant)
    {
        (_settings, _scope, Tenant) = (settings, scope, tenant);
        try
        {
            if (tenant is not null)
            {
                settings.SetTenant?.Invoke(Services, tenant);
            }

            Context = (DbContext)Services.GetRequiredService(settings.ContextType);
        }
        catch
        {
            _ = scope.DisposeAsync().AsTask();
            throw;
        }

        _tenantContext = ExecutionContext.Capture();
    }

    public string? Tenant { get; }

    public DbContext Context { get; }

    public IServiceProvider Services => _scope.ServiceProvider;

    private RoundQueries Queries => RoundQueries.For(Context.Model, IgnoresAutoIncludes);

    private bool IgnoresAutoIncludes => AutoIncludes.NeedSeparateQueries(Context.Model, _settings);

    /// <summary>Makes this store's tenant the current one again, after a <c>yield</c> or another store.</summary>
    public void RestoreTenant()
    {
        if (_tenantContext is not null)
        {
            ExecutionContext.Restore(_tenantContext);
        }
    }

    /// <exception cref="InvalidOperationException">The application's <c>setTenant</c> has had no effect.</exception>
    public void ThrowIfContextHasOtherTenant()
    {
        var actual = Tenant is null ? null : _settings.GetTenant!(Context);
        if (actual != Tenant)
        {
            throw new InvalidOperationException(
                $"The package has set the tenant '{Tenant}', but the new context has the tenant '{actual}'. Correct "
                    + "setTenant in UseTenants(). A pooled context must get its tenant each time it is rented."
            );
        }
    }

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
                (IgnoresAutoIncludes ? type.QueryEntities(Context).IgnoreAutoIncludes() : type.QueryEntities(Context))
                    .Where(entity => EF.Property<Guid?>(entity, Columns.Key) != null)
                    .Where(entity => keys.Contains(EF.Property<Guid?>(entity, Columns.Key)!.Value))
            )
            .OrderBy(document => keys.IndexOf(document.Key))
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the next pending documents of a sequence. One query reads them and the sequence's row.
    /// </summary>
    /// <remarks>Earlier dates come first, because a chronological sequence would otherwise move them.</remarks>
    /// <returns>
    /// The documents, and the timestamp of the sequence's row. The timestamp is null if that row is missing or has an
    /// open batch. It was not read later than any of the documents.
    /// </returns>
    public async Task<(List<DocumentEntry> Documents, long? ClosedBatchTimestamp)> LoadPendingAsync(
        string sequence,
        CancellationToken cancellationToken
    )
    {
        List<DocumentEntry> documents = [];
        long? timestamp = null;
        foreach (var type in DocumentType.GetAll(Context.Model))
        {
            var rows = Queries.Documents[type].Pending(Context, sequence);
            await foreach (var row in rows.WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                timestamp = documents.Count == 0 ? row.ClosedBatchTimestamp : timestamp;
                documents.Add(new DocumentEntry(Context.Entry(row.Entity), type));
            }
        }

        if (documents.Count > 1)
        {
            documents = [.. documents.OrderBy(row => (row.Original.Date, row.Original.Timestamp)).Take(BatchSize)];
        }

        return (documents, timestamp);
    }

    /// <summary>Completes a document of this store's tenant, so that callbacks see what the application sees.</summary>
    public Task LoadAutoIncludesAsync(DocumentEntry document, CancellationToken cancellationToken) =>
        IgnoresAutoIncludes ? AutoIncludes.LoadAsync(document.Entry, cancellationToken) : Task.CompletedTask;

    /// <summary>Returns the document of a series whose number was stored last, in any period.</summary>
    public async Task<DocumentEntry?> FindLastAsync(
        string sequence,
        string? series,
        CancellationToken cancellationToken
    )
    {
        var last = await ReadAsync(type => Queries.Documents[type].Last(Context, sequence, series))
            .MaxByAsync(document => document.Original.Timestamp, cancellationToken: cancellationToken)
            .ConfigureAwait(false);
        if (last is not null)
        {
            await LoadAutoIncludesAsync(last, cancellationToken).ConfigureAwait(false);
        }

        return last;
    }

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
        Context.GetService<TransactionGuard>().ThrowIfTransactionHasEnded(Context);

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
        Context.Database.AutoSavepointsEnabled = true;

        // The callback can end the transaction without EF Core, for example with SQL. It can also catch an SQL error,
        // after which PostgreSQL silently turns the commit into a rollback. The clients of PostgreSQL, SQLite and
        // MariaDB do not show that to the guard, but the release of this savepoint then fails. On SQL Server, a release
        // does nothing, and the guard notices the end.
        var transaction = Context.Database.CurrentTransaction!;
        await transaction.CreateSavepointAsync(CallbackSavepoint, cancellationToken).ConfigureAwait(false);
        await callback().ConfigureAwait(false);
        Context.GetService<TransactionGuard>().ThrowIfTransactionHasEnded(Context);
        try
        {
            await transaction.ReleaseSavepointAsync(CallbackSavepoint, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (error is DbException { IsTransient: false } or InvalidOperationException)
        {
            throw TransactionGuard.CreateError(error);
        }

        Context.ChangeTracker.DetectChanges();
        if (Context.ChangeTracker.HasChanges())
        {
            Context.Database.AutoSavepointsEnabled = false;
            await Context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the sequence for a row that names none, or null if the rule cannot determine it.</summary>
    public string? FindSequenceByRule(DocumentEntry document)
    {
        try
        {
            // With shared tables, this context may belong to another tenant than the row.
            var rule = _settings.GetRule(document.Entry.Entity);
            var isAmbiguous = rule.SequenceUsesContext && _settings.HasSharedTables;
            return isAmbiguous ? null : rule.GetSequence!(document.Entry.Entity, Context);
        }
        catch (Exception)
        {
            return null; // For example, the rule uses a column that the import has left empty.
        }
    }

    /// <summary>Rejects imported numbers that the unique index and all checks of a sequence would overlook.</summary>
    /// <param name="sequences">The sequences that matter, or null for all.</param>
    public async Task ThrowIfImportIsUnadoptedAsync(IReadOnlyCollection<string>? sequences, CancellationToken token)
    {
        var imports = QueryAsync(type => type.QueryUnadopted(Context, sequences));
        await foreach (var document in imports.WithCancellation(token).ConfigureAwait(false))
        {
            var sequence = document.Original.Sequence ?? FindSequenceByRule(document);
            if (sequences is null || sequence is null || sequences.Contains(sequence))
            {
                var owner = sequence is null
                    ? "UseSequence() cannot determine its sequence"
                    : $"it belongs to '{sequence}'";
                throw new InvalidOperationException(
                    $"The imported {document.Entry.Metadata.DisplayName()} {document.Original.Number} has not been "
                        + $"adopted, and {owner}. Its number could be repeated. Adopt it with PlanImportAsync()."
                );
            }

            document.Entry.State = EntityState.Detached;
        }
    }

    /// <summary>Forgets all loaded rows and unwritten changes.</summary>
    public void Clear() => Context.ChangeTracker.Clear();

    /// <summary>The scope owns the context. A second disposal would reset a pooled one for its next user.</summary>
    public ValueTask DisposeAsync() => _scope.DisposeAsync();

    /// <summary>Runs a query for each document type in turn, and tracks the results.</summary>
    public IAsyncEnumerable<DocumentEntry> QueryAsync(Func<DocumentType, IQueryable<object>> query) =>
        ReadAsync(type => query(type).AsTracking().AsAsyncEnumerable());

    private IAsyncEnumerable<DocumentEntry> ReadAsync(Func<DocumentType, IAsyncEnumerable<object>> read) =>
        DocumentType
            .GetAll(Context.Model)
            .ToAsyncEnumerable()
            .SelectMany(read, (type, entity) => new DocumentEntry(Context.Entry(entity), type));

    /// <summary>Suspends the context's own execution strategy, as any enclosing strategy does.</summary>
    private sealed class SingleAttemptStrategy(DbContext context)
        : ExecutionStrategy(context, maxRetryCount: 0, maxRetryDelay: TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => false;
    }
}
