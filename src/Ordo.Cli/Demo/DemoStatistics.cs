using System.Diagnostics;
using Ordo.Cli.Bench;

namespace Ordo.Cli.Demo;

/// <summary>One kill of a leader and what came of it.</summary>
internal sealed record FailoverResult(
    int KilledMemberId,
    TimeSpan LongestGapBetweenIds,
    TimeSpan LongestCallerWait,
    int NewLeaderId,
    TimeSpan RestartToReadyDuration
);

internal sealed record DemoMember(int Id, string Role, int ProcessId);

/// <summary>What callers got so far, and how long they waited for it. Any thread may use it.</summary>
internal sealed class DemoStatistics(IdAndLatencyRecorder recorder, int callers)
{
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly Lock _lock = new();
    private readonly long[] _lastRequestedAtByCaller = new long[callers];
    private long _lastIdReceivedAt = Stopwatch.GetTimestamp();
    private TimeSpan _longestGapBetweenIds;
    private TimeSpan _longestCallerWait;
    private long _highestId;

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_startedAt);
    public TimeSpan TimeSinceLastId => Stopwatch.GetElapsedTime(Volatile.Read(ref _lastIdReceivedAt));
    public int IdCount => recorder.Count;
    public long HighestId => Volatile.Read(ref _highestId);
    public bool IsRecorderFull => recorder.IsFull;

    /// <summary>What is wrong with the ids; asked for when no caller takes any more.</summary>
    public string? FindMissingOrDuplicateId() => recorder.FindMissingOrDuplicateId(step: 1);

    /// <summary>A caller, counted from 0, was given an id. False when there is no room for more.</summary>
    public bool RecordId(int caller, long id, long requestedAt)
    {
        lock (_lock)
        {
            var now = Stopwatch.GetTimestamp();
            var (stall, wait) = (
                Stopwatch.GetElapsedTime(_lastIdReceivedAt, now),
                Stopwatch.GetElapsedTime(requestedAt, now)
            );
            _longestGapBetweenIds = stall > _longestGapBetweenIds ? stall : _longestGapBetweenIds;
            _longestCallerWait = wait > _longestCallerWait ? wait : _longestCallerWait;
            _lastIdReceivedAt = now;
            _lastRequestedAtByCaller[caller] = requestedAt;
            _highestId = Math.Max(_highestId, id);
            return recorder.Add(id, wait);
        }
    }

    /// <summary>
    /// Whether each caller has got an id that it asked for after the timestamp, and so all that it waited for before.
    /// </summary>
    public bool AllCallersWereServedSince(long timestamp)
    {
        lock (_lock)
        {
            return Array.TrueForAll(_lastRequestedAtByCaller, requestedAt => requestedAt > timestamp);
        }
    }

    public void ResetWaitTimes()
    {
        lock (_lock)
        {
            (_longestGapBetweenIds, _longestCallerWait) = (TimeSpan.Zero, TimeSpan.Zero);
        }
    }

    /// <summary>The longest time without an id since <see cref="ResetWaitTimes"/>, the present one included.</summary>
    public TimeSpan GetLongestGapBetweenIds()
    {
        lock (_lock)
        {
            var current = Stopwatch.GetElapsedTime(_lastIdReceivedAt);
            return current > _longestGapBetweenIds ? current : _longestGapBetweenIds;
        }
    }

    /// <summary>
    /// The longest time that a caller waited for an id, of those that came since <see cref="ResetWaitTimes"/>.
    /// </summary>
    public TimeSpan GetLongestCallerWait()
    {
        lock (_lock)
        {
            return _longestCallerWait;
        }
    }
}
