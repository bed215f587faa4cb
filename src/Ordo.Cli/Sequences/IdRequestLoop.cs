using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Sequences;

/// <summary>Requests and prints IDs continuously. In a terminal, it also shows a status line.</summary>
internal sealed class IdRequestLoop(
    TimeSpan interval,
    Func<CancellationToken, Task<IdRange>> requestIds,
    Action<IdRange> print,
    ConnectionMonitor connections,
    IdRequestStatistics statistics,
    TimeProvider clock
)
{
    private static readonly TimeSpan StatusLineRefreshInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long to wait for a request that is still in flight when the loop is stopped.</summary>
    private static readonly TimeSpan PendingResponseTimeoutOnStop = TimeSpan.FromSeconds(1);

    private readonly bool _isTerminal = !Console.IsOutputRedirected && !Console.IsErrorRedirected;
    private long _lastRequestStartedAt;

    /// <summary>
    /// Requests IDs until the caller cancels the loop. Only a failure of the first request ends the loop early.
    /// </summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var status = new ProgressLine();
        try
        {
            while (true)
            {
                await RequestOnceAsync(status, stop);
                await DelayBetweenRequestsAsync(status, stop);
            }
        }
        catch (OrdoCanceledException<IdRange> canceled)
        {
            await FinishPendingRequestAsync(canceled, status);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The user stopped the loop while no request was in flight, so there is no response left to print.
        }
    }

    private async Task RequestOnceAsync(ProgressLine status, CancellationToken stop)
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
        catch (OrdoException failure)
            when (statistics.IdCount > 0
                && failure is not OrdoRejectedException { ErrorCode: OrdoErrorCode.StaleFencingToken }
            )
        {
            // Earlier requests succeeded, so the failure is probably temporary. Report it and continue the loop.
            RecordFailure(isOutcomeUnknown: failure is OrdoOutcomeUnknownException);
            status.Clear();
            StandardError.WriteLine(ClientErrors.GetMessage(failure));
        }
    }

    private async Task DelayBetweenRequestsAsync(ProgressLine status, CancellationToken stop)
    {
        var remaining = interval;
        while (remaining > TimeSpan.Zero)
        {
            var delay = _isTerminal && remaining > StatusLineRefreshInterval ? StatusLineRefreshInterval : remaining;
            await Task.Delay(delay, stop);
            remaining -= delay;
            ShowStatus(status, waiting: null);
        }
    }

    private async Task FinishPendingRequestAsync(OrdoCanceledException<IdRange> canceled, ProgressLine status)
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
        print(ids);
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
