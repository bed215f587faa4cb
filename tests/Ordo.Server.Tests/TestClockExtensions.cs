namespace Ordo.Server.Tests;

/// <summary>Advances the clock of running members at one of two speeds.</summary>
internal static class TestClockExtensions
{
    /// <summary>One heartbeat interval, so that the members have a hundred steps to react before a timeout.</summary>
    public static readonly TimeSpan ShortStep = TimeSpan.FromMilliseconds(10);

    /// <summary>Short enough that the lease timers do not take the step for an outage, which restarts them.</summary>
    public static readonly TimeSpan LongStep = TimeSpan.FromMilliseconds(200);

    /// <summary>Waits for work that needs timers. The clock runs no faster than real time.</summary>
    public static Task RunUntilAsync(this TestClock clock, Task task) => clock.AdvanceUntilAsync(task, ShortStep);

    /// <inheritdoc cref="RunUntilAsync(TestClock, Task)"/>
    public static Task<T> RunUntilAsync<T>(this TestClock clock, Task<T> task) =>
        clock.AdvanceUntilAsync(task, ShortStep);

    /// <summary>Skips ahead to a timeout. Do not use it while a connection opens, which could time out too.</summary>
    public static Task SkipUntilAsync(this TestClock clock, Task task) => clock.AdvanceUntilAsync(task, LongStep);

    /// <inheritdoc cref="SkipUntilAsync(TestClock, Task)"/>
    public static Task<T> SkipUntilAsync<T>(this TestClock clock, Task<T> task) =>
        clock.AdvanceUntilAsync(task, LongStep);
}
