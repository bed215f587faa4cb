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
#pragma warning disable CA2213 // The source has no timer or wait handle, and a run can outlive the disposal.
    private readonly CancellationTokenSource _stopping = new();
#pragma warning restore CA2213
    private readonly ConcurrentDictionary<(string? Tenant, string Sequence), Lazy<Task<string?>>> _overdueRuns = new();

    public NumberingSettings Settings => settings;

    public IOrdoClient Client => client;

    public Timestamps Timestamps { get; } = new(clock);

    public SequenceCatalog Sequences { get; } = new(client, settings);

    public CommitWait CommitWait { get; } = new(settings.MaxWait);

    public DocumentStore OpenStore(string? tenant) => new(settings, scopes.CreateAsyncScope(), tenant);

    public async Task<List<string?>> ListTenantsAsync(CancellationToken cancellationToken)
    {
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            return await settings.ListTenants(scope.ServiceProvider).ToListAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Numbers the documents of a transaction that has committed. The task never fails.</summary>
    public Task NumberCommittedAsync(
        string? tenant,
        IReadOnlyList<NumberingRecord> submitted,
        Action<Guid, RowChange> onUpdated
    ) =>
        RunInBackgroundAsync(tenant, store =>
        {
            store.OnUpdated = onUpdated;
            return new NumberingRun(this, store, logger, _stopping.Token).NumberCommittedAsync(submitted);
        });

    /// <summary>Numbers the overdue documents of a sequence, or joins the run that is already doing so.</summary>
    /// <returns>Null, or the reason why the run ended early. The task never fails.</returns>
    public Task<string?> NumberOverdueAsync(string? tenant, string sequence)
    {
        return _overdueRuns.GetOrAdd((tenant, sequence), _ => new Lazy<Task<string?>>(RunAsync)).Value;

        async Task<string?> RunAsync()
        {
            var reason = "The older documents of the sequence could not be read or updated.";
            await RunInBackgroundAsync(tenant, async store =>
                {
                    var run = new NumberingRun(this, store, logger, _stopping.Token);
                    reason = await run.NumberOverdueAsync(sequence).ConfigureAwait(false);
                })
                .ConfigureAwait(false);
            _overdueRuns.TryRemove((tenant, sequence), out _);
            return reason;
        }
    }

    /// <summary>Returns whether another connection sees a submission, which proves that its transaction committed.</summary>
    /// <remarks>False proves nothing, because the database may be down, or the commit may still be running.</remarks>
    public async Task<bool> IsCommittedAsync(string? tenant, NumberingRecord submitted)
    {
        var isCommitted = false;
        await RunInBackgroundAsync(tenant, async store =>
                isCommitted = await store
                    .Context.AnyRecordAsync(
                        row => row.Key == submitted.Key && row.Timestamp == submitted.Timestamp,
                        _stopping.Token
                    )
                    .ConfigureAwait(false)
            )
            .ConfigureAwait(false);
        return isCommitted;
    }

    public void Dispose() => _stopping.Cancel();

    [LoggerMessage(LogLevel.Error, "Failed to copy the stored values to the entity with the key {Key}. Reload it.")]
    public partial void LogEntityNotUpdated(Exception error, Guid key);

    /// <summary>
    /// Runs work on the thread pool, and logs its failure. The work does not inherit the caller's ambient transaction,
    /// execution strategy or HTTP request, so it behaves in the same way after a commit as after a restart.
    /// </summary>
    private Task RunInBackgroundAsync(string? tenant, Func<DocumentStore, Task> work)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(RunAsync, CancellationToken.None);
        }

        async Task RunAsync()
        {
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
