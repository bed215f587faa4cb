using Ordo.Cli.Sequences;
using Ordo.Client;

namespace Ordo.Cli.Tests.Sequences;

/// <summary>
/// <c>ordo next --interval</c> requests IDs until it is stopped. These tests check that its final statistics include
/// the request that was still in flight.
/// </summary>
public sealed class IdRequestLoopTests : IDisposable
{
    private readonly TestClock _clock = new();
    private readonly ConnectionMonitor _connectionMonitor = new();
    private readonly CancellationTokenSource _stopWatchLoopTokenSource = new();
    private readonly TaskCompletionSource<IdRange> _canceledRequestOutcomeSource = new();

    [Fact]
    public async Task Response_after_cancellation_is_counted_with_its_latency()
    {
        var statistics = new IdRequestStatistics(_clock);
        var watchTask = await StartAndCancelWatchAsync(statistics);
        _clock.Advance(TimeSpan.FromMilliseconds(5));
        _canceledRequestOutcomeSource.SetResult(new IdRange(8, 8));
        await watchTask;
        Assert.Equal(
            (2, 8, 0, 0),
            (statistics.IdCount, statistics.LastId, statistics.FailureCount, statistics.UnknownOutcomeCount)
        );
        Assert.Equal(TimeSpan.FromMilliseconds(5), statistics.LastLatency);
    }

    [Fact]
    public async Task Missing_response_after_cancellation_counts_as_outcome_unknown()
    {
        var statistics = new IdRequestStatistics(_clock);
        var watchTask = await StartAndCancelWatchAsync(statistics);
        await _clock.AdvanceToTimerAsync(TimeSpan.FromSeconds(1));
        await watchTask;
        Assert.Equal((1, 0, 1), (statistics.IdCount, statistics.FailureCount, statistics.UnknownOutcomeCount));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Error_after_cancellation_counts_as_failure_or_outcome_unknown(bool isOutcomeUnknown)
    {
        var statistics = new IdRequestStatistics(_clock);
        var watchTask = await StartAndCancelWatchAsync(statistics);
        _canceledRequestOutcomeSource.SetException(
            isOutcomeUnknown ? new OrdoOutcomeUnknownException("?") : new OrdoUnavailableException("no")
        );
        await watchTask;
        Assert.Equal(isOutcomeUnknown ? (0, 1) : (1, 0), (statistics.FailureCount, statistics.UnknownOutcomeCount));
    }

    public void Dispose()
    {
        _connectionMonitor.Dispose();
        _stopWatchLoopTokenSource.Dispose();
    }

    /// <summary>
    /// Starts the loop that requests IDs, lets it receive ID 7, and cancels the loop during the wait for the next ID.
    /// </summary>
    private async Task<Task> StartAndCancelWatchAsync(IdRequestStatistics statistics)
    {
        var requestCount = 0;
        var secondRequestSent = new TaskCompletionSource();
        var watchTask = new IdRequestLoop(
            TimeSpan.Zero,
            RequestIdsAsync,
            print: _ => { },
            _connectionMonitor,
            statistics,
            _clock
        ).RunAsync(_stopWatchLoopTokenSource.Token);
        await secondRequestSent.Task;
        await _stopWatchLoopTokenSource.CancelAsync();
        return watchTask;

        async Task<IdRange> RequestIdsAsync(CancellationToken stop)
        {
            if (++requestCount == 1)
            {
                return new IdRange(7, 7);
            }

            var canceled = new TaskCompletionSource();
            await using var registration = stop.Register(canceled.SetResult);
            secondRequestSent.SetResult();
            await canceled.Task;
            throw new OrdoCanceledException<IdRange>(_canceledRequestOutcomeSource.Task, stop);
        }
    }
}
