using System.Numerics;
using Ordo.Primitives;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Core.Stream;

/// <summary>
/// A sent packet, with the state that the <see cref="DeliveryRateEstimator"/> had when the packet was sent
/// (draft-cheng-iccrg-delivery-rate-estimation, §3.1).
/// </summary>
/// <param name="PayloadSize">The number of stream bytes, or 0 for a ping.</param>
/// <param name="LastDeliveryAt">The time at which the count of delivered bytes was last updated.</param>
/// <param name="SampleIntervalStartedAt">The send time of the newest acknowledged packet.</param>
/// <param name="IsAppLimited">Whether the sender had run out of data.</param>
internal readonly record struct SentPacket(
    long StreamOffset,
    int PayloadSize,
    Instant SentAt,
    long DeliveredBytesAtSend,
    Instant LastDeliveryAt,
    Instant SampleIntervalStartedAt,
    bool IsAppLimited
);

/// <summary>A packet to be sent now.</summary>
/// <param name="PacketNumber">A unique number. Retransmitted data gets a new packet number.</param>
/// <param name="LeastUnackedPacketNumber">The receiver may forget packets below this number.</param>
internal readonly record struct OutgoingPacket(
    long PacketNumber,
    long LeastUnackedPacketNumber,
    long StreamOffset,
    int PayloadSize,
    bool AckImmediately
);

/// <summary>The state machine that decides when each range of a stream is sent and retransmitted.</summary>
/// <remarks>
/// It stores only offsets, not stream data. Packet numbers are never reused, so an acknowledgment identifies exactly
/// one transmission, as in QUIC (RFC 9000, §12.3). Loss detection is time-based, as in RACK (RFC 8985).
/// </remarks>
internal sealed class StreamSender
{
    /// <summary>
    /// How long the sender remembers a lost packet, measured in packet numbers behind the oldest packet in flight. A
    /// packet that seemed lost may still be acknowledged. Its delay then shows how much the network reorders packets.
    /// </summary>
    private const int MaxTrackedLostPackets = 2048;

    /// <summary>The maximum number of times that the probe timeout doubles.</summary>
    private const int MaxProbeBackoffExponent = 5;

    private static readonly TimeSpan MaxProbeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The interval between pings while no data is in flight. A ping is a packet without data. Its acknowledgment tells
    /// the sender how much more it may send, in case an earlier acknowledgment was lost.
    /// </summary>
    private static readonly TimeSpan PingInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The most sending time that the sender makes up after its thread wakes up late. It sends the overdue packets in
    /// one burst, so this value limits the burst.
    /// </summary>
    private static readonly TimeSpan MaxPacingLag = TimeSpan.FromMilliseconds(2);

    private readonly SentPacket[] _sentPackets = new SentPacket[PacketNumberSet.Capacity];
    private readonly PacketNumberSet _unackedPackets = new();
    private readonly PacketNumberSet _inFlightPackets = new();
    private readonly Queue<(long Offset, int Size)> _retransmitQueue = new();
    private readonly DeliveryRateEstimator _deliveryRateEstimator = new();
    private readonly RttEstimator _rttEstimator = new();
    private readonly BbrCongestionControl _congestionControl;
    private readonly int _maxPayloadSize;
    private long _nextPacketNumber;
    private long _leastUnackedPacketNumber;
    private long _firstInFlightPacketNumber;
    private long _largestAckedPacketNumber = -1;
    private long _bytesInFlight;
    private long _lostBytesSinceLastSample;
    private long _nextUnsentOffset;
    private long _bufferedEndOffset;
    private long _flowControlLimit;
    private long _reorderWindowUs;
    private int _pendingProbeCount;
    private int _consecutiveProbeTimeouts;
    private bool _isPingPending;
    private Instant _nextSendAt = Instant.DistantPast;
    private Instant _lossDetectionAt = Instant.DistantFuture;
    private Instant _probeTimeoutAt = Instant.DistantFuture;
    private Instant _nextPingAt;

    /// <summary>Begins a stream at offset 0.</summary>
    /// <param name="maxPayloadSize">The maximum number of stream bytes per datagram.</param>
    /// <param name="maxData">The stream offset up to which the receiver initially allows sending.</param>
    public StreamSender(int maxPayloadSize, long maxData, SeededRandom random, Instant now)
    {
        (_maxPayloadSize, _flowControlLimit) = (maxPayloadSize, maxData);
        _congestionControl = new BbrCongestionControl(maxPayloadSize, random);
        (_nextPingAt, LastAckReceivedAt) = (now + PingInterval, now);
    }

    /// <summary>The offset before which the receiver has acknowledged every byte.</summary>
    public long AckedContiguousOffset { get; private set; }

    public Instant LastAckReceivedAt { get; private set; }

    public long RetransmittedBytes { get; private set; }

    public long SentPacketCount => _nextPacketNumber;

    /// <summary>The smoothed round-trip time, in microseconds.</summary>
    public long SmoothedRttUs => _rttEstimator.SmoothedRttUs;

    public TimeSpan ProbeTimeout => TimeSpan.FromMicroseconds(_rttEstimator.ProbeTimeoutUs);

    /// <summary>The congestion controller, exposed for diagnostics.</summary>
    public BbrCongestionControl CongestionControl => _congestionControl;

    /// <summary>
    /// The time at which the caller must next call <see cref="Tick"/> and <see cref="TryGetNextPacket"/>. An
    /// acknowledgment or new data can change this time.
    /// </summary>
    public Instant NextTimerOrSendAt
    {
        get
        {
            var timer = Instant.Min(_lossDetectionAt, ProbeOrPingDeadline);
            return HasDataToSend && HasFreePacketNumber && FitsInCongestionWindow(_maxPayloadSize)
                ? Instant.Min(timer, _nextSendAt)
                : timer;
        }
    }

    /// <summary>
    /// The time at which the next probe or ping is due. A probe resends data whose acknowledgment is overdue. A ping is
    /// an empty packet, used while no data is in flight and none can be sent.
    /// </summary>
    private Instant ProbeOrPingDeadline =>
        _bytesInFlight > 0 ? _probeTimeoutAt
        : HasDataToSend && HasFreePacketNumber ? Instant.DistantFuture
        : _nextPingAt;

    private bool HasFreePacketNumber => _nextPacketNumber - _leastUnackedPacketNumber < PacketNumberSet.UsableCapacity;

    private bool HasDataToSend =>
        _retransmitQueue.Count > 0 || _nextUnsentOffset < Math.Min(_bufferedEndOffset, _flowControlLimit);

    public void SetBufferedEndOffset(long end) => _bufferedEndOffset = end;

    /// <summary>
    /// Requests a packet even if no data is pending. Every packet tells the receiver how many replies have reached the
    /// sender, so that the receiver can stop repeating those replies.
    /// </summary>
    public void RequestPing() => _isPingPending = true;

    /// <summary>
    /// Processes an acknowledgment. Returns false if it refers to data or packets that were never sent.
    /// </summary>
    public bool OnAckReceived(in AckFrame ack, Instant now)
    {
        if (ack.LargestAckedPacketNumber >= _nextPacketNumber || ack.ContiguousOffset > _nextUnsentOffset)
        {
            return false;
        }

        LastAckReceivedAt = now;
        AckedContiguousOffset = Math.Max(AckedContiguousOffset, ack.ContiguousOffset);
        _flowControlLimit = Math.Max(_flowControlLimit, ack.FlowControlLimit);
        var previousLargestAcked = _largestAckedPacketNumber;
        DetectAndRemoveAckedPackets(ack, now);
        if (_largestAckedPacketNumber > previousLargestAcked)
        {
            var packet = _sentPackets[_largestAckedPacketNumber % PacketNumberSet.Capacity];
            _rttEstimator.AddSample(
                Math.Max(1, (now.Microseconds - packet.SentAt.Microseconds) - Math.Max(0, ack.AckDelayUs))
            );
        }

        DetectLostPackets(now);
        var sample = _deliveryRateEstimator.GenerateRateSample(
            _lostBytesSinceLastSample,
            _congestionControl.MinRttUs,
            now
        );
        if (sample.NewlyAckedBytes > 0)
        {
            _congestionControl.OnAck(sample, _bytesInFlight, now);
            (_consecutiveProbeTimeouts, _pendingProbeCount, _lostBytesSinceLastSample) = (0, 0, 0);
            SetProbeTimer(now);
        }

        AdvanceLeastUnacked();
        return true;
    }

    public void Tick(Instant now)
    {
        if (now >= _lossDetectionAt)
        {
            DetectLostPackets(now);
            AdvanceLeastUnacked();
        }

        if (now < ProbeOrPingDeadline)
        {
            return;
        }

        if (_bytesInFlight > 0)
        {
            _pendingProbeCount = 2;
            _consecutiveProbeTimeouts = Math.Min(_consecutiveProbeTimeouts + 1, MaxProbeBackoffExponent);
            SetProbeTimer(now);
        }
        else
        {
            _isPingPending = true;
        }

        if (!HasFreePacketNumber)
        {
            DeclareAllPacketsLost();
        }
    }

    /// <summary>
    /// Gets the next packet if the pacing rate, the congestion window and the receiver's buffer space allow sending.
    /// </summary>
    public bool TryGetNextPacket(Instant now, out OutgoingPacket packet)
    {
        packet = default;
        if (!HasFreePacketNumber)
        {
            return false;
        }

        if (_pendingProbeCount > 0)
        {
            _pendingProbeCount--;
            QueueOldestPacketForRetransmit();
            return RegisterOutgoingPacket(TakeNextRangeToSend(), now, out packet);
        }

        if (_isPingPending && !HasDataToSend)
        {
            return RegisterOutgoingPacket((_nextUnsentOffset, 0), now, out packet);
        }

        if (!HasDataToSend)
        {
            _deliveryRateEstimator.MarkAppLimited(_bytesInFlight);
            return false;
        }

        return _nextSendAt <= now
            && FitsInCongestionWindow(_maxPayloadSize)
            && RegisterOutgoingPacket(TakeNextRangeToSend(), now, out packet);
    }

    private bool FitsInCongestionWindow(int size) => _bytesInFlight + size <= _congestionControl.CongestionWindow;

    /// <summary>
    /// Returns the next byte range to send. Lost data goes before new data. The range is empty if no data is pending.
    /// </summary>
    private (long Offset, int Size) TakeNextRangeToSend()
    {
        while (_retransmitQueue.TryDequeue(out var lostRange))
        {
            if (lostRange.Offset + lostRange.Size > AckedContiguousOffset)
            {
                var from = Math.Max(lostRange.Offset, AckedContiguousOffset);
                var remaining = (int)(lostRange.Offset + lostRange.Size - from);
                RetransmittedBytes += remaining;
                return (from, remaining);
            }
        }

        var size = (int)
            Math.Clamp(Math.Min(_bufferedEndOffset, _flowControlLimit) - _nextUnsentOffset, 0, _maxPayloadSize);
        _nextUnsentOffset += size;
        return (_nextUnsentOffset - size, size);
    }

    private bool RegisterOutgoingPacket((long Offset, int Size) range, Instant now, out OutgoingPacket packet)
    {
        _isPingPending = false;
        var number = _nextPacketNumber++;
        if (_bytesInFlight == 0)
        {
            SetProbeTimer(now);
        }

        _sentPackets[number % PacketNumberSet.Capacity] = _deliveryRateEstimator.OnPacketSent(
            range.Offset,
            range.Size,
            _bytesInFlight,
            now
        );
        _unackedPackets.Add(number);
        _inFlightPackets.Add(number);
        _bytesInFlight += range.Size;
        _nextPingAt = now + PingInterval;
        UpdateNextSendTime(range.Size, now);
        packet = new OutgoingPacket(
            number,
            _leastUnackedPacketNumber,
            range.Offset,
            range.Size,
            AckImmediately: !HasDataToSend || !FitsInCongestionWindow(_maxPayloadSize)
        );
        return true;
    }

    private void UpdateNextSendTime(int size, Instant now)
    {
        if (_congestionControl.PacingRate > 0)
        {
            _nextSendAt =
                Instant.Max(_nextSendAt, now + -MaxPacingLag)
                + TimeSpan.FromMicroseconds(size / _congestionControl.PacingRate);
        }
    }

    private void SetProbeTimer(Instant now) =>
        _probeTimeoutAt =
            now
            + Min(
                TimeSpan.FromMicroseconds(_rttEstimator.ProbeTimeoutUs << _consecutiveProbeTimeouts),
                MaxProbeTimeout
            );

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private void DetectAndRemoveAckedPackets(in AckFrame ack, Instant now)
    {
        for (var i = 0; i < ack.ReceivedBitmap.Length / sizeof(ulong); i++)
        {
            var first = ack.BitmapFirstPacketNumber + (i * PacketNumberSet.BitsPerWord);
            if (first + PacketNumberSet.BitsPerWord <= _leastUnackedPacketNumber || first >= _nextPacketNumber)
            {
                continue;
            }

            for (
                var newlyAcked = ack.GetBitmapWord(i) & _unackedPackets.GetWord(first);
                newlyAcked != 0;
                newlyAcked &= newlyAcked - 1
            )
            {
                OnPacketAcked(first + BitOperations.TrailingZeroCount(newlyAcked), now);
            }
        }
    }

    private void OnPacketAcked(long number, Instant now)
    {
        ref var packet = ref _sentPackets[number % PacketNumberSet.Capacity];
        _unackedPackets.Remove(number);
        if (_inFlightPackets.Contains(number))
        {
            _inFlightPackets.Remove(number);
            _bytesInFlight -= packet.PayloadSize;
        }
        else
        {
            // The packet was declared lost but was only late. From now on, allow for such a delay before declaring a
            // loss.
            var latenessUs = now.Microseconds - packet.SentAt.Microseconds - _rttEstimator.SmoothedRttUs;
            _reorderWindowUs = Math.Clamp(
                latenessUs + (latenessUs / 4),
                _reorderWindowUs,
                Math.Max(_reorderWindowUs, 2 * _rttEstimator.SmoothedRttUs)
            );
        }

        _largestAckedPacketNumber = Math.Max(_largestAckedPacketNumber, number);
        _deliveryRateEstimator.OnPacketAcked(packet, now);
    }

    /// <summary>
    /// Finds the lost packets. A packet is lost if a later packet was acknowledged and its own acknowledgment is
    /// overdue. The time allowed is one RTT plus a margin for reordering.
    /// </summary>
    private void DetectLostPackets(Instant now)
    {
        _lossDetectionAt = Instant.DistantFuture;
        var lossDelay = TimeSpan.FromMicroseconds(
            Math.Max(_rttEstimator.SmoothedRttUs, _rttEstimator.LatestRttUs)
                + Math.Max(_reorderWindowUs, _congestionControl.MinRttUs / 4)
        );
        for (
            var number = _firstInFlightPacketNumber;
            (number = _inFlightPackets.FindFirst(number, _largestAckedPacketNumber)) < _largestAckedPacketNumber;
            number++
        )
        {
            var packet = _sentPackets[number % PacketNumberSet.Capacity];
            if (packet.SentAt + lossDelay > now)
            {
                _lossDetectionAt = packet.SentAt + lossDelay;
                break;
            }

            OnPacketLost(number);
        }

        _firstInFlightPacketNumber = _inFlightPackets.FindFirst(_firstInFlightPacketNumber, _nextPacketNumber);
    }

    private void OnPacketLost(long number)
    {
        var packet = _sentPackets[number % PacketNumberSet.Capacity];
        _inFlightPackets.Remove(number);
        _bytesInFlight -= packet.PayloadSize;
        _lostBytesSinceLastSample += packet.PayloadSize;
        if (packet.PayloadSize > 0)
        {
            _retransmitQueue.Enqueue((packet.StreamOffset, packet.PayloadSize));
        }
    }

    /// <summary>
    /// Queues the data of the oldest packet in flight to be sent again as a probe, unless a retransmission is already
    /// queued. The acknowledgment of the probe reveals which other packets were lost.
    /// </summary>
    private void QueueOldestPacketForRetransmit()
    {
        var oldest = _inFlightPackets.FindFirst(_firstInFlightPacketNumber, _nextPacketNumber);
        if (_retransmitQueue.Count == 0 && oldest < _nextPacketNumber)
        {
            OnPacketLost(oldest);
        }
    }

    /// <summary>
    /// Declares all packets in flight lost. The sender can track only a limited number of packets. If a timeout occurs
    /// at that limit, the sender must forget the old packets before it can send another.
    /// </summary>
    private void DeclareAllPacketsLost()
    {
        for (
            var number = _firstInFlightPacketNumber;
            (number = _inFlightPackets.FindFirst(number, _nextPacketNumber)) < _nextPacketNumber;
            number++
        )
        {
            OnPacketLost(number);
        }

        _unackedPackets.RemoveRange(_leastUnackedPacketNumber, _nextPacketNumber);
        (_leastUnackedPacketNumber, _firstInFlightPacketNumber, _lossDetectionAt) = (
            _nextPacketNumber,
            _nextPacketNumber,
            Instant.DistantFuture
        );
    }

    private void AdvanceLeastUnacked()
    {
        _firstInFlightPacketNumber = _inFlightPackets.FindFirst(_firstInFlightPacketNumber, _nextPacketNumber);
        var leastUnacked = Math.Min(
            _firstInFlightPacketNumber,
            Math.Max(
                _unackedPackets.FindFirst(_leastUnackedPacketNumber, _nextPacketNumber),
                _firstInFlightPacketNumber - MaxTrackedLostPackets
            )
        );
        _unackedPackets.RemoveRange(_leastUnackedPacketNumber, leastUnacked);
        _leastUnackedPacketNumber = leastUnacked;
    }
}
