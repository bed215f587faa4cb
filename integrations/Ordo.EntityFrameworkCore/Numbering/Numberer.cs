using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Starts the numbering work of one context type, and holds the state that its workers share.</summary>
internal sealed partial class Numberer(
    NumberingSettings settings,
    IOrdoClient client,
    IServiceScopeFactory scopes,
    TimeProvider clock,
    ILogger<Numberer> logger
) : IDisposable, IAsyncDisposable
{
    /// <summary>Limits the batches of all tenants together, because tenants can share a connection pool.</summary>
    private const int MaxConcurrentBatches = 32;

    /// <summary>Keeps a callback that ignores its cancellation token from blocking the application's exit.</summary>
    private static readonly TimeSpan DisposalTimeout = TimeSpan.FromSeconds(5);

#pragma warning disable CA2213 // Neither has a timer or a wait handle, and a run can outlive the disposal.
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _batchSlots = new(MaxConcurrentBatches);
#pragma warning restore CA2213
    private readonly ConcurrentDictionary<(string? Tenant, string Sequence), SequenceWorker> _workers = new();
    private int _hasCheckedSharedTables;

    public NumberingSettings Settings => settings;

    public IOrdoClient Client => client;

    public TimeProvider Clock => clock;

    /// <summary>Reports a committed document that was not found, until the process restarts.</summary>
    public string? VisibilityProblem { get; private set; }

    public Timestamps Timestamps { get; } = new(clock);

    public SequenceCatalog Sequences { get; } = new(client, settings);

    public CommitWait CommitWait { get; } = new(settings.MaxWait);

    /// <inheritdoc cref="DocumentStore(NumberingSettings, AsyncServiceScope, string)"/>
    public DocumentStore OpenStore(string? tenant) => new(settings, scopes.CreateAsyncScope(), tenant);

    /// <summary>Returns tenants whose contexts together see all documents. Null stands for no tenant.</summary>
    public async Task<List<string?>> ListTenantsAsync(CancellationToken cancellationToken)
    {
        if (settings.ListTenants is not { } list)
        {
            return [null];
        }

        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            return
            [
                .. await list(scope.ServiceProvider).Distinct().ToListAsync(cancellationToken).ConfigureAwait(false),
            ];
        }
    }

    /// <remarks>Tenants with shared tables also share the worker of a common sequence, instead of competing.</remarks>
    public SequenceWorker GetWorker(string? tenant, string sequence) =>
        _workers.GetOrAdd((settings.HasSharedTables ? null : tenant, sequence), key => new SequenceWorker(
            this,
            key.Sequence,
            logger,
            _stopping.Token
        ));

    public void ReportMissingDocument(string sequence, string? tenant)
    {
        if (VisibilityProblem is null)
        {
            VisibilityProblem =
                $"A committed document of '{sequence}' was not found through a new {settings.Describe(tenant)}, so it "
                + "may get no number. If each tenant has its own database, schema or row-level security, call "
                + "UseTenants() with a list of the tenants in AddOrdoNumbering(), or correct that call.";
            LogProblem(VisibilityProblem);
        }
    }

    /// <summary>
    /// Checks once that a context without a tenant can see a tenant's document, as shared tables imply.
    /// </summary>
    /// <remarks>
    /// With row-level security, numbering would seem to work. However, nothing would find the documents that a crash
    /// has left pending, and a reconciliation would see no rows.
    /// </remarks>
    public async Task CheckSharedTablesOnceAsync(string sequence, Guid key)
    {
        if (!settings.HasSharedTables || Interlocked.Exchange(ref _hasCheckedSharedTables, 1) == 1)
        {
            return;
        }

        var store = OpenStore(tenant: null);
        await using var disposal = store.ConfigureAwait(false);
        if (!await store.Context.AnyRecordAsync(row => row.Key == key, _stopping.Token).ConfigureAwait(false))
        {
            ReportMissingDocument(sequence, tenant: null);
        }
    }

    /// <summary>Runs work with a new context of a tenant.</summary>
    public async Task UseStoreAsync(string? tenant, Func<DocumentStore, Task> work)
    {
        await _batchSlots.WaitAsync(_stopping.Token).ConfigureAwait(false);
        try
        {
            var store = OpenStore(tenant);
            await using var disposal = store.ConfigureAwait(false);
            await store.RunWithoutRetriesAsync(() => work(store)).ConfigureAwait(false);
        }
        finally
        {
            _batchSlots.Release();
        }
    }

    public void Dispose() => _stopping.Cancel();

    /// <summary>Cancels the rounds and waits for them, so that none uses the database after the application.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_workers.Values.Select(worker => worker.Completion))
            .WaitAsync(DisposalTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(LogLevel.Error, "Failed to copy the stored values to the entity with the key {Key}. Reload it.")]
    public partial void LogEntityNotUpdated(Exception error, Guid key);

    [LoggerMessage(LogLevel.Error, "{Problem}")]
    private partial void LogProblem(string problem);
}
