namespace Ordo.Transfer.Core.Stream;

/// <summary>The round trip, smoothed (RFC 6298, §2), in microseconds.</summary>
internal sealed class RttEstimator
{
    /// <summary>What holds until one is measured (RFC 9002, §6.2.2).</summary>
    private const long InitialRttUs = 333_000;

    /// <summary>The shortest wait for an answer: the other side's thread, and the timers of the system.</summary>
    private const long TimerGranularityUs = 2_000;

    private long _rttVarUs = InitialRttUs / 2;
    private bool _hasSample;

    /// <summary>The mean.</summary>
    public long SmoothedRttUs { get; private set; } = InitialRttUs;

    public long LatestRttUs { get; private set; } = InitialRttUs;

    /// <summary>After this long without an answer something is sent again.</summary>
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
