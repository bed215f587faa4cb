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
) : IDisposable
{
    /// <summary>Limits the batches of all tenants together, because tenants can share a connection pool.</summary>
    private const int MaxConcurrentBatches = 32;

#pragma warning disable CA2213 // Neither has a timer or a wait handle, and a run can outlive the disposal.
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _batchSlots = new(MaxConcurrentBatches);
#pragma warning restore CA2213
    private readonly ConcurrentDictionary<(string Tenant, string Sequence), SequenceWorker> _workers = new();

    public NumberingSettings Settings => settings;

    public IOrdoClient Client => client;

    public TimeProvider Clock => clock;

    public IEnumerable<SequenceWorker> Workers => _workers.Values;

    public Timestamps Timestamps { get; } = new(clock);

    public SequenceCatalog Sequences { get; } = new(client, settings);

    public CommitWait CommitWait { get; } = new(settings.MaxWait);

    public DocumentStore OpenStore(string tenant) => new(settings, scopes.CreateAsyncScope(), tenant);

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

    public SequenceWorker GetWorker(string tenant, string sequence) =>
        _workers.GetOrAdd((tenant, sequence), key => new SequenceWorker(
            this,
            key.Tenant,
            key.Sequence,
            logger,
            _stopping.Token
        ));

    /// <summary>Runs work with a new context of a tenant.</summary>
    public async Task UseStoreAsync(string tenant, Func<DocumentStore, Task> work)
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

    [LoggerMessage(LogLevel.Error, "Failed to copy the stored values to the entity with the key {Key}. Reload it.")]
    public partial void LogEntityNotUpdated(Exception error, Guid key);
}
