using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>
/// Decides how long the leader holds commands so that they share one flush and one round of messages.
/// </summary>
/// <remarks>
/// <para>
/// Many callers send a new request as soon as they get a response, so their requests tend to arrive together. The
/// leader holds a batch until most callers of the previous batch have sent their next request. With 64 callers, this
/// reduces the cost of a command by a quarter.
/// </para>
/// <para>
/// Waiting does not help if callers are slow to send their next request, or if they send without waiting for responses.
/// The leader then pauses batching and proposes each command at once. Each pause is twice as long as the previous one.
/// Pauses become shorter again when several batches in a row reach their target size.
/// </para>
/// </remarks>
internal sealed class GroupCommitPolicy
{
    /// <summary>
    /// The leader batches commands only if at least this many callers are active. With fewer callers, batching saves
    /// too little to justify the added latency.
    /// </summary>
    private const int MinCallersToBatch = 8;

    /// <summary>
    /// The longest time that a command is held. If the previous batch takes longer to commit, the next batch is
    /// proposed without waiting for that commit.
    /// </summary>
    public static readonly TimeSpan MaxBatchDelay = TimeSpan.FromMilliseconds(4);

    /// <summary>
    /// The shortest time for which batching is paused. It is long enough to count the concurrent callers over several
    /// round trips on a local network.
    /// </summary>
    private static readonly TimeSpan MinBatchingPause = TimeSpan.FromMilliseconds(8);
    private static readonly TimeSpan MaxBatchingPause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// When this many batches in a row reach their target size, the set of callers is probably stable. The policy then
    /// halves the next pause in batching.
    /// </summary>
    private const int FullBatchesToShortenPause = 16;

    private TimeSpan _nextBatchingPauseDuration = MinBatchingPause;
    private Instant _batchingPausedUntil = Instant.DistantFuture;
    private bool _isBatchingPaused;
    private long _peakConcurrentCommands;
    private long _estimatedCallerCount;
    private long _targetBatchSize;
    private int _consecutiveFullBatches;
    private Instant _waitingSince = Instant.DistantFuture;
    private bool _isBatchInFlight;
    private Instant _batchSentAt;
    private Instant _batchCommittedAt = Instant.DistantPast;
    private TimeSpan _commitLatency = MaxBatchDelay;

    /// <summary>Starts with batching paused, so that the policy can first count the concurrent callers.</summary>
    public GroupCommitPolicy(Instant now) => PauseBatching(now, MinBatchingPause);

    /// <summary>
    /// When to call <see cref="ShouldHoldBatch"/> again, or <see cref="Instant.DistantFuture"/> if no command is held.
    /// </summary>
    public Instant BatchDeadline { get; private set; } = Instant.DistantFuture;

    /// <summary>Returns whether to hold the waiting commands. If not, the caller must propose them all now.</summary>
    public bool ShouldHoldBatch(Instant now, long inFlight, long waiting)
    {
        TrackCommitLatency(now, inFlight);
        TrackConcurrency(now, inFlight + waiting);
        if (waiting == 0 || _isBatchingPaused)
        {
            return waiting > 0 && MarkBatchReleased(now, inFlight);
        }

        if (inFlight == 0 && waiting * 8 >= _targetBatchSize * 7)
        {
            OnBatchFilled(isFull: _peakConcurrentCommands <= _targetBatchSize);
            return MarkBatchReleased(now, inFlight);
        }

        _waitingSince = Instant.Min(_waitingSince, now);
        BatchDeadline = _waitingSince + MaxBatchDelay;
        if (inFlight == 0)
        {
            // The previous batch is committed. Wait up to twice the commit latency for its callers to send their next
            // commands, so that those commands join this batch.
            BatchDeadline = Instant.Min(
                BatchDeadline,
                Instant.Max(_batchCommittedAt, _waitingSince) + (2 * _commitLatency)
            );
        }

        if (now < BatchDeadline && _peakConcurrentCommands <= 2 * _estimatedCallerCount)
        {
            return true;
        }

        _consecutiveFullBatches = 0;
        PauseBatching(now, _nextBatchingPauseDuration);
        _nextBatchingPauseDuration =
            2 * _nextBatchingPauseDuration < MaxBatchingPause ? 2 * _nextBatchingPauseDuration : MaxBatchingPause;
        return MarkBatchReleased(now, inFlight);
    }

    /// <summary>
    /// Sets the target size of the next batch to the peak number of concurrent commands. After enough consecutive full
    /// batches, also halves the next pause in batching.
    /// </summary>
    private void OnBatchFilled(bool isFull)
    {
        (_targetBatchSize, _peakConcurrentCommands) = (_peakConcurrentCommands, 0);
        _consecutiveFullBatches = isFull ? _consecutiveFullBatches + 1 : 0;
        if (_consecutiveFullBatches == FullBatchesToShortenPause)
        {
            _consecutiveFullBatches = 0;
            _nextBatchingPauseDuration =
                _nextBatchingPauseDuration / 2 > MinBatchingPause ? _nextBatchingPauseDuration / 2 : MinBatchingPause;
        }
    }

    /// <summary>
    /// Records when the last batch was committed. Also records how long the commit took, unless another batch was in
    /// flight at the same time.
    /// </summary>
    private void TrackCommitLatency(Instant now, long inFlight)
    {
        if (_isBatchInFlight && inFlight == 0)
        {
            _isBatchInFlight = false;
            _batchCommittedAt = now;
            _commitLatency = _batchSentAt == Instant.DistantPast ? _commitLatency : now - _batchSentAt;
        }
    }

    /// <summary>
    /// Estimates how many callers are active, from the peak count of concurrent commands. The count restarts when a
    /// batch fills up, and shortly before a pause in batching ends. After a pause, batching resumes only if the peak
    /// has reached <see cref="MinCallersToBatch"/>.
    /// </summary>
    private void TrackConcurrency(Instant now, long commands)
    {
        _peakConcurrentCommands =
            _isBatchingPaused && now < _batchingPausedUntil + -MinBatchingPause
                ? commands
                : Math.Max(_peakConcurrentCommands, commands);
        if (!_isBatchingPaused || now < _batchingPausedUntil)
        {
            return;
        }

        if (_peakConcurrentCommands < MinCallersToBatch)
        {
            PauseBatching(now, MinBatchingPause);
            return;
        }

        (_isBatchingPaused, _estimatedCallerCount, _targetBatchSize, _peakConcurrentCommands) = (
            false,
            _peakConcurrentCommands,
            _peakConcurrentCommands,
            0
        );
    }

    private void PauseBatching(Instant now, TimeSpan duration) =>
        (_isBatchingPaused, _batchingPausedUntil, _peakConcurrentCommands) = (true, now + duration, 0);

    private bool MarkBatchReleased(Instant now, long inFlight)
    {
        _isBatchInFlight = true;
        _batchSentAt = inFlight == 0 ? now : Instant.DistantPast;
        _waitingSince = Instant.DistantFuture;
        BatchDeadline = Instant.DistantFuture;
        return false;
    }
}
