using System.Diagnostics;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>A completed call for one ID.</summary>
/// <param name="IssuedId">The ID that the call returned.</param>
/// <param name="StartedAt">The stopwatch timestamp of the first attempt.</param>
/// <param name="CompletedAt">The stopwatch timestamp of the response.</param>
/// <param name="RetryCount">The number of retries.</param>
internal readonly record struct IdCallRecord(long IssuedId, long StartedAt, long CompletedAt, int RetryCount);

/// <summary>
/// Requests one ID at a time until the test stops this caller. <paramref name="requestNextId"/> makes each call. It
/// takes a counter that increases with every call, and returns the issued ID and the retry count.
/// </summary>
internal sealed class LoadCaller(Func<int, Task<(long IssuedId, int Retries)>> requestNextId)
{
    private readonly List<IdCallRecord> _completedCalls = [];
    private readonly Lock _lock = new();
    private long _lastCompletedCallStartedAt;

    public int CompletedCallCount
    {
        get
        {
            lock (_lock)
            {
                return _completedCalls.Count;
            }
        }
    }

    /// <summary>The stopwatch timestamp at which the most recently completed call started.</summary>
    public long LastCompletedCallStartedAt => Volatile.Read(ref _lastCompletedCallStartedAt);

    /// <summary>The completed calls, in order.</summary>
    public IReadOnlyList<IdCallRecord> CompletedCalls
    {
        get
        {
            lock (_lock)
            {
                return [.. _completedCalls];
            }
        }
    }

    /// <summary>Requests IDs until cancellation. A call in progress is allowed to finish.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        for (var n = 1; !stop.IsCancellationRequested; n++)
        {
            var startedAt = Stopwatch.GetTimestamp();
            var (id, retries) = await requestNextId(n);
            var call = new IdCallRecord(id, startedAt, Stopwatch.GetTimestamp(), retries);
            lock (_lock)
            {
                _completedCalls.Add(call);
            }

            Volatile.Write(ref _lastCompletedCallStartedAt, call.StartedAt);
        }
    }
}
