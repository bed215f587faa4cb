using System.Diagnostics;

namespace Ordo.Cli.Demo;

/// <summary>
/// Callers that take ids one at a time, with a pause after each: the demo is about gaps, not about speed.
/// </summary>
/// <remarks>
/// All of them end when this is ended, when there is no room for more ids, and as soon as one of them gets none.
/// </remarks>
internal sealed class DemoCallers(DemoStatistics statistics, CancellationTokenSource stopSource)
{
    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>Completes when all have ended; fails with what the first got instead of an id.</summary>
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
