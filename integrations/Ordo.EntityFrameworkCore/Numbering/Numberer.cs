using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Starts the numbering work of one context type, and holds the state that its runs share.</summary>
internal sealed partial class Numberer(
    NumberingSettings settings,
    IOrdoClient client,
    IServiceScopeFactory scopes,
    TimeProvider clock,
    ILogger<Numberer> logger
) : IDisposable
{
    /// <summary>Limits the batches of all tenants together, because tenants can share a connection pool.</summary>
    private const int MaxConcurrentBatches = 32;

    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(30);

#pragma warning disable CA2213 // Neither has a timer or a wait handle, and a run can outlive the disposal.
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _batchSlots = new(MaxConcurrentBatches);
#pragma warning restore CA2213
    private readonly ConcurrentDictionary<string, CommitQueue> _queuesByTenant = new(StringComparer.Ordinal);

    public NumberingSettings Settings => settings;

    public IOrdoClient Client => client;

    public Timestamps Timestamps { get; } = new(clock);

    public SequenceCatalog Sequences { get; } = new(client, settings);

    public CommitWait CommitWait { get; } = new(settings.MaxWait);

    public DocumentStore OpenStore(string tenant) => new(settings, scopes.CreateAsyncScope(), tenant, clock);

    public async Task<List<string>> ListTenantsAsync(CancellationToken cancellationToken)
    {
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            return await settings
                .ListTenants(scope.ServiceProvider)
                .ToListAsync(cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Starts numbering the documents of a transaction that has committed.</summary>
    public QueuedCommit Enqueue(string tenant, IReadOnlyList<NumberingRecord> submitted)
    {
        var commit = new QueuedCommit(submitted);
        _queuesByTenant.GetOrAdd(tenant, CreateQueue).Enqueue(commit);
        return commit;

        CommitQueue CreateQueue(string name) => new(batch => NumberBatchAsync(name, batch));
    }

    /// <summary>Numbers the overdue documents of a sequence. The task never fails.</summary>
    public Task NumberOverdueAsync(string tenant, string sequence) =>
        RunInBackgroundAsync(tenant, store => CreateRun(store).NumberOverdueAsync(sequence));

    /// <summary>Returns whether another connection sees a submission, which proves that it was committed.</summary>
    /// <remarks>False proves nothing, because the database may be down, or the commit may still be running.</remarks>
    public async Task<bool> IsCommittedAsync(string tenant, IReadOnlyList<NumberingRecord> submitted)
    {
        var isCommitted = false;
        await RunInBackgroundAsync(tenant, SearchAsync).ConfigureAwait(false);
        return isCommitted;

        async Task SearchAsync(DocumentStore store)
        {
            using var timeout = new CancellationTokenSource(ConfirmationTimeout);
            foreach (var batch in submitted.Chunk(NumberingRun.BatchSize).TakeWhile(_ => !isCommitted))
            {
                isCommitted = await store.FindCommittedAsync(batch, timeout.Token).ConfigureAwait(false) is not [];
            }
        }
    }

    public void Dispose() => _stopping.Cancel();

    [LoggerMessage(LogLevel.Error, "Failed to copy the stored values to the entity with the key {Key}. Reload it.")]
    public partial void LogEntityNotUpdated(Exception error, Guid key);

    private NumberingRun CreateRun(DocumentStore store) => new(this, store, logger, _stopping.Token);

    private async Task NumberBatchAsync(string tenant, IReadOnlyList<QueuedCommit> batch)
    {
        await _batchSlots.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        await RunInBackgroundAsync(tenant, store => CreateRun(store).NumberCommitsAsync(batch)).ConfigureAwait(false);
        _batchSlots.Release();
    }

    /// <summary>
    /// Runs work on the thread pool, and logs its failure. The work does not inherit the caller's ambient transaction,
    /// execution strategy or HTTP request, so it behaves in the same way after a commit as after a restart.
    /// </summary>
    private Task RunInBackgroundAsync(string tenant, Func<DocumentStore, Task> work)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(RunAsync, CancellationToken.None);
        }

        async Task RunAsync()
        {
            CommitWait.DisableInCurrentFlow();
            try
            {
                var store = OpenStore(tenant);
                await using (store.ConfigureAwait(false))
                {
                    await work(store).ConfigureAwait(false);
                }
            }
            catch (Exception error)
            {
                if (!_stopping.IsCancellationRequested)
                {
                    LogInterrupted(error, settings.Describe(tenant));
                }
            }
        }
    }

    [LoggerMessage(LogLevel.Warning, "Numbering in {Database} was interrupted. Pending documents will be retried.")]
    private partial void LogInterrupted(Exception error, string database);
}
