using System.Diagnostics;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Sends a fixed number of requests, and prints the progress.</summary>
internal static class BulkLoad
{
    private const int ProgressLineCount = 10;

    /// <param name="send">Sends the request with the given zero-based number.</param>
    public static Task RunAsync(string name, long count, int callers, Func<long, Task> send, CancellationToken stop)
    {
        var clock = Stopwatch.StartNew();
        var requestsPerLine = Math.Max(1, count / ProgressLineCount);
        var options = new ParallelOptions { MaxDegreeOfParallelism = callers, CancellationToken = stop };
        return Parallel.ForAsync(0, count, options, async (number, _) =>
        {
            await send(number);
            if ((number + 1) % requestsPerLine == 0)
            {
                var percent = 100.0 * (number + 1) / count;
                await Console.Error.WriteLineAsync($"{name}: {percent:F0}% after {clock.Elapsed.TotalSeconds:F1} s");
            }
        });
    }
}
