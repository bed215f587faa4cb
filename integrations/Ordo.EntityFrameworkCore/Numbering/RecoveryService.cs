using Microsoft.Extensions.Hosting;

namespace Ordo.EntityFrameworkCore;

/// <summary>Finishes the documents that a crash or an outage has left pending. Every instance can run it.</summary>
internal sealed class RecoveryService(Numberer numberer, BacklogMonitor monitor, TimeProvider clock) : BackgroundService
{
    private const int MaxConcurrentSequences = 8;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A run can take long, for example if a row is locked. It then delays neither the next poll nor other runs.
        var runs = new Dictionary<(string? Tenant, string Sequence), Task>();
        using var slots = new SemaphoreSlim(MaxConcurrentSequences);
        using var timer = new PeriodicTimer(numberer.Settings.PollInterval, clock);
        try
        {
            do
            {
                runs = runs.Where(run => !run.Value.IsCompleted).ToDictionary();
                var backlog = await monitor.MeasureAsync(stoppingToken).ConfigureAwait(false);

                // The random order spreads several instances over different sequences.
                foreach (var (tenant, sequence) in backlog.PendingSequences.Except(runs.Keys).Shuffle())
                {
                    runs[(tenant, sequence)] = RunAsync(tenant, sequence);
                }
            } while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false));
        }
        finally
        {
            await Task.WhenAll(runs.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task RunAsync(string? tenant, string sequence)
        {
            await slots.WaitAsync(stoppingToken).ConfigureAwait(false);
            await numberer.NumberOverdueAsync(tenant, sequence).WaitAsync(stoppingToken).ConfigureAwait(false);
            slots.Release();
        }
    }
}
