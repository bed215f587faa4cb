using Ordo.Client;

namespace Worker;

/// <summary>
/// Takes a ticket number every now and then and prints it: <c>Interval</c> (default one second) and <c>Count</c>
/// (default without end) come from the configuration.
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
            // Asking again changes nothing: the numbers are used up, or the cluster is another one. Somebody has to see
            // to it.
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
            if (await TryIssueAndPrintTicketAsync(stoppingToken))
            {
                printed++;
            }

            await timer.WaitForNextTickAsync(stoppingToken);
        }
    }

    private async Task<bool> TryIssueAndPrintTicketAsync(CancellationToken stoppingToken)
    {
        try
        {
            Console.WriteLine($"ticket {await _ticketSequence.NextAsync(stoppingToken)}");
            return true;
        }
        catch (OrdoCanceledException canceled)
        {
            // The program stops while a number is on its way. Nobody will have it, so it is told here.
            var outcome = await canceled.Outcome.ContinueWith(
                task => task.IsCompletedSuccessfully ? $"{task.Result}" : "none that is known of",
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
            // A ticket without a key: if a number was given, nobody has it. Where that matters, use a key.
            LogTicketRequestFailed(failure.Message);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "No ticket: {Reason}")]
    private partial void LogTicketRequestFailed(string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "No more tickets: {Reason}")]
    private partial void LogTicketRequestRejected(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Stopped on the way: ticket {Outcome} stays unused.")]
    private partial void LogUnusedTicket(string outcome);
}
