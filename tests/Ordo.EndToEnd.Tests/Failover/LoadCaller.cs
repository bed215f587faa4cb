using System.Diagnostics;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>One id that a caller got.</summary>
/// <param name="IssuedId">The id.</param>
/// <param name="StartedAt">When the caller asked first, in ticks of the stopwatch.</param>
/// <param name="CompletedAt">When it had the id.</param>
/// <param name="RetryCount">How often it had to ask again.</param>
internal readonly record struct IdCallRecord(long IssuedId, long StartedAt, long CompletedAt, int RetryCount);

/// <summary>
/// Asks for one id at a time until it is told to stop; <paramref name="requestNextId"/> gets the number of the call, and gives
/// the id and how often it had to ask again.
/// </summary>
internal sealed class LoadCaller(Func<int, Task<(long IssuedId, int Retries)>> requestNextId)
{
    private readonly List<IdCallRecord> _completedCalls = [];
    private readonly Lock _lock = new();
    private long _lastCompletedCallStartedAt;

    /// <summary>How many ids it has.</summary>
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

    /// <summary>When the newest call began that has its id.</summary>
    public long LastCompletedCallStartedAt => Volatile.Read(ref _lastCompletedCallStartedAt);

    /// <summary>All ids so far, in the order it got them.</summary>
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

    /// <summary>Asks until it is told to stop, and then to the end of its last call.</summary>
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
