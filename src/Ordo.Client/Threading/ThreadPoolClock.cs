namespace Ordo.Client;

/// <summary>A monotonic clock that pauses while work is stuck in the queue of the thread pool.</summary>
/// <remarks>
/// Without the pool, the client can neither send a request nor read a reply. A timeout that counted such time would
/// blame a healthy member. While timers are in use, this clock therefore sends one probe after another through the
/// pool's queue, and stands still whenever a probe is overdue.
/// </remarks>
internal sealed class ThreadPoolClock : TimeProvider
{
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ToleratedDelay = TimeSpan.FromMilliseconds(40);

    /// <summary>A saturated pool is free only for moments, and each of them should add little time.</summary>
    private static readonly TimeSpan ProbeIntervalAfterPause = TimeSpan.FromMilliseconds(10);

    /// <summary>How long probing outlasts the last timer. This covers the gaps between the timers of a call.</summary>
    private static readonly TimeSpan ProbingMargin = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly TimeProvider _realClock;
    private readonly long _createdAt;
    private readonly ITimer _probeTimer;
    private volatile Pauses _pauses = new(Total: TimeSpan.Zero, NextAt: null);
    private TimeSpan _probeUntil;

    /// <param name="queueWork">
    /// Adds work to the end of the pool's queue. A timer is not enough, because it can overtake the queue.
    /// </param>
    public ThreadPoolClock(TimeProvider realClock, Action<Action> queueWork)
    {
        _realClock = realClock;
        _createdAt = realClock.GetTimestamp();
        _probeTimer = DetachedExecutionContext.CreateTimer(realClock, () => queueWork(OnProbe));
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    private TimeSpan RealNow => _realClock.GetElapsedTime(_createdAt);

    private TimeSpan Now => _pauses.ToClockTime(RealNow);

    public override long GetTimestamp() => Now.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new PausingTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private void KeepProbingUntil(TimeSpan time)
    {
        lock (_lock)
        {
            _probeUntil = time > _probeUntil ? time : _probeUntil;
            if (_pauses.NextAt is null)
            {
                ScheduleProbe(ProbeInterval, _pauses.Total);
            }
        }
    }

    private void OnProbe()
    {
        lock (_lock)
        {
            var realNow = RealNow;
            var now = _pauses.ToClockTime(realNow);
            var totalPause = realNow - now;
            if (now >= _probeUntil)
            {
                _pauses = new Pauses(totalPause, NextAt: null);
                return;
            }

            ScheduleProbe(totalPause > _pauses.Total ? ProbeIntervalAfterPause : ProbeInterval, totalPause);
        }
    }

    private void ScheduleProbe(TimeSpan delay, TimeSpan totalPause)
    {
        _pauses = new Pauses(totalPause, RealNow + delay + ToleratedDelay);
        _probeTimer.Change(delay, Never);
    }

    /// <summary>It is immutable, so that reading the clock needs no lock.</summary>
    /// <param name="Total">The length of all pauses that have ended.</param>
    /// <param name="NextAt">The real time at which the pending probe is overdue, or null if there is no probe.</param>
    private sealed record Pauses(TimeSpan Total, TimeSpan? NextAt)
    {
        public TimeSpan ToClockTime(TimeSpan realTime) => (NextAt < realTime ? NextAt.Value : realTime) - Total;
    }

    /// <summary>A real timer that starts again for the remaining time if the clock has paused.</summary>
    private sealed class PausingTimer : ITimer
    {
        private readonly Lock _lock = new();
        private readonly ThreadPoolClock _clock;
        private readonly TimerCallback _callback;
        private readonly ITimer _realTimer;
        private TimeSpan? _dueAt;
        private TimeSpan _period;

        public PausingTimer(ThreadPoolClock clock, TimerCallback callback, object? state)
        {
            _clock = clock;
            _callback = callback;
            _realTimer = clock._realClock.CreateTimer(FireIfDue, state, Never, Never);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_lock)
            {
                _dueAt = dueTime == Never ? null : _clock.Now + dueTime;
                _period = period;
                if (_dueAt is { } dueAt)
                {
                    _clock.KeepProbingUntil(dueAt + ProbingMargin);
                }

                return _realTimer.Change(dueTime, Never);
            }
        }

        public void Dispose() => _realTimer.Dispose();

        public ValueTask DisposeAsync() => _realTimer.DisposeAsync();

        private void FireIfDue(object? state)
        {
            lock (_lock)
            {
                if (_dueAt is not { } dueAt)
                {
                    return;
                }

                var remaining = dueAt - _clock.Now;
                if (remaining > TimeSpan.Zero)
                {
                    _realTimer.Change(TimeSpan.FromMilliseconds(Math.Ceiling(remaining.TotalMilliseconds)), Never);
                    return;
                }

                Change(_period > TimeSpan.Zero ? _period : Never, _period);
            }

            _callback(state);
        }
    }
}
