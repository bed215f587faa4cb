using System.Diagnostics;

namespace Ordo.TestSupport;

/// <summary>Waits for a condition that lies in other processes and tells nobody when it comes true.</summary>
public static class Eventually
{
    /// <summary>How long anything may take that should take a moment: far above what a loaded machine needs.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);

    /// <summary>How often it is looked: seldom enough to leave the processor to those who are waited for.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Looks again and again until the condition is true.</summary>
    /// <param name="description">What is waited for, or what is to be said when it never comes.</param>
    /// <param name="condition">What must come true.</param>
    /// <param name="timeout">How long it may take, when that is not <see cref="DefaultTimeout"/>.</param>
    public static async Task TrueAsync(Func<string> description, Func<Task<bool>> condition, TimeSpan? timeout = null)
    {
        using var timer = new PeriodicTimer(PollInterval);
        var startedAt = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(startedAt) > (timeout ?? DefaultTimeout))
            {
                Assert.Fail($"Waited {timeout ?? DefaultTimeout} in vain: {description()}.");
            }

            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }
    }

    /// <inheritdoc cref="TrueAsync(Func{string}, Func{Task{bool}}, TimeSpan?)"/>
    public static Task TrueAsync(string description, Func<Task<bool>> condition, TimeSpan? timeout = null) =>
        TrueAsync(() => description, condition, timeout);

    /// <inheritdoc cref="TrueAsync(Func{string}, Func{Task{bool}}, TimeSpan?)"/>
    public static Task TrueAsync(string description, Func<bool> condition, TimeSpan? timeout = null) =>
        TrueAsync(() => description, () => Task.FromResult(condition()), timeout);
}
