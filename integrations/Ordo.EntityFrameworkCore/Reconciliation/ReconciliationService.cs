using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Ordo.EntityFrameworkCore;

/// <summary>Reconciles a context's numbers periodically, and logs the discrepancies.</summary>
internal sealed partial class ReconciliationService<TContext>(
    ReconciliationService<TContext>.Settings settings,
    IServiceScopeFactory scopes,
    ILogger<ReconciliationService<TContext>> logger,
    TimeProvider? clock = null
) : BackgroundService
    where TContext : DbContext
{
    /// <summary>After a database restore, thousands of numbers can be missing in every run.</summary>
    private const int MaxLoggedDiscrepancies = 100;

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            var delay = settings.Interval;
            try
            {
                await ReconcileAsync(stoppingToken).ConfigureAwait(false);
            }
            catch (Exception error)
            {
                stoppingToken.ThrowIfCancellationRequested();
                delay = delay < MaxRetryDelay ? delay : MaxRetryDelay;
                LogFailure(error, delay);
            }

            await Task.Delay(delay, clock ?? TimeProvider.System, stoppingToken).ConfigureAwait(false);
        }
    }

    private static string Describe(DiscrepancyKind kind) =>
        kind switch
        {
            DiscrepancyKind.Missing => "is not in the database. Repeat its request, or void it if it was never used",
            DiscrepancyKind.Voided => "was not in the database, and is now void",
            DiscrepancyKind.Deleted => "was saved, but its row has been deleted. Restore the row",
            DiscrepancyKind.SavedButVoid => "is void, but a document has it. Check the reason in the register",
            DiscrepancyKind.KeyMismatch => "was saved for another key. Check that this is the original cluster",
            _ => throw new UnreachableException(),
        };

    private async Task ReconcileAsync(CancellationToken cancellationToken)
    {
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var context = scope.ServiceProvider.GetRequiredService<TContext>();
            var discrepancies = await context
                .ReconcileNumbersAsync(settings.Options, cancellationToken)
                .ConfigureAwait(false);
            foreach (var (sequence, entry, kind) in discrepancies.TakeLast(MaxLoggedDiscrepancies))
            {
                LogDiscrepancy(entry.Number, sequence, entry.IdempotencyKey, Describe(kind));
            }

            LogFinished(discrepancies.Count);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Number {Number} of the sequence '{Sequence}' with the key '{Key}' {Finding}.")]
    private partial void LogDiscrepancy(string number, string sequence, string? key, string finding);

    [LoggerMessage(LogLevel.Information, "Reconciliation finished. Discrepancies: {Count}.")]
    private partial void LogFinished(int count);

    [LoggerMessage(LogLevel.Error, "Reconciliation failed. The next attempt starts in {Delay}.")]
    private partial void LogFailure(Exception error, TimeSpan delay);

    internal sealed record Settings(ReconciliationOptions? Options, TimeSpan Interval);
}
