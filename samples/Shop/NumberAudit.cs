using Microsoft.EntityFrameworkCore;
using Ordo.Client;
using Ordo.EntityFrameworkCore;

namespace Shop;

/// <summary>Compares the documents with Ordo's registers every day. Only one instance of the shop runs it.</summary>
internal sealed partial class NumberAudit(ShopContext shop, ILogger<NumberAudit> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                foreach (var discrepancy in await shop.ReconcileNumbersAsync(cancellationToken: stoppingToken))
                {
                    LogDiscrepancy(discrepancy.Number, discrepancy.Sequence, discrepancy.Kind);
                }
            }
            catch (OrdoException error)
            {
                LogFailure(error);
            }

            await Task.Delay(TimeSpan.FromDays(1), stoppingToken);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Audit of {Number} in {Sequence}: {Kind}")]
    private partial void LogDiscrepancy(string? number, string? sequence, DiscrepancyKind kind);

    [LoggerMessage(LogLevel.Error, "The audit has failed. The next one starts in a day.")]
    private partial void LogFailure(Exception error);
}
