namespace Ordo.TestSupport;

/// <summary>A clock that stands still until the test advances it.</summary>
/// <remarks>
/// The code under test often starts its timers on another thread. A test that advances the clock too early misses such
/// a timer, and then waits forever. This class therefore lets a test wait for a timer before it advances the clock.
/// </remarks>
public sealed class TestClock(DateTimeOffset start) : TimeProvider
{
    private readonly Lock _lock = new();

    /// <summary>The timers in the order in which they were started. This order decides between equal times.</summary>
    private readonly List<Schedule> _pendingTimers = [];
    private long _elapsedTicks;

    /// <summary>Creates a clock that starts on January 1, 2030, at midnight UTC.</summary>
    public TestClock()
        : this(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero)) { }

    public DateTimeOffset Start => start;

    public TimeZoneInfo TimeZone { get; set; } = TimeZoneInfo.Utc;

    public override TimeZoneInfo LocalTimeZone => TimeZone;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>How far the clock has been advanced.</summary>
    public TimeSpan Elapsed => TimeSpan.FromTicks(Interlocked.Read(ref _elapsedTicks));

    /// <summary>The delays with which the timers were started that have not yet fired or been stopped.</summary>
    public IReadOnlyList<TimeSpan> PendingDelays => [.. CopyPendingTimers().Select(timer => timer.Delay).Order()];

    public override DateTimeOffset GetUtcNow() => start + Elapsed;

    public override long GetTimestamp() => GetUtcNow().UtcTicks;

    /// <summary>
    /// Advances the clock in one jump, and then fires the due timers on this thread. A periodic timer fires once for
    /// each period.
    /// </summary>
    public void Advance(TimeSpan delta)
    {
        AdvanceWithoutFiringTimers(delta);
        while (DequeueDueTimer() is { } timer)
        {
            timer.Fire();
        }
    }

    /// <summary>Simulates late timers. They fire at the next call of <see cref="Advance"/>.</summary>
    public void AdvanceWithoutFiringTimers(TimeSpan delta)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delta, TimeSpan.Zero);
        lock (_lock)
        {
            Interlocked.Add(ref _elapsedTicks, delta.Ticks);
        }
    }

    /// <summary>Advances the clock to the given time.</summary>
    public void SetUtcNow(DateTimeOffset value) => Advance(value - GetUtcNow());

    /// <summary>Waits until a timer is pending that was started with this delay.</summary>
    public Task WaitForTimerAsync(TimeSpan delay) => FindTimerAsync(delay);

    /// <summary>Waits for a timer that was started with this delay, and advances the clock until it fires.</summary>
    public async Task AdvanceToTimerAsync(TimeSpan delay) => AdvanceTo(await FindTimerAsync(delay));

    /// <summary>Waits for any timer, and advances the clock until the earliest fires. Returns its delay.</summary>
    public async Task<TimeSpan> AdvanceToNextTimerAsync()
    {
        var timer = await FindTimerAsync(delay: null);
        AdvanceTo(timer);
        return timer.Delay;
    }

    /// <summary>Advances the clock in steps until the condition is true.</summary>
    /// <remarks>
    /// The number of steps depends on how fast the other threads run. Use this method only if more time cannot change
    /// the outcome. Afterward, <see cref="Elapsed"/> can show that something was not too early, but not that it was
    /// on time.
    /// </remarks>
    public Task AdvanceUntilAsync(string description, Func<Task<bool>> condition, TimeSpan step) =>
        Eventually.TrueAsync(description, async () =>
        {
            if (await condition())
            {
                return true;
            }

            Advance(step);
            return false;
        });

    /// <summary>Advances the clock in steps until the task has completed, and then awaits the task.</summary>
    /// <inheritdoc cref="AdvanceUntilAsync(string, Func{Task{bool}}, TimeSpan)" path="/remarks"/>
    public async Task AdvanceUntilAsync(Task task, TimeSpan step)
    {
        await AdvanceUntilAsync("the task completes", () => Task.FromResult(task.IsCompleted), step);
        await task;
    }

    /// <inheritdoc cref="AdvanceUntilAsync(Task, TimeSpan)"/>
    public async Task<T> AdvanceUntilAsync<T>(Task<T> task, TimeSpan step)
    {
        await AdvanceUntilAsync((Task)task, step);
        return await task;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new TestTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private Schedule[] CopyPendingTimers()
    {
        lock (_lock)
        {
            return [.. _pendingTimers];
        }
    }

    private TestTimer? DequeueDueTimer()
    {
        lock (_lock)
        {
            var next = _pendingTimers.MinBy(timer => timer.DueAt);
            if (next is null || next.DueAt > Elapsed)
            {
                return null;
            }

            _pendingTimers.Remove(next);
            if (next.Period > TimeSpan.Zero)
            {
                _pendingTimers.Add(next with { Delay = next.Period, DueAt = next.DueAt + next.Period });
            }

            return next.Timer;
        }
    }

    private void AdvanceTo(Schedule timer) => Advance(TimeSpan.FromTicks(Math.Max(0, (timer.DueAt - Elapsed).Ticks)));

    private async Task<Schedule> FindTimerAsync(TimeSpan? delay)
    {
        Schedule? found = null;
        await Eventually.TrueAsync(
            () => $"a timer of {delay?.ToString() ?? "any delay"} among [{string.Join(", ", PendingDelays)}]",
            () =>
            {
                var candidates = CopyPendingTimers().Where(timer => delay is null || timer.Delay == delay);
                found = candidates.MinBy(timer => timer.DueAt);
                return Task.FromResult(found is not null);
            }
        );
        return found!;
    }

    private sealed record Schedule(TestTimer Timer, TimeSpan Delay, TimeSpan DueAt, TimeSpan Period);

    private sealed class TestTimer(TestClock clock, Action callback) : ITimer
    {
        private bool _isDisposed;

        public void Fire() => callback();

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, Timeout.InfiniteTimeSpan);
            var firesAtOnce = dueTime != Timeout.InfiniteTimeSpan && dueTime <= TimeSpan.Zero;
            var delay = firesAtOnce ? period : dueTime;
            lock (clock._lock)
            {
                if (_isDisposed)
                {
                    return false;
                }

                Stop();
                if (delay > TimeSpan.Zero)
                {
                    clock._pendingTimers.Add(new Schedule(this, delay, clock.Elapsed + delay, period));
                }
            }

            if (firesAtOnce)
            {
                Fire();
            }

            return true;
        }

        public void Dispose()
        {
            lock (clock._lock)
            {
                _isDisposed = true;
                Stop();
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Stop() => clock._pendingTimers.RemoveAll(pending => pending.Timer == this);
    }
}
