using System.Diagnostics;
using Grpc.Core;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Sends requests on a fixed schedule, whether or not earlier ones have completed.</summary>
/// <remarks>
/// Callers that wait for their responses send nothing during a stall, which hides it from the percentiles (Gil Tene's
/// "coordinated omission"). Here, each latency is measured from the time at which its request was due.
/// </remarks>
internal sealed class FixedRateRun(SendRequest send, int requestsPerSecond)
{
    /// <summary>A run is abandoned when the requests of this many seconds are due but not completed.</summary>
    public const double MaxBacklogSeconds = 0.5;

    private readonly List<Task<double>> _requests = [];
    private int _outstandingCount;

    /// <summary>Returns the latencies in milliseconds, or null if the system did not keep up.</summary>
    public async Task<double[]?> MeasureAsync(TimeSpan duration, CancellationToken stop)
    {
        var hasKeptUp = await Task.Factory.StartNew(
            () => SendOnSchedule(duration, stop),
            stop,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            var latencies = await Task.WhenAll(_requests);
            return hasKeptUp ? latencies : null;
        }
        catch (RpcException failure) when (failure.Status.Detail == "etcdserver: too many requests")
        {
            return null;
        }
    }

    private bool SendOnSchedule(TimeSpan duration, CancellationToken stop)
    {
        var start = Stopwatch.GetTimestamp();
        while (_requests.Count < duration.TotalSeconds * requestsPerSecond)
        {
            stop.ThrowIfCancellationRequested();
            var dueAt = start + (_requests.Count * Stopwatch.Frequency / requestsPerSecond);
            PreciseSleep.Until(dueAt);
            var outstandingSeconds = (double)Interlocked.Increment(ref _outstandingCount) / requestsPerSecond;
            var unsentSeconds = Stopwatch.GetElapsedTime(dueAt).TotalSeconds;
            if (outstandingSeconds + unsentSeconds > MaxBacklogSeconds)
            {
                return false;
            }

            _requests.Add(SendAsync(caller: _requests.Count, dueAt));
        }

        return true;
    }

    private async Task<double> SendAsync(int caller, long dueAt)
    {
        await send(caller);
        Interlocked.Decrement(ref _outstandingCount);
        return Stopwatch.GetElapsedTime(dueAt).TotalMilliseconds;
    }
}
