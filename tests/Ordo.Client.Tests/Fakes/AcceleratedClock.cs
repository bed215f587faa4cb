namespace Ordo.Client.Tests.Fakes;

/// <summary>
/// A clock that runs faster than real time, which shortens timeouts and backoff delays. Calls that must not time out
/// use <see cref="ClientHarness.LongTimeout"/>.
/// </summary>
internal sealed class AcceleratedClock : TimeProvider
{
    private const int SpeedFactor = 20;

    public override long TimestampFrequency => System.TimestampFrequency / SpeedFactor;

    private long _manuallyAdvancedTicks;

    public override long GetTimestamp() => System.GetTimestamp() + Interlocked.Read(ref _manuallyAdvancedTicks);

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + GetElapsedTime(0);

    /// <summary>Advances the current time without affecting timers.</summary>
    public void Advance(TimeSpan span) =>
        Interlocked.Add(ref _manuallyAdvancedTicks, (long)(span.TotalSeconds * TimestampFrequency));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new AcceleratedTimer(System.CreateTimer(callback, state, ScaleDelay(dueTime), ScaleDelay(period)));

    private static TimeSpan ScaleDelay(TimeSpan span) =>
        span <= TimeSpan.Zero
            ? span
            : TimeSpan.FromTicks(Math.Max(span.Ticks / SpeedFactor, TimeSpan.TicksPerMillisecond));

    private sealed class AcceleratedTimer(ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(ScaleDelay(dueTime), ScaleDelay(period));

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}
