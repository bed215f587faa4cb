using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Watch;

internal sealed record IdRequestLoopOptions(
    string SequenceName,
    int IdsPerRequest,
    TimeSpan DelayBetweenRequests,
    bool PrintAsJson
);

/// <summary>
/// Asks for ids on and on and prints them as they come; in a terminal a line below them tells how it goes.
/// </summary>
internal sealed class IdRequestLoop(
    IdRequestLoopOptions options,
    Func<CancellationToken, Task<IdRange>> requestIds,
    ConnectionMonitor connections,
    IdRequestStatistics statistics,
    TextWriter output,
    TimeProvider clock
)
{
    /// <summary>How often the line in a terminal is written anew.</summary>
    private static readonly TimeSpan StatusLineRefreshInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long ids that were asked for when the watch ended may still take.</summary>
    private static readonly TimeSpan PendingResponseTimeoutOnStop = TimeSpan.FromSeconds(1);

    private readonly bool _isTerminal = !Console.IsOutputRedirected && !Console.IsErrorRedirected;
    private long _lastRequestStartedAt;

    /// <summary>Goes on until it is stopped, unless the first request already fails.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var status = new ProgressLine();
        try
        {
            while (true)
            {
                await RequestAndPrintIdsAsync(status, stop);
                await DelayBetweenRequestsAsync(status, stop);
            }
        }
        catch (OrdoCanceledException canceled)
        {
            await AwaitAndPrintPendingResponseAsync(canceled, status);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Nothing was under way.
        }
    }

    private async Task RequestAndPrintIdsAsync(ProgressLine status, CancellationToken stop)
    {
        _lastRequestStartedAt = clock.GetTimestamp();
        try
        {
            var request = requestIds(stop);
            while (
                _isTerminal
                && await Task.WhenAny(request, Task.Delay(StatusLineRefreshInterval, CancellationToken.None)) != request
            )
            {
                ShowStatus(status, clock.GetElapsedTime(_lastRequestStartedAt));
            }

            PrintIds(await request, status);
        }
        catch (OrdoException failure) when (statistics.IdCount > 0)
        {
            // A cluster that has answered before may do so again.
            RecordFailure(isOutcomeUnknown: failure is OrdoOutcomeUnknownException);
            status.Clear();
            StandardError.WriteLine(ClientErrors.GetMessage(failure));
        }
    }

    private async Task DelayBetweenRequestsAsync(ProgressLine status, CancellationToken stop)
    {
        var remaining = options.DelayBetweenRequests;
        while (remaining > TimeSpan.Zero)
        {
            var delay = _isTerminal && remaining > StatusLineRefreshInterval ? StatusLineRefreshInterval : remaining;
            await Task.Delay(delay, stop);
            remaining -= delay;
            ShowStatus(status, waiting: null);
        }
    }

    private async Task AwaitAndPrintPendingResponseAsync(OrdoCanceledException canceled, ProgressLine status)
    {
        try
        {
            PrintIds(await canceled.Outcome.WaitAsync(PendingResponseTimeoutOnStop, clock), status);
        }
        catch (Exception failure) when (failure is OrdoException or TimeoutException)
        {
            RecordFailure(isOutcomeUnknown: failure is OrdoOutcomeUnknownException or TimeoutException);
        }
    }

    private void RecordFailure(bool isOutcomeUnknown)
    {
        if (isOutcomeUnknown)
        {
            statistics.RecordUnknownOutcome();
        }
        else
        {
            statistics.RecordFailure();
        }
    }

    private void PrintIds(in IdRange ids, ProgressLine status)
    {
        var latency = clock.GetElapsedTime(_lastRequestStartedAt);
        statistics.RecordResponse(ids, latency);
        status.Clear();
        var issued = new IssuedIds(options.SequenceName, ids, IdempotencyKey: null);
        output.WriteLine(
            options.PrintAsJson
                ? issued.ToJson(json =>
                {
                    json.WriteNumber("latencyMs", Math.Round(latency.TotalMilliseconds, 3));
                    json.WriteString("member", connections.CurrentMemberAddress);
                })
                : issued.ToText()
        );
        ShowStatus(status, waiting: null);
    }

    private void ShowStatus(ProgressLine status, TimeSpan? waiting)
    {
        if (_isTerminal)
        {
            status.Show(
                IdRequestStatisticsFormatter.FormatStatus(
                    statistics,
                    connections.CurrentMemberAddress,
                    connections.ReconnectCount,
                    waiting,
                    Console.WindowWidth - 1
                )
            );
        }
    }
}
