using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace Ordo.TestSupport;

/// <summary>A time provider whose timers are fired explicitly by the test.</summary>
public sealed class ManualTimeProvider : FakeTimeProvider
{
    private readonly Channel<ManualTimer> _createdTimers = Channel.CreateUnbounded<ManualTimer>();

    /// <summary>Returns the next timer in order of creation, and waits if there is none yet.</summary>
    public ValueTask<ManualTimer> WaitForNextCreatedTimerAsync() =>
        _createdTimers.Reader.ReadAsync(TestContext.Current.CancellationToken);

    /// <summary>
    /// Waits until the next timer is created, advances the clock by the timer's delay, and fires the timer. Returns the
    /// delay.
    /// </summary>
    public async Task<TimeSpan> AdvanceToAndFireNextTimerAsync()
    {
        var timer = await WaitForNextCreatedTimerAsync();
        Advance(timer.DueTime);
        timer.Fire();
        return timer.DueTime;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ManualTimer(dueTime, () => callback(state));
        Assert.True(_createdTimers.Writer.TryWrite(timer));
        return timer;
    }

    public sealed class ManualTimer(TimeSpan dueTime, Action fire) : ITimer
    {
        private readonly TaskCompletionSource _disposedSignal = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TimeSpan DueTime => dueTime;

        /// <summary>Completes when the timer is disposed.</summary>
        public Task DisposedTask => _disposedSignal.Task;

        public void Fire() => fire();

        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose() => _disposedSignal.TrySetResult();

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
