using System.Numerics;
using Ordo.Primitives;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Core.Stream;

/// <summary>
/// A packet that was sent, and what had been delivered then (draft-cheng-iccrg-delivery-rate-estimation, §3.1).
/// </summary>
/// <param name="StreamOffset">The place of its piece in the stream.</param>
/// <param name="PayloadSize">The bytes of the piece; 0 for a packet without.</param>
/// <param name="LastDeliveryAt">When the last of them was acknowledged.</param>
/// <param name="SampleIntervalStartedAt">When the newest packet that had been acknowledged by then was sent.</param>
/// <param name="IsAppLimited">Whether the sender had too little to send then.</param>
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
/// <param name="PacketNumber">Its number, which no other packet has: what is sent again is a new packet.</param>
/// <param name="LeastUnackedPacketNumber">The receiver may forget packets below this number.</param>
/// <param name="StreamOffset">The place of its piece in the stream.</param>
/// <param name="AckImmediately">Whether the receiver is to answer at once.</param>
internal readonly record struct OutgoingPacket(
    long PacketNumber,
    long LeastUnackedPacketNumber,
    long StreamOffset,
    int PayloadSize,
    bool AckImmediately
);

/// <summary>The sending end of a stream, as a machine: which piece leaves when, and which leaves again.</summary>
/// <remarks>
/// It holds no bytes, only places in the stream. Each packet has a number of its own, so that an acknowledgement never
/// leaves open which copy of a piece it means (as in QUIC, RFC 9000, §12.3); losses are found by time, as in RACK (RFC
/// 8985).
/// </remarks>
internal sealed class StreamSender
{
    /// <summary>
    /// How many packets taken for lost stay in the window: a late acknowledgement shows how much the path reorders.
    /// </summary>
    private const int MaxTrackedLostPackets = 2048;

    /// <summary>Each unanswered probe doubles the wait for the next, this often at most.</summary>
    private const int MaxProbeBackoffExponent = 5;

    private static readonly TimeSpan MaxProbeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How often to ask for news when nothing is on the way: an acknowledgement that gave more room may be lost.
    /// </summary>
    private static readonly TimeSpan PingInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How far what leaves may fall behind its pace and still catch up: timers and threads wake up late.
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
    /// <param name="maxPayloadSize">How many bytes of the stream a datagram takes.</param>
    /// <param name="maxData">How far the stream may go at first.</param>
    public StreamSender(int maxPayloadSize, long maxData, SeededRandom random, Instant now)
    {
        (_maxPayloadSize, _flowControlLimit) = (maxPayloadSize, maxData);
        _congestionControl = new BbrCongestionControl(maxPayloadSize, random);
        (_nextPingAt, LastAckReceivedAt) = (now + PingInterval, now);
    }

    /// <summary>The other side has the stream up to here, without a gap.</summary>
    public long AckedContiguousOffset { get; private set; }

    /// <summary>When the other side was last heard of.</summary>
    public Instant LastAckReceivedAt { get; private set; }

    /// <summary>How many bytes were sent again.</summary>
    public long RetransmittedBytes { get; private set; }

    public long SentPacketCount => _nextPacketNumber;

    /// <summary>The smoothed round trip, in microseconds.</summary>
    public long SmoothedRttUs => _rttEstimator.SmoothedRttUs;

    public TimeSpan ProbeTimeout => TimeSpan.FromMicroseconds(_rttEstimator.ProbeTimeoutUs);

    /// <summary>The congestion control, for those who watch.</summary>
    public BbrCongestionControl CongestionControl => _congestionControl;

    /// <summary>
    /// When <see cref="Tick"/> or <see cref="TryGetNextPacket"/> has something to do, if nothing else happens before.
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
    /// When to end a silence: what is on the way is not answered, or nothing is on the way and nothing can leave.
    /// </summary>
    private Instant ProbeOrPingDeadline =>
        _bytesInFlight > 0 ? _probeTimeoutAt
        : HasDataToSend && HasFreePacketNumber ? Instant.DistantFuture
        : _nextPingAt;

    private bool HasFreePacketNumber => _nextPacketNumber - _leastUnackedPacketNumber < PacketNumberSet.UsableCapacity;

    private bool HasDataToSend =>
        _retransmitQueue.Count > 0 || _nextUnsentOffset < Math.Min(_bufferedEndOffset, _flowControlLimit);

    public void SetBufferedEndOffset(long end) => _bufferedEndOffset = end;

    /// <summary>Has a packet leave even without a piece of the stream, to tell which replies were taken.</summary>
    public void RequestPing() => _isPingPending = true;

    /// <summary>Takes in an acknowledgement.</summary>
    /// <returns>False when it speaks of what was never sent, so that it is none.</returns>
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

    /// <summary>The next packet to send, if one may leave now.</summary>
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

    /// <summary>What leaves next: first what leaves again. Nothing of the stream when there is none.</summary>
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
            // It was late, not lost: what is taken for lost must be later than that from now on.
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
    /// Takes packets for lost that were sent before one that has arrived, and have had the time to arrive themselves.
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
    /// Nothing was heard for long: the oldest piece leaves again, and its answer tells of all others.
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
    /// Begins the window anew when all its numbers are used and nothing is heard: nothing could leave otherwise.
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
