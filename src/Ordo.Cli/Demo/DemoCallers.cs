using System.Diagnostics;

namespace Ordo.Cli.Demo;

/// <summary>
/// Requests IDs one at a time with short pauses, because the demo measures downtime and not throughput.
/// </summary>
/// <remarks>All callers stop on cancellation, when the recorder is full, or when one request fails.</remarks>
internal sealed class DemoCallers(DemoStatistics statistics, CancellationTokenSource stopSource)
{
    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>Runs the callers until all have stopped. The task fails if any request failed.</summary>
    public Task RunAsync(IEnumerable<Func<Task<long>>> callers) =>
        Task.WhenAll(
            callers.Select((next, caller) => Task.Run(() => RunCallerAsync(caller, next), CancellationToken.None))
        );

    private async Task RunCallerAsync(int caller, Func<Task<long>> next)
    {
        try
        {
            while (!stopSource.IsCancellationRequested)
            {
                var requestedAt = Stopwatch.GetTimestamp();
                if (!statistics.RecordId(caller, await next(), requestedAt))
                {
                    break;
                }

                await Task.Delay(RequestInterval, CancellationToken.None);
            }
        }
        finally
        {
            await stopSource.CancelAsync();
        }
    }
}
