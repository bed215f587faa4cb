using Ordo.Primitives;

namespace Ordo.Transfer.Core.Stream;

/// <summary>Computes the congestion window and the pacing rate with BBR.</summary>
/// <remarks>
/// <para>
/// BBR measures the delivery rate and the minimum round-trip time (RTT). Their product is the bandwidth-delay product
/// (BDP). BBR keeps about one BDP of data in flight, so network queues stay short. It does not treat packet loss as a
/// sign of congestion, so random loss does not make it back off. The sending rate follows a cycle of eight phases,
/// which lets competing flows converge to equal shares. The probing phase of the cycle sends 25% faster to look for
/// more bandwidth. See Cardwell et al., "BBR: Congestion-Based Congestion Control", ACM Queue 2016, and
/// draft-cardwell-iccrg-bbr-congestion-control-00.
/// </para>
/// <para>
/// This implementation differs from that draft in two ways. First, the ProbeRTT state keeps half the BDP in flight
/// (ProbeRTTCwndGain in draft-ietf-ccwg-bbr). Second, the probing phase raises its rate further to compensate for
/// packet loss. Without this compensation, 20% random loss would cancel out the 25% increase, and the measured
/// bandwidth would never grow. The other phases do not compensate, so an overflowing queue still drains.
/// </para>
/// </remarks>
internal sealed class BbrCongestionControl
{
    /// <summary>
    /// The factor by which the sending rate exceeds the measured bandwidth during Startup. The value 2/ln 2 is the
    /// smallest factor that doubles the rate in each round trip (BBRHighGain in the BBR draft).
    /// </summary>
    private const double StartupGain = 2.885;

    /// <summary>
    /// The size of the congestion window as a multiple of the bandwidth-delay product. The extra space lets sending
    /// continue when acknowledgments arrive late or in bursts (BBRCwndGain in the BBR draft).
    /// </summary>
    private const double CwndGain = 2;

    /// <summary>
    /// The number of round trips for which a bandwidth sample is kept (BBRBtlBwFilterLen in the BBR draft).
    /// </summary>
    private const int BandwidthFilterRounds = 10;

    /// <summary>
    /// The Startup state ends after this many round trips in which the measured bandwidth grew by less than 25%. Such
    /// slow growth means that the network path is fully used.
    /// </summary>
    private const int FullPipeRoundsWithoutGrowth = 3;

    /// <summary>The smallest window, in packets (BBRMinPipeCwnd).</summary>
    private const int MinPipeCwndPackets = 4;

    /// <summary>
    /// The initial congestion window, in packets. For comparison, TCP starts with 10 packets (RFC 6928).
    /// </summary>
    private const int InitialCwndPackets = 32;

    /// <summary>
    /// The maximum size of a burst in bytes. It is about as much as Linux accepts in one message with UDP segmentation
    /// offload.
    /// </summary>
    private const int MaxSendQuantum = 64 * 1024;

    /// <summary>
    /// The factor that keeps the sending rate slightly below the measured rate, so that network queues stay short
    /// (BBRPacingMarginPercent in the BBR draft).
    /// </summary>
    private const double PacingMarginFactor = 0.99;

    /// <summary>
    /// The probing phase sends faster to make up for lost packets. It compensates for a loss rate up to this limit.
    /// </summary>
    private const double MaxLossCompensation = 0.3;

    private static readonly TimeSpan MinRttFilterLength = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ProbeRttDuration = TimeSpan.FromMilliseconds(200);
    private static readonly double[] PacingGainCycle = [1.25, 0.75, 1, 1, 1, 1, 1, 1];

    private readonly WindowedMaxFilter _bandwidthFilter = new(BandwidthFilterRounds);
    private readonly WindowedMaxFilter _extraAckedFilter = new(BandwidthFilterRounds);
    private readonly SeededRandom _random;
    private readonly int _maxDatagramSize;
    private BbrState _state = BbrState.Startup;
    private double _pacingGain = StartupGain;
    private double _cwndGain = StartupGain;
    private long _roundCount;
    private long _nextRoundDeliveredBytes;
    private bool _isRoundStart;
    private double _bandwidthGrowthBaseline;
    private int _roundsWithoutBandwidthGrowth;
    private int _gainCyclePhaseIndex;
    private Instant _gainCyclePhaseStartedAt;
    private Instant _minRttMeasuredAt;
    private Instant _probeRttDoneAt = Instant.DistantFuture;
    private Instant _ackEpochStart;
    private long _ackEpochAckedBytes;
    private double _lossRate;
    private long _cruisePhaseLostBytes;
    private long _cruisePhaseAckedBytes;

    /// <summary>Creates a controller in the Startup state.</summary>
    /// <param name="maxDatagramSize">The size of a datagram, in bytes.</param>
    /// <param name="random">
    /// Chooses the first phase of the sending rate cycle, so that competing senders probe at different times.
    /// </param>
    public BbrCongestionControl(int maxDatagramSize, SeededRandom random)
    {
        (_maxDatagramSize, _random) = (maxDatagramSize, random);
        CongestionWindow = InitialCwndPackets * (long)maxDatagramSize;
    }

    private enum BbrState
    {
        Startup,
        Drain,
        ProbeBandwidth,
        ProbeRtt,
    }

    /// <summary>The maximum number of bytes in flight.</summary>
    public long CongestionWindow { get; private set; }

    /// <summary>
    /// The sending rate in bytes per microsecond, or 0 before the first measurement. During Startup, the sender may
    /// send at least <see cref="InitialCwndPackets"/> packets per round trip.
    /// </summary>
    public double PacingRate =>
        PacingMarginFactor
        * _pacingGain
        * (
            _state == BbrState.Startup && MinRttUs > 0
                ? Math.Max(_bandwidthFilter.Max, InitialCwndPackets * (double)_maxDatagramSize / MinRttUs)
                : _bandwidthFilter.Max
        );

    /// <summary>The estimated bandwidth of the network path, in bytes per microsecond.</summary>
    public double BottleneckBandwidth => _bandwidthFilter.Max;

    /// <summary>The minimum RTT in microseconds, or 0 before the first sample.</summary>
    public long MinRttUs { get; private set; }

    /// <summary>The size of a burst, which is about as many bytes as the path delivers in one millisecond.</summary>
    public int SendQuantumBytes =>
        (int)
            Math.Clamp(
                _bandwidthFilter.Max * 1000,
                2 * _maxDatagramSize,
                Math.Max(MaxSendQuantum, 2 * _maxDatagramSize)
            );

    public void OnAck(in RateSample sample, long bytesInFlight, Instant now)
    {
        UpdateRound(sample);
        if (sample.DeliveryRate > 0 && (!sample.IsAppLimited || sample.DeliveryRate >= _bandwidthFilter.Max))
        {
            _bandwidthFilter.Add(_roundCount, sample.DeliveryRate);
        }

        UpdateAckAggregation(sample.NewlyAckedBytes, now);
        UpdateLossCounters(sample);
        UpdateState(sample, bytesInFlight, now);
        UpdateMinRtt(sample.RttUs, bytesInFlight, now);
        UpdateCongestionWindow(sample);
    }

    private void UpdateRound(in RateSample sample)
    {
        _isRoundStart = sample.PriorDeliveredBytes >= _nextRoundDeliveredBytes;
        if (_isRoundStart)
        {
            _nextRoundDeliveredBytes = sample.TotalDeliveredBytes;
            _roundCount++;
        }
    }

    /// <summary>
    /// Measures how many more bytes were acknowledged than the estimated bandwidth predicts. This excess is added to
    /// the congestion window, so that sending does not stall between bursts of acknowledgments.
    /// </summary>
    private void UpdateAckAggregation(long acked, Instant now)
    {
        var expected = (long)(_bandwidthFilter.Max * (now.Microseconds - _ackEpochStart.Microseconds));
        if (_ackEpochAckedBytes <= expected)
        {
            (_ackEpochStart, _ackEpochAckedBytes, expected) = (now, 0, 0);
        }

        _ackEpochAckedBytes += acked;
        _extraAckedFilter.Add(_roundCount, Math.Min(_ackEpochAckedBytes - expected, CongestionWindow));
    }

    /// <summary>
    /// Counts lost and acknowledged bytes to estimate the rate of random loss. It skips the probing phase, because
    /// sending faster can itself cause losses.
    /// </summary>
    private void UpdateLossCounters(in RateSample sample)
    {
        if (_state == BbrState.ProbeBandwidth && _pacingGain <= 1)
        {
            _cruisePhaseLostBytes += sample.LostBytes;
            _cruisePhaseAckedBytes += sample.NewlyAckedBytes;
        }
    }

    private void UpdateState(in RateSample sample, long bytesInFlight, Instant now)
    {
        switch (_state)
        {
            case BbrState.Startup when CheckFullPipe(sample):
                EnterState(BbrState.Drain, 1 / StartupGain, StartupGain);
                break;
            case BbrState.Drain when bytesInFlight <= ComputeBdp(1):
                EnterProbeBandwidth(now);
                break;
            case BbrState.ProbeBandwidth when ShouldAdvanceCyclePhase(sample.LostBytes > 0, bytesInFlight, now):
                StartCyclePhase((_gainCyclePhaseIndex + 1) % PacingGainCycle.Length, now);
                break;
        }
    }

    private bool CheckFullPipe(in RateSample sample)
    {
        if (!_isRoundStart || sample.IsAppLimited)
        {
            return false;
        }

        if (_bandwidthFilter.Max >= _bandwidthGrowthBaseline * 1.25)
        {
            (_bandwidthGrowthBaseline, _roundsWithoutBandwidthGrowth) = (_bandwidthFilter.Max, 0);
            return false;
        }

        return ++_roundsWithoutBandwidthGrowth >= FullPipeRoundsWithoutGrowth;
    }

    private bool ShouldAdvanceCyclePhase(bool hasLoss, long bytesInFlight, Instant now)
    {
        var isFullLength = now.Microseconds - _gainCyclePhaseStartedAt.Microseconds > MinRttUs;
        return _pacingGain switch
        {
            > 1 => isFullLength && (hasLoss || bytesInFlight >= ComputeBdp(_pacingGain)),
            < 1 => isFullLength || bytesInFlight <= ComputeBdp(1),
            _ => isFullLength,
        };
    }

    /// <summary>
    /// Starts the sending rate cycle in a random phase. It never starts in the slow phase that drains network queues.
    /// </summary>
    private void EnterProbeBandwidth(Instant now)
    {
        _state = BbrState.ProbeBandwidth;
        _cwndGain = CwndGain;
        StartCyclePhase((2 + _random.Next(PacingGainCycle.Length - 1)) % PacingGainCycle.Length, now);
    }

    private void StartCyclePhase(int cycleIndex, Instant now)
    {
        (_gainCyclePhaseIndex, _gainCyclePhaseStartedAt) = (cycleIndex, now);
        _pacingGain = PacingGainCycle[cycleIndex];
        if (_pacingGain > 1)
        {
            _lossRate =
                (
                    _lossRate
                    + (_cruisePhaseLostBytes / (double)Math.Max(1, _cruisePhaseLostBytes + _cruisePhaseAckedBytes))
                ) / 2;
            _pacingGain /= 1 - Math.Min(_lossRate, MaxLossCompensation);
            (_cruisePhaseLostBytes, _cruisePhaseAckedBytes) = (0, 0);
        }
    }

    /// <summary>
    /// Updates the minimum RTT. If that value is too old, the controller enters the ProbeRTT state to measure it again.
    /// </summary>
    private void UpdateMinRtt(long rttUs, long bytesInFlight, Instant now)
    {
        var isMinRttExpired = now - _minRttMeasuredAt > MinRttFilterLength;
        if (rttUs > 0 && (rttUs <= MinRttUs || MinRttUs == 0 || (isMinRttExpired && _state == BbrState.ProbeRtt)))
        {
            (MinRttUs, _minRttMeasuredAt) = (rttUs, now);
        }
        else if (isMinRttExpired && _state == BbrState.ProbeBandwidth)
        {
            EnterState(BbrState.ProbeRtt, 1, 1);
            _probeRttDoneAt = Instant.DistantFuture;
        }

        if (_state == BbrState.ProbeRtt)
        {
            if (_probeRttDoneAt == Instant.DistantFuture && bytesInFlight <= ProbeRttCwnd + _maxDatagramSize)
            {
                _probeRttDoneAt = now + ProbeRttDuration;
            }
            else if (now >= _probeRttDoneAt)
            {
                _minRttMeasuredAt = now;
                EnterProbeBandwidth(now);
            }
        }
    }

    private void UpdateCongestionWindow(in RateSample sample)
    {
        var target = (long)(
            _state == BbrState.ProbeRtt
                ? ProbeRttCwnd
                : ComputeBdp(_cwndGain) + (3 * SendQuantumBytes) + _extraAckedFilter.Max
        );
        if (_state is BbrState.Startup or BbrState.Drain)
        {
            CongestionWindow =
                CongestionWindow < target || sample.TotalDeliveredBytes < InitialCwndPackets * _maxDatagramSize
                    ? CongestionWindow + sample.NewlyAckedBytes
                    : CongestionWindow;
        }
        else
        {
            CongestionWindow = Math.Min(CongestionWindow + sample.NewlyAckedBytes, target);
        }

        CongestionWindow = Math.Max(CongestionWindow, MinPipeCwndPackets * _maxDatagramSize);
    }

    private double ProbeRttCwnd => Math.Max(ComputeBdp(0.5), MinPipeCwndPackets * _maxDatagramSize);

    private double ComputeBdp(double gain) => gain * _bandwidthFilter.Max * MinRttUs;

    private void EnterState(BbrState state, double pacingGain, double cwndGain) =>
        (_state, _pacingGain, _cwndGain) = (state, pacingGain, cwndGain);
}
