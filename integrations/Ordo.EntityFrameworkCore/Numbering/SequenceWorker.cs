using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace Ordo.EntityFrameworkCore;

/// <summary>Runs the rounds of one sequence in one database, and passes their results to waiting commits.</summary>
/// <remarks>
/// This is group commit. The documents that are committed during one round share the next. A batch
/// contains the documents of one tenant only, and is stored through a context of that tenant.
/// </remarks>
internal sealed partial class SequenceWorker(
    Numberer numberer,
    string sequence,
    ILogger logger,
    CancellationToken stopping
)
{
    /// <summary>Further commits do not wait. Their documents are numbered nevertheless.</summary>
    private const int MaxWaiters = 100_000;

    /// <summary>How many rounds in a row may conflict while no instance makes progress.</summary>
    private const int MaxConflicts = 10;

    /// <summary>How often to look at the same batch of another context before this worker replaces it.</summary>
    private const int MaxForeignBatchPolls = 100;
    private static readonly TimeSpan ForeignBatchPollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, Waiter> _waiters = [];
    private Task _run = Task.CompletedTask;
    private bool _isRunning;
    private bool _isRoundDue;
    private long _batchTimestamp;
    private int _conflictCount;
    private int _foreignBatchPollCount;
    private string? _lastFailure;

    /// <summary>The tenant of the latest caller, which usually owns the next batch.</summary>
    private string? _callerTenant;

    /// <summary>The owner of the next batch, if the previous round has seen that it is another tenant.</summary>
    private string? _nextTenant;

    /// <summary>Completes when the rounds that are due have ended.</summary>
    public Task Completion
    {
        get
        {
            lock (_lock)
            {
                return _run;
            }
        }
    }

    /// <summary>Starts numbering committed documents. The result of a document is null if it is unknown.</summary>
    /// <param name="mayBeMissing">Whether the transaction has rolled back to a savepoint.</param>
    public List<Task<RowChange?>> Enqueue(string? tenant, IEnumerable<Guid> keys, bool mayBeMissing)
    {
        List<Task<RowChange?>> results = [];
        lock (_lock)
        {
            foreach (var key in keys)
            {
                var waiter = new Waiter(new(TaskCreationOptions.RunContinuationsAsynchronously), mayBeMissing);
                var isAdded = _waiters.Count < MaxWaiters && _waiters.TryAdd(key, waiter);
                results.Add(isAdded ? waiter.Result.Task : Task.FromResult<RowChange?>(null));
            }

            Wake(tenant);
        }

        return results;
    }

    /// <summary>Ensures that another round starts, and names a tenant that has pending documents.</summary>
    public void Wake(string? tenant)
    {
        Volatile.Write(ref _callerTenant, tenant);
        Wake();
    }

    private void Wake()
    {
        lock (_lock)
        {
            _isRoundDue = true;
            if (_isRunning)
            {
                return;
            }

            _isRunning = true;

            // The worker must not inherit the caller's ambient transaction, execution strategy or HTTP request.
            using (ExecutionContext.SuppressFlow())
            {
                _run = Task.Run(RunAsync, CancellationToken.None);
            }
        }
    }

    private async Task RunAsync()
    {
        numberer.CommitWait.DisableInCurrentFlow();
        while (BeginRound() is { } awaited)
        {
            Dictionary<Guid, RowChange?> results = [];
            var tenant = _nextTenant ?? Volatile.Read(ref _callerTenant);
            _nextTenant = null;
            try
            {
                await numberer
                    .UseStoreAsync(tenant, store => RunRoundAsync(store, awaited, results))
                    .ConfigureAwait(false);
                if (results.FirstOrDefault(result => result.Value is not null) is { Value: not null, Key: var found })
                {
                    await numberer.CheckSharedTablesOnceAsync(sequence, found).ConfigureAwait(false);
                }
            }
            catch (Exception error)
            {
                LogIfNew(error, tenant);
                awaited.ForEach(waiter => results.TryAdd(waiter.Key, null));
            }

            Deliver(results);
        }
    }

    /// <returns>The waiters so far, whose documents the round can see. Null if the worker must end.</returns>
    private List<KeyValuePair<Guid, Waiter>>? BeginRound()
    {
        lock (_lock)
        {
            _isRunning = _isRoundDue || _waiters.Count > 0;
            _isRoundDue = false;
            return _isRunning ? [.. _waiters] : null;
        }
    }

    private async Task RunRoundAsync(
        DocumentStore store,
        List<KeyValuePair<Guid, Waiter>> awaited,
        Dictionary<Guid, RowChange?> results
    )
    {
        var hasFailed = false;
        try
        {
            await NumberBatchAsync(store, results).ConfigureAwait(false);
            _lastFailure = null;
        }
        catch (DbUpdateException conflict) when (IsConflict(conflict) && _conflictCount < MaxConflicts)
        {
            _conflictCount++;
            Wake();
        }
        catch (Exception error) when (!stopping.IsCancellationRequested)
        {
            hasFailed = true;
            LogIfNew(error, store.Tenant);
            numberer.Sequences.Forget(sequence);
            await RecordFailureAsync(store, Describe(error)).ConfigureAwait(false);
        }

        // Another instance may have numbered the other documents.
        var others = awaited
            .Where(waiter => !results.ContainsKey(waiter.Key))
            .Take(DocumentStore.BatchSize)
            .ToDictionary();
        if (others.Count == 0)
        {
            return;
        }

        store.Clear();
        foreach (var document in await store.LoadAsync([.. others.Keys], stopping).ConfigureAwait(false))
        {
            others.Remove(document.Key);
            var record = document.Original;
            if (hasFailed || record.State != NumberState.Pending || record.Sequence != sequence)
            {
                results[document.Key] = record.IsDraft ? null : RowChange.FromStored(document);
            }
        }

        foreach (var (key, _) in hasFailed ? awaited : [.. others])
        {
            results.TryAdd(key, null);
        }

        if (others.Values.Any(waiter => !waiter.MayBeMissing))
        {
            numberer.ReportMissingDocument(sequence, store.Tenant);
        }
    }

    private async Task NumberBatchAsync(DocumentStore store, Dictionary<Guid, RowChange?> results)
    {
        if (await LoadBatchAsync(store).ConfigureAwait(false) is not ({ } batch, [_, ..] loaded))
        {
            return;
        }

        // The sequence may serve several tenants, or a context may see documents of other tenants than its own.
        var wasOpen = batch.Keys is not null;
        var documents = loaded;
        if (loaded.Find(document => GetTenant(document) != store.Tenant) is { } foreign)
        {
            // The tenant of the oldest document goes first, and no document overtakes one with an earlier date. An open
            // batch has several tenants only if it predates UseTenants. It is then replaced with a smaller one.
            documents = loaded.FindAll(document =>
                foreign != loaded[0]
                && GetTenant(document) == store.Tenant
                && document.Original.Date <= foreign.Original.Date
            );
            batch.Keys = null;
            _nextTenant = GetTenant(foreign);
            Wake();
        }

        if (documents.Count == 0)
        {
            return;
        }

        var earlierValues = documents.ConvertAll(RowChange.Capture);
        await new NumberingRound(numberer, store, batch, logger, stopping).RunAsync(documents).ConfigureAwait(false);
        numberer.CommitWait.RecordProgress();
        foreach (var (document, before) in documents.Zip(earlierValues))
        {
            results[document.Key] = new RowChange(before, RowChange.Capture(document));
        }

        if (wasOpen || loaded.Count == DocumentStore.BatchSize)
        {
            Wake();
        }

        string? GetTenant(DocumentEntry document) => numberer.Settings.FindTenant(document) ?? store.Tenant;
    }

    /// <summary>
    /// Returns the sequence's row, with the documents of its open batch or else the next pending ones.
    /// </summary>
    /// <remarks>
    /// The row is never read later than the documents. If it is unchanged at the next write, no round has changed the
    /// documents either.
    /// </remarks>
    private async Task<(NumberingBatch? Batch, List<DocumentEntry> Documents)> LoadBatchAsync(DocumentStore store)
    {
        var (pending, closedTimestamp) = await store.LoadPendingAsync(sequence, stopping).ConfigureAwait(false);
        if (pending.Count == 0)
        {
            return (null, []);
        }

        if (closedTimestamp is { } timestamp)
        {
            // This is the usual case, and it needs no further query.
            OnBatchRead(timestamp);
            return (
                store.Context.Attach(new NumberingBatch { Sequence = sequence, Timestamp = timestamp }).Entity,
                pending
            );
        }

        store.Clear();
        var batch = await store.LoadBatchAsync(sequence, stopping).ConfigureAwait(false);
        OnBatchRead(batch.Timestamp);
        var isOpen = batch.Keys is not null;
        var documents = await store.LoadAsync(batch.ParseKeys(), stopping).ConfigureAwait(false);
        if (isOpen && !await store.IsCurrentAsync(batch, stopping).ConfigureAwait(false))
        {
            // The batch was closed meanwhile, so its documents may have been rejected and corrected.
            Wake();
            return (null, []);
        }

        if (isOpen && documents.Count == 0 && _foreignBatchPollCount++ < MaxForeignBatchPolls)
        {
            // Only the context that can see the documents can finish their batch.
            await Task.Delay(ForeignBatchPollInterval, stopping).ConfigureAwait(false);
            Wake();
            return (null, []);
        }

        documents.RemoveAll(document => document.Original.State != NumberState.Pending);
        if (documents.Count == 0)
        {
            batch.Keys = null;
            (documents, _) = await store.LoadPendingAsync(sequence, stopping).ConfigureAwait(false);
        }

        return (batch, documents);
    }

    /// <summary>A new timestamp shows that some instance has made progress, so the limits start over.</summary>
    private void OnBatchRead(long timestamp)
    {
        if (timestamp != _batchTimestamp)
        {
            (_batchTimestamp, _conflictCount, _foreignBatchPollCount) = (timestamp, 0, 0);
        }
    }

    /// <summary>Two instances can also insert the first batch of a sequence at the same time.</summary>
    private static bool IsConflict(DbUpdateException error) =>
        error is DbUpdateConcurrencyException
        || error.Entries is [{ Entity: NumberingBatch, State: EntityState.Added }];

    private static string Describe(Exception error) =>
        error is DbUpdateException ? error.GetBaseException().Message : error.Message;

    /// <summary>Shows the reason in the first pending documents, where every instance can read it.</summary>
    private async Task RecordFailureAsync(DocumentStore store, string reason)
    {
        store.Clear();
        var (documents, _) = await store.LoadPendingAsync(sequence, stopping).ConfigureAwait(false);

        // The reason can contain a tenant's data, so the other tenants of a common sequence do not get it.
        foreach (
            var document in documents.Where(document =>
                (numberer.Settings.FindTenant(document) ?? store.Tenant) == store.Tenant
            )
        )
        {
            document.Write(document.Original.WithError(reason));
        }

        await store.WriteAsync(stopping).ConfigureAwait(false);
    }

    private void Deliver(Dictionary<Guid, RowChange?> results)
    {
        lock (_lock)
        {
            foreach (var (key, change) in results)
            {
                _waiters.Remove(key, out var waiter);
                waiter?.Result.SetResult(change);
            }
        }
    }

    private void LogIfNew(Exception error, string? tenant)
    {
        if (!stopping.IsCancellationRequested && Describe(error) != _lastFailure)
        {
            LogFailure(logger, error, sequence, numberer.Settings.Describe(tenant));
        }

        _lastFailure = Describe(error);
    }

    [LoggerMessage(LogLevel.Warning, "Numbering '{Sequence}' in {Database} failed. Its documents will be retried.")]
    private static partial void LogFailure(ILogger logger, Exception error, string sequence, string database);

    private sealed record Waiter(TaskCompletionSource<RowChange?> Result, bool MayBeMissing);
}
