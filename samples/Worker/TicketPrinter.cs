using Ordo.Client;

namespace Worker;

/// <summary>
/// Requests and prints ticket numbers. It reads the configuration keys <c>Interval</c> (one second by default) and
/// <c>Count</c> (unlimited by default).
/// </summary>
internal sealed partial class TicketPrinter(
    IOrdoClient ordo,
    IConfiguration configuration,
    IHostApplicationLifetime lifetime,
    ILogger<TicketPrinter> logger
) : BackgroundService
{
    private readonly ISequence _ticketSequence = ordo.GetSequence("tickets");
    private readonly TimeSpan _printInterval = configuration.GetValue("Interval", TimeSpan.FromSeconds(1));
    private readonly int _maxTicketCount = configuration.GetValue("Count", int.MaxValue);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await PrintTicketsPeriodicallyAsync(stoppingToken);
        }
        catch (OrdoRejectedException rejection)
        {
            // A retry cannot help. For example, the sequence is exhausted or the client reached a different cluster.
            LogTicketRequestRejected(rejection.Message);
            Environment.ExitCode = 1;
        }

        lifetime.StopApplication();
    }

    private async Task PrintTicketsPeriodicallyAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(_printInterval);
        for (var printed = 0; printed < _maxTicketCount && !stoppingToken.IsCancellationRequested; )
        {
            if (await TryPrintNextTicketAsync(stoppingToken))
            {
                printed++;
            }

            await timer.WaitForNextTickAsync(stoppingToken);
        }
    }

    private async Task<bool> TryPrintNextTicketAsync(CancellationToken stoppingToken)
    {
        try
        {
            Console.WriteLine($"ticket {await _ticketSequence.NextAsync(stoppingToken)}");
            return true;
        }
        catch (OrdoCanceledException<long> canceled)
        {
            // The program is stopping during a request. Log the number, because it will never be used.
            var outcome = await canceled.Outcome.ContinueWith(
                task => task.IsCompletedSuccessfully ? $"{task.Result}" : "none known",
                TaskScheduler.Default
            );
            LogUnusedTicket(outcome);
            return false;
        }
        catch (OrdoUnavailableException failure)
        {
            LogTicketRequestFailed(failure.Message);
            return false;
        }
        catch (OrdoOutcomeUnknownException failure)
        {
            // A number may have been issued and lost. Use an idempotency key if such a gap matters.
            LogTicketRequestFailed(failure.Message);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Ticket request failed: {Reason}")]
    private partial void LogTicketRequestFailed(string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Ticket request rejected: {Reason}")]
    private partial void LogTicketRequestRejected(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Stopped during a request. Unused ticket: {Outcome}.")]
    private partial void LogUnusedTicket(string outcome);
}
