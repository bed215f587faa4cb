namespace Ordo.Client;

/// <summary>The system clock, with timers that fire on time even if the thread pool is blocked.</summary>
/// <remarks>
/// All callbacks run on one thread, which exists only while a timer is pending. A callback must therefore not block
/// or call application code.
/// </remarks>
internal sealed class DedicatedThreadClock : TimeProvider
{
    private readonly object _monitor = new();
    private readonly SortedSet<Schedule> _pending = new(
        Comparer<Schedule>.Create((left, right) => (left.DueAt, left.Number).CompareTo((right.DueAt, right.Number)))
    );
    private long _lastNumber;
    private bool _hasThread;

    private TimeSpan Now => GetElapsedTime(startingTimestamp: 0);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new DedicatedTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>The caller must hold the monitor.</summary>
    private Schedule Add(DedicatedTimer timer, TimeSpan dueTime, TimeSpan period)
    {
        var schedule = new Schedule(timer, Now + dueTime, period, ++_lastNumber);
        _pending.Add(schedule);
        if (!_hasThread)
        {
            _ = DedicatedThread.RunAsync("Ordo timers", FireTimers);
            _hasThread = true;
        }

        return schedule;
    }

    private void FireTimers()
    {
        while (WaitForDueTimer() is { } timer)
        {
            try
            {
                timer.Fire();
            }
#pragma warning disable CA1031 // The other timers must still fire, because they report lost leases.
            catch (Exception)
#pragma warning restore CA1031
            {
                // A callback fails, for example, if the process cannot start another thread.
            }
        }
    }

    /// <summary>Returns null when no timer is left.</summary>
    private DedicatedTimer? WaitForDueTimer()
    {
        lock (_monitor)
        {
            while (_pending.Min is { } next)
            {
                var remaining = next.DueAt - Now;
                if (remaining <= TimeSpan.Zero)
                {
                    var nextDueTime = next.Period > TimeSpan.Zero ? next.Period : Timeout.InfiniteTimeSpan;
                    next.Timer.Change(nextDueTime, next.Period);
                    return next.Timer;
                }

#pragma warning disable RS0030 // This wait implements the clock.
                Monitor.Wait(_monitor, (int)Math.Ceiling(remaining.TotalMilliseconds));
#pragma warning restore RS0030
            }

            _hasThread = false;
            return null;
        }
    }

    /// <param name="Number">Distinguishes timers that are due at the same time.</param>
    private sealed record Schedule(DedicatedTimer Timer, TimeSpan DueAt, TimeSpan Period, long Number);

    private sealed class DedicatedTimer(DedicatedThreadClock clock, Action callback) : ITimer
    {
        private Schedule? _schedule;
        private bool _isDisposed;

        public void Fire() => callback();

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock._monitor)
            {
                if (_isDisposed)
                {
                    return false;
                }

                if (_schedule is not null)
                {
                    clock._pending.Remove(_schedule);
                }

                _schedule = dueTime == Timeout.InfiniteTimeSpan ? null : clock.Add(this, dueTime, period);
                Monitor.Pulse(clock._monitor);
                return true;
            }
        }

        public void Dispose()
        {
            lock (clock._monitor)
            {
                Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                _isDisposed = true;
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
