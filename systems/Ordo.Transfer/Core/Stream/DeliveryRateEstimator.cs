using Ordo.Primitives;

namespace Ordo.Transfer.Core.Stream;

/// <summary>The measurements from one acknowledgment (draft-cheng-iccrg-delivery-rate-estimation).</summary>
/// <param name="DeliveryRate">
/// The rate in bytes per microsecond since the newest acknowledged packet was sent, or 0 if unknown.
/// </param>
/// <param name="IsAppLimited">Whether the sender ran out of data, so that the rate may be an underestimate.</param>
/// <param name="PriorDeliveredBytes">
/// The number of bytes that had been delivered when the newest acknowledged packet was sent.
/// </param>
/// <param name="LostBytes">The bytes declared lost since the previous sample.</param>
/// <param name="RttUs">The minimum RTT of the acknowledged packets in microseconds, or 0 if unknown.</param>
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
/// The rate is the number of delivered bytes divided by the send interval or the acknowledgment interval, whichever is
/// longer.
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

    /// <summary>
    /// Returns a record of a sent packet, including how many bytes have been delivered so far. The estimator uses the
    /// record to compute a rate when the packet is acknowledged.
    /// </summary>
    /// <param name="bytesInFlight">The bytes in flight, excluding this packet.</param>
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
    /// Records that the sender ran out of data. The next samples are flagged, because they may underestimate the
    /// bandwidth.
    /// </summary>
    public void MarkAppLimited(long bytesInFlight) =>
        _appLimitedUntilDeliveredBytes = Math.Max(_deliveredBytes + bytesInFlight, 1);

    /// <summary>Includes an acknowledged packet in the next <see cref="RateSample"/>.</summary>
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

    /// <summary>Computes the delivery rate after the caller has reported all packets of one acknowledgment.</summary>
    /// <param name="minRttUs">
    /// The minimum RTT in microseconds. A sample that covers less time than this is unreliable, so its rate is reported
    /// as 0.
    /// </param>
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
