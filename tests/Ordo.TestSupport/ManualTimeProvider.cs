using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace Ordo.TestSupport;

/// <summary>A clock whose timers end when a test says so.</summary>
public sealed class ManualTimeProvider : FakeTimeProvider
{
    private readonly Channel<ManualTimer> _createdTimers = Channel.CreateUnbounded<ManualTimer>();

    /// <summary>The next timer that was started, as soon as there is one.</summary>
    public ValueTask<ManualTimer> WaitForNextCreatedTimerAsync() =>
        _createdTimers.Reader.ReadAsync(TestContext.Current.CancellationToken);

    /// <summary>Lets the time of the next timer go by, as soon as there is one, and tells how much it was.</summary>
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

        /// <summary>Completes when nobody waits for the timer any more.</summary>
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
