using Ordo.Primitives;

namespace Ordo.Transfer.Core.Stream;

/// <summary>What one acknowledgement tells about the path (draft-cheng-iccrg-delivery-rate-estimation).</summary>
/// <param name="DeliveryRate">
/// Bytes per microsecond since the newest packet that it acknowledges was sent; 0 when it says nothing.
/// </param>
/// <param name="IsAppLimited">Whether the sender had too little to send then, so that the path may carry more.</param>
/// <param name="PriorDeliveredBytes">The bytes that had been delivered when that packet was sent.</param>
/// <param name="NewlyAckedBytes">The bytes this acknowledgement adds.</param>
/// <param name="LostBytes">The bytes found to be lost with it.</param>
/// <param name="RttUs">
/// The shortest round trip among the packets it acknowledges, in microseconds; 0 when there is none.
/// </param>
internal readonly record struct RateSample(
    double DeliveryRate,
    bool IsAppLimited,
    long PriorDeliveredBytes,
    long TotalDeliveredBytes,
    long NewlyAckedBytes,
    long LostBytes,
    long RttUs
);

/// <summary>Measures how fast packets arrive (draft-cheng-iccrg-delivery-rate-estimation).</summary>
/// <remarks>
/// The rate is the bytes delivered between two packets by the longer of the times it took to send and to acknowledge
/// them.
/// </remarks>
internal sealed class DeliveryRateEstimator
{
    private long _deliveredBytes;
    private long _appLimitedUntilDeliveredBytes;
    private Instant _lastDeliveryAt;
    private Instant _sampleIntervalStartedAt;
    private SentPacket _newestAckedPacket;
    private long _sampleAckedBytes;
    private long _sampleMinRttUs;

    /// <summary>Notes a packet as it leaves.</summary>
    /// <param name="bytesInFlight">The bytes on the way before it.</param>
    public SentPacket OnPacketSent(long offset, int size, long bytesInFlight, Instant now)
    {
        if (bytesInFlight == 0)
        {
            (_sampleIntervalStartedAt, _lastDeliveryAt) = (now, now);
        }

        return new SentPacket(
            offset,
            size,
            now,
            _deliveredBytes,
            _lastDeliveryAt,
            _sampleIntervalStartedAt,
            _appLimitedUntilDeliveredBytes > _deliveredBytes
        );
    }

    /// <summary>
    /// Nothing is there to be sent although more may be on the way: what is measured of these packets says little.
    /// </summary>
    public void MarkAppLimited(long bytesInFlight) =>
        _appLimitedUntilDeliveredBytes = Math.Max(_deliveredBytes + bytesInFlight, 1);

    /// <summary>Adds an acknowledged packet to the sample.</summary>
    public void OnPacketAcked(in SentPacket packet, Instant now)
    {
        if (_sampleAckedBytes == 0 || packet.SentAt >= _newestAckedPacket.SentAt)
        {
            _newestAckedPacket = packet;
        }

        var rttUs = Math.Max(1, now.Microseconds - packet.SentAt.Microseconds);
        _sampleMinRttUs = _sampleMinRttUs == 0 ? rttUs : Math.Min(_sampleMinRttUs, rttUs);
        _sampleAckedBytes += packet.PayloadSize;
        _deliveredBytes += packet.PayloadSize;
    }

    /// <summary>Ends the sample of one acknowledgement.</summary>
    /// <param name="lostBytes">The bytes found to be lost with it.</param>
    /// <param name="minRttUs">The shortest round trip so far: a shorter interval says nothing.</param>
    public RateSample GenerateRateSample(long lostBytes, long minRttUs, Instant now)
    {
        if (_sampleAckedBytes == 0)
        {
            return new RateSample(
                0,
                IsAppLimited: true,
                PriorDeliveredBytes: -1,
                _deliveredBytes,
                NewlyAckedBytes: 0,
                lostBytes,
                RttUs: 0
            );
        }

        _lastDeliveryAt = now;
        _sampleIntervalStartedAt = _newestAckedPacket.SentAt;
        var interval =
            Math.Max(
                (_newestAckedPacket.SentAt - _newestAckedPacket.SampleIntervalStartedAt).Ticks,
                (now - _newestAckedPacket.LastDeliveryAt).Ticks
            ) / TimeSpan.TicksPerMicrosecond;
        var rate =
            interval > 0 && interval >= minRttUs
                ? (_deliveredBytes - _newestAckedPacket.DeliveredBytesAtSend) / (double)interval
                : 0;
        var sample = new RateSample(
            rate,
            _newestAckedPacket.IsAppLimited,
            _newestAckedPacket.DeliveredBytesAtSend,
            _deliveredBytes,
            _sampleAckedBytes,
            lostBytes,
            _sampleMinRttUs
        );
        (_sampleAckedBytes, _sampleMinRttUs) = (0, 0);
        return sample;
    }
}
