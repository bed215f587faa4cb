namespace Ordo.Transfer.Core.Stream;

/// <summary>Estimates the round-trip time (RTT) in microseconds (RFC 6298, §2).</summary>
internal sealed class RttEstimator
{
    /// <summary>The RTT that is assumed before the first sample (RFC 9002, §6.2.2).</summary>
    private const long InitialRttUs = 333_000;

    /// <summary>
    /// The sender waits at least one RTT plus this many microseconds for an acknowledgment. The extra time allows for
    /// scheduling delays and imprecise timers.
    /// </summary>
    private const long TimerGranularityUs = 2_000;

    private long _rttVarUs = InitialRttUs / 2;
    private bool _hasSample;

    public long SmoothedRttUs { get; private set; } = InitialRttUs;

    public long LatestRttUs { get; private set; } = InitialRttUs;

    /// <summary>
    /// How long the sender waits for an acknowledgment. It then sends a probe, which is a packet that makes the
    /// receiver acknowledge again.
    /// </summary>
    public long ProbeTimeoutUs => SmoothedRttUs + Math.Max(4 * _rttVarUs, TimerGranularityUs);

    public void AddSample(long rttUs)
    {
        LatestRttUs = rttUs;
        if (!_hasSample)
        {
            (SmoothedRttUs, _rttVarUs, _hasSample) = (rttUs, rttUs / 2, true);
            return;
        }

        _rttVarUs += (Math.Abs(SmoothedRttUs - rttUs) - _rttVarUs) / 4;
        SmoothedRttUs += (rttUs - SmoothedRttUs) / 8;
    }
}
