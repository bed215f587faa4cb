using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace Ordo.TestSupport;

/// <summary>A clock that stands still until the test advances it.</summary>
/// <remarks>
/// The code under test often starts its timers on another thread. A test that advances the clock too early misses such
/// a timer, and then waits forever. This class therefore lets a test wait for a timer before it advances the clock.
/// </remarks>
public sealed class TestClock(DateTimeOffset start) : FakeTimeProvider(start)
{
    private readonly ConcurrentDictionary<ObservedTimer, Schedule> _pendingTimers = new();

    /// <summary>Creates a clock that starts on January 1, 2030, at midnight UTC.</summary>
    public TestClock()
        : this(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero)) { }

    /// <summary>How far the clock has been advanced.</summary>
    public TimeSpan Elapsed => GetUtcNow() - Start;

    /// <summary>The delays with which the timers were started that have not yet fired or been stopped.</summary>
    public IReadOnlyList<TimeSpan> PendingDelays => [.. _pendingTimers.Values.Select(timer => timer.Delay).Order()];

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
        var timer = new ObservedTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private ITimer CreateStoppedTimer(Action callback) =>
        base.CreateTimer(_ => callback(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    private void AdvanceTo(Schedule timer) => Advance(TimeSpan.FromTicks(Math.Max(0, (timer.DueAt - Elapsed).Ticks)));

    private async Task<Schedule> FindTimerAsync(TimeSpan? delay)
    {
        Schedule? found = null;
        await Eventually.TrueAsync(
            () => $"a timer of {delay?.ToString() ?? "any delay"} among [{string.Join(", ", PendingDelays)}]",
            () =>
            {
                var candidates = _pendingTimers.Values.Where(timer => delay is null || timer.Delay == delay);
                found = candidates.MinBy(timer => timer.DueAt);
                return Task.FromResult(found is not null);
            }
        );
        return found!;
    }

    private sealed record Schedule(TimeSpan Delay, TimeSpan DueAt);

    /// <summary>A timer that is listed in <see cref="_pendingTimers"/> while it is pending.</summary>
    private sealed class ObservedTimer : ITimer
    {
        private readonly Lock _lock = new();
        private readonly TestClock _clock;
        private readonly ITimer _timer;
        private TimeSpan _period;

        /// <summary>Counts the times that the timer has been changed, has fired or has been disposed.</summary>
        private int _version;

        public ObservedTimer(TestClock clock, Action callback)
        {
            _clock = clock;
            _timer = clock.CreateStoppedTimer(() =>
            {
                List(_period, Unlist());
                callback();
            });
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            // List the timer only after it has been started. A test that finds it can then advance the clock at once.
            var version = Unlist();
            _period = period;
            if (!_timer.Change(dueTime, period))
            {
                return false;
            }

            List(dueTime, version);
            return true;
        }

        public void Dispose()
        {
            _period = Timeout.InfiniteTimeSpan;
            _timer.Dispose();
            Unlist();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private int Unlist()
        {
            lock (_lock)
            {
                _clock._pendingTimers.TryRemove(this, out _);
                return ++_version;
            }
        }

        /// <summary>Lists the timer, unless something has happened to it since the given version.</summary>
        private void List(TimeSpan delay, int version)
        {
            var schedule = new Schedule(delay, _clock.Elapsed + delay);
            lock (_lock)
            {
                if (version == _version && delay > TimeSpan.Zero)
                {
                    _clock._pendingTimers[this] = schedule;
                }
            }
        }
    }
}
