using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Hosting;

namespace Ordo.EntityFrameworkCore;

/// <summary>Finishes the documents that a crash or an outage has left pending. Every instance can run it.</summary>
/// <remarks>An unreachable database occupies one worker, and the others continue.</remarks>
internal sealed class RecoveryService(Numberer numberer, BacklogMonitor monitor, TimeProvider clock) : BackgroundService
{
    private readonly TenantQueue _tenants = new();

    /// <summary>Fails the start of the application if its callbacks could silently miss rows.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        if (numberer.Settings.HasCallbacksWithoutTenant)
        {
            var store = numberer.OpenStore(tenant: null);
            await using var disposal = store.ConfigureAwait(false);
            numberer.Settings.ThrowIfCallbacksNeedTenant(store.Context.Model);
        }

        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(
            PollAsync(stoppingToken),
            _tenants.RunAsync(tenant => FindPendingSequencesAsync(tenant, stoppingToken), stoppingToken)
        );

    private async Task PollAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(numberer.Settings.PollInterval, clock);
        do
        {
            foreach (var tenant in await monitor.RefreshTenantsAsync(cancellationToken).ConfigureAwait(false))
            {
                _tenants.Add(tenant);
            }
        } while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false));
    }

    private async Task FindPendingSequencesAsync(string? tenant, CancellationToken cancellationToken)
    {
        var backlog = await monitor.MeasureAsync(tenant, cancellationToken).ConfigureAwait(false);
        if (backlog.Failure is not null)
        {
            return;
        }

        // The random order spreads several instances over different sequences.
        foreach (var group in backlog.InState(NumberState.Pending).Shuffle())
        {
            var owner = numberer.Settings.UsesTenants ? group.Tenant ?? tenant : null;
            numberer.GetWorker(owner, group.Sequence).Wake(owner);
        }
    }

    /// <summary>
    /// A queue that ignores a tenant that is already waiting or in progress, which bounds its length.
    /// </summary>
    private sealed class TenantQueue
    {
        private const int WorkerCount = 8;

        private readonly Channel<string?> _waiting = Channel.CreateUnbounded<string?>();
        private readonly ConcurrentDictionary<string, bool> _unfinished = new(StringComparer.Ordinal);

        public void Add(string? tenant)
        {
            if (_unfinished.TryAdd(tenant ?? "", value: true))
            {
                _waiting.Writer.TryWrite(tenant);
            }
        }

        /// <param name="processAsync">Handles its own failures, except for the cancellation.</param>
        public Task RunAsync(Func<string?, Task> processAsync, CancellationToken cancellationToken)
        {
            return Task.WhenAll(Enumerable.Range(0, WorkerCount).Select(_ => RunWorkerAsync()));

            async Task RunWorkerAsync()
            {
                await foreach (var tenant in _waiting.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    await processAsync(tenant).ConfigureAwait(false);
                    _unfinished.TryRemove(tenant ?? "", out _);
                }
            }
        }
    }
}
