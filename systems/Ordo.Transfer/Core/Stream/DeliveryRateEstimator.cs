using Ordo.Primitives;

namespace Ordo.Transfer.Core.Stream;

/// <summary>What one acknowledgement tells about the path (draft-cheng-iccrg-delivery-rate-estimation).</summary>
/// <param name="DeliveryRate">
/// Bytes per microsecond since the newest packet that it acknowledges was sent; 0 when it says nothing.
/// </param>
/// <param name="IsAppLimited">Whether the sender had too little to send then, so that the path may carry more.</param>
/// <param name="PriorDelivered">The bytes that had been delivered when that packet was sent.</param>
/// <param name="AckedBytes">The bytes this acknowledgement adds.</param>
/// <param name="LostBytes">The bytes found to be lost with it.</param>
/// <param name="RttUs">
/// The shortest round trip among the packets it acknowledges, in microseconds; 0 when there is none.
/// </param>
internal readonly record struct RateSample(
    double DeliveryRate,
    bool IsAppLimited,
    long PriorDelivered,
    long Delivered,
    long AckedBytes,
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
    private long _delivered;
    private long _appLimitedUntil;
    private Instant _deliveredAt;
    private Instant _firstSentAt;
    private SentPacket _newestAckedPacket;
    private long _ackedBytes;
    private long _rttUs;

    /// <summary>Notes a packet as it leaves.</summary>
    /// <param name="bytesInFlight">The bytes on the way before it.</param>
    public SentPacket OnPacketSent(long offset, int size, long bytesInFlight, Instant now)
    {
        if (bytesInFlight == 0)
        {
            (_firstSentAt, _deliveredAt) = (now, now);
        }

        return new SentPacket(offset, size, now, _delivered, _deliveredAt, _firstSentAt, _appLimitedUntil > _delivered);
    }

    /// <summary>
    /// Nothing is there to be sent although more may be on the way: what is measured of these packets says little.
    /// </summary>
    public void MarkAppLimited(long bytesInFlight) => _appLimitedUntil = Math.Max(_delivered + bytesInFlight, 1);

    /// <summary>Adds an acknowledged packet to the sample.</summary>
    public void OnPacketAcked(in SentPacket packet, Instant now)
    {
        if (_ackedBytes == 0 || packet.SentAt >= _newestAckedPacket.SentAt)
        {
            _newestAckedPacket = packet;
        }

        var rttUs = Math.Max(1, now.Microseconds - packet.SentAt.Microseconds);
        _rttUs = _rttUs == 0 ? rttUs : Math.Min(_rttUs, rttUs);
        _ackedBytes += packet.Size;
        _delivered += packet.Size;
    }

    /// <summary>Ends the sample of one acknowledgement.</summary>
    /// <param name="lostBytes">The bytes found to be lost with it.</param>
    /// <param name="minRttUs">The shortest round trip so far: a shorter interval says nothing.</param>
    public RateSample GenerateRateSample(long lostBytes, long minRttUs, Instant now)
    {
        if (_ackedBytes == 0)
        {
            return new RateSample(
                0,
                IsAppLimited: true,
                PriorDelivered: -1,
                _delivered,
                AckedBytes: 0,
                lostBytes,
                RttUs: 0
            );
        }

        _deliveredAt = now;
        _firstSentAt = _newestAckedPacket.SentAt;
        var interval =
            Math.Max(
                (_newestAckedPacket.SentAt - _newestAckedPacket.FirstSentAt).Ticks,
                (now - _newestAckedPacket.DeliveredAt).Ticks
            ) / TimeSpan.TicksPerMicrosecond;
        var rate =
            interval > 0 && interval >= minRttUs ? (_delivered - _newestAckedPacket.Delivered) / (double)interval : 0;
        var sample = new RateSample(
            rate,
            _newestAckedPacket.IsAppLimited,
            _newestAckedPacket.Delivered,
            _delivered,
            _ackedBytes,
            lostBytes,
            _rttUs
        );
        (_ackedBytes, _rttUs) = (0, 0);
        return sample;
    }
}
