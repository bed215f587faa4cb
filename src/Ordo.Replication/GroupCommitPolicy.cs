using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>
/// How long commands wait at the leader for others to share their flush and their messages (group commit).
/// </summary>
/// <remarks>Callers that ask again when they are answered come round together: until most of the last group are back,
/// the next one gathers. One flush then serves all, and with 64 callers a command costs a quarter less
/// (docs/BENCHMARKS.md). But waiting must pay: when callers do not come back in time, or ever more of them come, as
/// those do who wait for nobody, commands go without waiting for a pause. It gets longer each time, and shorter again
/// with groups that come back whole.</remarks>
internal sealed class GroupCommitPolicy
{
    private const int MinCallersToBatch = 8; // With fewer a flush is cheap for each of them, and the next caller's latency counts.
    public static readonly TimeSpan MaxBatchDelay = TimeSpan.FromMilliseconds(4); // Flights over longer distances fill the log without waiting.
    private static readonly TimeSpan MinBatchingPause = TimeSpan.FromMilliseconds(8); // To count callers near by: several of their rounds.
    private static readonly TimeSpan MaxBatchingPause = TimeSpan.FromSeconds(1);
    private const int FullBatchesToShortenPause = 16; // So many in a row show that it is the same callers who come round.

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

    /// <summary>Starts with looking how many callers there are.</summary>
    public GroupCommitPolicy(Instant now) => PauseBatching(now, MinBatchingPause);

    /// <summary>
    /// When to ask again although nothing has happened; <see cref="Instant.DistantFuture"/> while nobody is held.
    /// </summary>
    public Instant BatchDeadline { get; private set; } = Instant.DistantFuture;

    /// <summary>Whether the commands that wait go on waiting. When not, they all go to the log in this turn.</summary>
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
            BatchDeadline = Instant.Min(
                BatchDeadline,
                Instant.Max(_batchCommittedAt, _waitingSince) + (2 * _commitLatency)
            ); // The last group has landed: twice its flight.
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

    /// <summary>A group came back; the next one may be as large as this one became.</summary>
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

    /// <summary>Notes when the last group has landed, and how long it was under way if it was alone.</summary>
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
    /// Notes the most commands at a time, since the last group left or late in a pause, which ends when they are many.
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
