namespace Ordo.Architecture.Tests.TestSupport;

public sealed class TestClockTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;

    private readonly TestClock _clock = new();
    private readonly List<TimeSpan> _firedAt = [];

    [Fact]
    public void Timer_is_pending_until_it_fires_or_is_stopped()
    {
        using var fired = StartTimer(Hour);
        using var stopped = StartTimer(2 * Hour);
        using var disposed = StartTimer(3 * Hour);
        using var changed = StartTimer(4 * Hour);
        using var immediate = StartTimer(TimeSpan.Zero);
        Assert.Equal([Hour, 2 * Hour, 3 * Hour, 4 * Hour], _clock.PendingDelays);

        _clock.Advance(Hour);
        stopped.Change(Never, Never);
        disposed.Dispose();
        changed.Change(5 * Hour, Never);
        Assert.Equal([5 * Hour], _clock.PendingDelays);

        _clock.Advance(5 * Hour);
        Assert.Equal([TimeSpan.Zero, Hour, 6 * Hour], _firedAt);
    }

    [Fact]
    public async Task Waiting_for_a_timer_ignores_other_delays_and_does_not_advance_the_clock()
    {
        await using var other = StartTimer(Hour);
        var waiting = _clock.WaitForTimerAsync(2 * Hour);
        Assert.False(waiting.IsCompleted);

        await using var expected = StartTimer(2 * Hour);
        await waiting;

        Assert.Equal(TimeSpan.Zero, _clock.Elapsed);
    }

    [Fact]
    public async Task Advancing_to_a_timer_waits_until_it_has_been_started()
    {
        var advancing = _clock.AdvanceToTimerAsync(Hour);

        await using var timer = StartTimer(Hour);
        await advancing;

        Assert.Equal([Hour], _firedAt);
    }

    [Fact]
    public async Task Next_timer_is_the_one_that_is_due_first()
    {
        await using var longer = StartTimer(3 * Hour);
        _clock.Advance(2 * Hour);
        await using var shorter = StartTimer(2 * Hour);

        Assert.Equal(3 * Hour, await _clock.AdvanceToNextTimerAsync());
        Assert.Equal([3 * Hour], _firedAt);
    }

    [Fact]
    public async Task Periodic_timer_stays_pending_with_its_period()
    {
        await using var timer = StartTimer(Hour, period: 2 * Hour);

        Assert.Equal(Hour, await _clock.AdvanceToNextTimerAsync());
        Assert.Equal(2 * Hour, await _clock.AdvanceToNextTimerAsync());
        Assert.Equal([Hour, 3 * Hour], _firedAt);
    }

    [Fact]
    public async Task Advancing_in_steps_stops_when_the_task_has_completed()
    {
        var completion = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var timer = _clock.CreateTimer(_ => completion.SetResult(42), state: null, 3 * Hour, Never);

        Assert.Equal(42, await _clock.AdvanceUntilAsync(completion.Task, step: 2 * Hour));
        Assert.Equal(4 * Hour, _clock.Elapsed);
    }

    private ITimer StartTimer(TimeSpan delay, TimeSpan? period = null) =>
        _clock.CreateTimer(_ => _firedAt.Add(_clock.Elapsed), state: null, delay, period ?? Never);
}
