using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Hosting;

namespace Ordo.EntityFrameworkCore;

/// <summary>Finishes the documents that a crash or an outage has left pending. Every instance can run it.</summary>
/// <remarks>An unreachable database occupies one worker, and the others continue.</remarks>
internal sealed class RecoveryService(Numberer numberer, BacklogMonitor monitor, TimeProvider clock) : BackgroundService
{
    private readonly WorkQueue<string> _tenants = new();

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

    private async Task FindPendingSequencesAsync(string tenant, CancellationToken cancellationToken)
    {
        var backlog = await monitor.MeasureAsync(tenant, cancellationToken).ConfigureAwait(false);
        if (backlog.Failure is not null)
        {
            return;
        }

        // The random order spreads several instances over different sequences.
        foreach (var sequence in backlog.PendingSequences.Shuffle())
        {
            numberer.GetWorker(tenant, sequence).Wake();
        }
    }

    /// <summary>A queue that ignores an item that is already waiting or in progress, which bounds its length.</summary>
    private sealed class WorkQueue<T>
        where T : notnull
    {
        private const int WorkerCount = 8;

        private readonly Channel<T> _waiting = Channel.CreateUnbounded<T>();
        private readonly ConcurrentDictionary<T, bool> _unfinished = new();

        public void Add(T item)
        {
            if (_unfinished.TryAdd(item, value: true))
            {
                _waiting.Writer.TryWrite(item);
            }
        }

        /// <param name="processAsync">Handles its own failures, except for the cancellation.</param>
        public Task RunAsync(Func<T, Task> processAsync, CancellationToken cancellationToken)
        {
            return Task.WhenAll(Enumerable.Range(0, WorkerCount).Select(_ => RunWorkerAsync()));

            async Task RunWorkerAsync()
            {
                await foreach (var item in _waiting.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    await processAsync(item).ConfigureAwait(false);
                    _unfinished.TryRemove(item, out _);
                }
            }
        }
    }
}
