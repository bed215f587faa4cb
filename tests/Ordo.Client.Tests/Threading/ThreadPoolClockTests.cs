namespace Ordo.Client.Tests.Threading;

public sealed class ThreadPoolClockTests
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    private readonly TestClock _realClock = new();
    private readonly Queue<Action> _poolQueue = [];
    private readonly ThreadPoolClock _clock;

    public ThreadPoolClockTests() => _clock = new ThreadPoolClock(_realClock, _poolQueue.Enqueue);

    [Fact]
    public void Timers_follow_real_time_while_the_pool_runs()
    {
        var tickCount = 0;
        var second = TimeSpan.FromSeconds(1);
        using var timer = _clock.CreateTimer(_ => tickCount++, state: null, second, second);

        Pass(seconds: 5, isPoolBlocked: false);
        Assert.Equal(5, tickCount);
    }

    [Fact]
    public void Timeout_does_not_count_the_time_of_a_blocked_pool()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2), _clock);
        Pass(seconds: 60, isPoolBlocked: true);
        Pass(seconds: 1, isPoolBlocked: false);
        Assert.False(timeout.IsCancellationRequested);

        Pass(seconds: 1, isPoolBlocked: false);
        Assert.True(timeout.IsCancellationRequested);
    }

    [Fact]
    public void Unused_clock_stops_probing_and_keeps_running()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1), _clock);
        Pass(seconds: 5, isPoolBlocked: false);

        Assert.Empty(_realClock.PendingDelays);
        Assert.Equal(TimeSpan.FromSeconds(5), _clock.GetElapsedTime(startingTimestamp: 0));
    }

    private void Pass(int seconds, bool isPoolBlocked)
    {
        for (var passed = TimeSpan.Zero; passed.TotalSeconds < seconds; passed += Step)
        {
            _realClock.Advance(Step);
            while (!isPoolBlocked && _poolQueue.TryDequeue(out var work))
            {
                work();
            }
        }
    }
}
