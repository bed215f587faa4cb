using Ordo.Client;

namespace Ordo.Cli.Sequences;

/// <summary>The statistics of <c>ordo next --interval</c>, which requests IDs continuously.</summary>
internal sealed class IdRequestStatistics(TimeProvider clock)
{
    /// <summary>
    /// The latency above which the status line counts a response as a stall. A healthy cluster in one data center
    /// responds much faster.
    /// </summary>
    public static readonly TimeSpan SlowResponseThreshold = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(1);

    private readonly long _startedAt = clock.GetTimestamp();
    private readonly Queue<(long Timestamp, int Ids)> _recentSamples = new();
    private int _recentIdCount;
    private TimeSpan _totalLatency;
    private long _responseCount;

    public long IdCount { get; private set; }
    public long? LastId { get; private set; }
    public int SlowResponseCount { get; private set; }
    public int FailureCount { get; private set; }
    public int UnknownOutcomeCount { get; private set; } // These requests may have consumed IDs.

    public TimeSpan LastLatency { get; private set; }
    public TimeSpan MaxLatency { get; private set; }
    public TimeSpan MeanLatency => _responseCount == 0 ? TimeSpan.Zero : _totalLatency / _responseCount;
    public TimeSpan Elapsed => clock.GetElapsedTime(_startedAt);

    /// <summary>
    /// How many IDs arrived per second, measured over the last second. During the first second, the rate covers the
    /// time since the start.
    /// </summary>
    public double RecentIdsPerSecond
    {
        get
        {
            DropExpiredSamples();
            var window = Math.Clamp(Elapsed.TotalSeconds, 0.001, RateWindow.TotalSeconds);
            return _recentIdCount / window;
        }
    }

    public void RecordResponse(in IdRange ids, TimeSpan latency)
    {
        IdCount += ids.Count;
        LastId = ids.Last;
        LastLatency = latency;
        _totalLatency += latency;
        _responseCount++;
        MaxLatency = latency > MaxLatency ? latency : MaxLatency;
        SlowResponseCount += latency > SlowResponseThreshold ? 1 : 0;
        _recentSamples.Enqueue((clock.GetTimestamp(), ids.Count));
        _recentIdCount += ids.Count;
        DropExpiredSamples();
    }

    public void RecordFailure() => FailureCount++;

    public void RecordUnknownOutcome() => UnknownOutcomeCount++;

    private void DropExpiredSamples()
    {
        while (_recentSamples.TryPeek(out var oldest) && clock.GetElapsedTime(oldest.Timestamp) > RateWindow)
        {
            _recentIdCount -= oldest.Ids;
            _recentSamples.Dequeue();
        }
    }
}
