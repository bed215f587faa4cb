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
internal sealed class DocumentStore(
    NumberingSettings settings,
    AsyncServiceScope scope,
    string tenant,
    TimeProvider clock
) : IAsyncDisposable
{
    private const int MaxConflicts = 10;

    private static readonly TimeSpan CallbackTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<Guid, DocumentEntry> _loaded = [];
    private readonly HashSet<object> _editedByCallbacks = new(ReferenceEqualityComparer.Instance);
    private DbContext? _context;

    public string Tenant => tenant;

    public DbContext Context => _context ??= ResolveContext();

    /// <summary>Receives each document that an update has covered, after the commit.</summary>
    public Action<Guid, RowChange>? OnUpdated { get; set; }

    /// <summary>Returns the documents that exist, in the order of the keys.</summary>
    /// <remarks>The result can come from the previous call. If it is stale, an update conflicts.</remarks>
    public async Task<List<DocumentEntry>> LoadAsync(IReadOnlyList<Guid> keys, CancellationToken cancellationToken)
    {
        if (!keys.All(_loaded.ContainsKey))
        {
            Clear();
            foreach (var type in DocumentType.GetAll(Context.Model).TakeWhile(_ => _loaded.Count < keys.Count))
            {
                var entities = await type.QueryEntities(Context)
                    .AsTracking()
                    .Where(entity => EF.Property<Guid?>(entity, Columns.Key) != null)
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

    /// <summary>Returns the stored records of those submissions that were committed and not corrected since.</summary>
    /// <remarks>Even a committed transaction can lack some, because it may have rolled back to a savepoint.</remarks>
    public async Task<List<NumberingRecord>> FindCommittedAsync(
        IReadOnlyList<NumberingRecord> submitted,
        CancellationToken cancellationToken
    )
    {
        var submissions = submitted.Select(record => (record.Key, record.Timestamp)).ToHashSet();
        var keys = submitted.Select(record => record.Key!.Value).Distinct().ToList();
        var documents = await LoadAsync(keys, cancellationToken).ConfigureAwait(false);
        var stored = documents.ConvertAll(document => document.Current);
        return stored.FindAll(record => submissions.Contains((record.Key, record.Timestamp)));
    }

    /// <summary>
    /// Applies a transition to some documents in one transaction, with the callbacks of those that get their number.
    /// </summary>
    /// <remarks>
    /// The transition takes effect at most once. This method starts over after a concurrency conflict, but not after a
    /// lost connection, when the transaction may have committed.
    /// </remarks>
    /// <returns>The records after the transition.</returns>
    public async Task<List<NumberingRecord>> UpdateAsync(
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
                var earlierValues = documents.ToDictionary(document => document.Key, RowChange.Capture);
                var updated = await new SingleAttemptStrategy(Context)
                    .ExecuteAsync(token => CommitAsync(documents, transition, token), cancellationToken)
                    .ConfigureAwait(false);
                foreach (var document in updated)
                {
                    var isComplete =
                        !_editedByCallbacks.Contains(document.Entry.Entity) || RowChange.CanCaptureAll(document);
                    var change = new RowChange(earlierValues[document.Key], RowChange.Capture(document), isComplete);
                    OnUpdated?.Invoke(document.Key, change);
                }

                return updated.ConvertAll(document => document.Current);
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

    /// <summary>The scope owns the context. A second disposal would reset a pooled one for its next user.</summary>
    public ValueTask DisposeAsync() => scope.DisposeAsync();

    private async Task<List<DocumentEntry>> CommitAsync(
        List<DocumentEntry> documents,
        Func<NumberingRecord, NumberingRecord> transition,
        CancellationToken cancellationToken
    )
    {
        HashSet<Guid> callbackKeys = [];
        foreach (var document in documents)
        {
            var before = document.Current;
            var after = transition(before);
            document.Write(after);
            if (before.Number != after.Number && settings.GetRule(document.Entry.Entity).OnNumbered is not null)
            {
                callbackKeys.Add(document.Key);
            }
        }

        if (callbackKeys.Count == 0 && documents.Count <= 1)
        {
            await WriteRecordsAsync(cancellationToken).ConfigureAwait(false);
            return documents;
        }

        var transaction = await Context.Database.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        await using var disposal = transaction.ConfigureAwait(false);

        // Write first, so that a process that loses the race for a document does not run its callback.
        await WriteRecordsAsync(cancellationToken).ConfigureAwait(false);
        if (callbackKeys.Count > 0)
        {
            // The rows are locked now. Read them again, because they may have been edited during the requests.
            var keys = documents.ConvertAll(document => document.Key);
            Clear();
            documents = await LoadAsync(keys, cancellationToken).ConfigureAwait(false);
            foreach (var document in documents.FindAll(document => callbackKeys.Contains(document.Key)))
            {
                await RunCallbackAsync(document.Entry.Entity, cancellationToken).ConfigureAwait(false);
            }

            // If a callback has caught an SQL error, PostgreSQL silently turns the commit into a rollback. A query
            // fails instead.
            await Context.AnyRecordAsync(row => row.Key == keys[0], cancellationToken).ConfigureAwait(false);
        }

        await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
        return documents;
    }

    /// <summary>Runs one callback and saves its changes, so that the queries of the next one see them.</summary>
    private async Task RunCallbackAsync(object entity, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CallbackTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        Context.Database.AutoSavepointsEnabled = true;
        await settings.GetRule(entity).OnNumbered!(entity, Context, linked.Token).ConfigureAwait(false);
        Context.ChangeTracker.DetectChanges();
        if (Context.ChangeTracker.HasChanges())
        {
            // A failure rolls back the whole transaction, so a savepoint would only cost round trips.
            Context.Database.AutoSavepointsEnabled = false;
            await Context.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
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

    private DbContext ResolveContext()
    {
        var context = settings.ResolveContext(scope.ServiceProvider, tenant);
        context.SavingChanges += (_, _) =>
            _editedByCallbacks.UnionWith(ChangedDocuments.Find(context).Select(document => document.Entry.Entity));
        return context;
    }

    private void Clear()
    {
        _loaded.Clear();
        _editedByCallbacks.Clear();
        _context?.ChangeTracker.Clear();
    }

    /// <summary>Suspends the context's own execution strategy, as any enclosing strategy does.</summary>
    private sealed class SingleAttemptStrategy(DbContext context)
        : ExecutionStrategy(context, maxRetryCount: 0, maxRetryDelay: TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => false;
    }
}
