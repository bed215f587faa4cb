using Microsoft.EntityFrameworkCore;
using Ordo.EntityFrameworkCore;

namespace Shop;

/// <summary>Looks for numbers without a document every hour. Only one instance of the shop runs it.</summary>
internal sealed partial class NumberAudit(ShopContext shop, IConfiguration configuration, ILogger<NumberAudit> logger)
    : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var options = configuration.GetSection("Audit").Get<ReconciliationOptions>();
        while (true)
        {
            foreach (var discrepancy in await shop.ReconcileNumbersAsync(options, stoppingToken))
            {
                LogDiscrepancy(discrepancy.Entry.Number, discrepancy.Entry.IdempotencyKey, discrepancy.Kind);
            }

            await Task.Delay(TimeSpan.FromHours(1), stoppingToken);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Audit of {Number} for order {OrderId}: {Kind}")]
    private partial void LogDiscrepancy(string number, string? orderId, DiscrepancyKind kind);
}
