using System.Diagnostics;

namespace Ordo.TestKit;

/// <summary>Polls for a condition that has no notification, such as the state of another process.</summary>
public static class Eventually
{
    /// <summary>The time after which a wait counts as hung.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);

    /// <summary>The interval is long enough that polling does not starve the code under test.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Polls until the condition is true. Throws a <see cref="TestKitException"/> on timeout.</summary>
    /// <param name="description">Describes the expected condition in the failure message.</param>
    /// <param name="condition">The condition to wait for.</param>
    /// <param name="timeout">The maximum wait. The default is <see cref="DefaultTimeout"/>.</param>
    public static async Task TrueAsync(Func<string> description, Func<Task<bool>> condition, TimeSpan? timeout = null)
    {
        using var timer = new PeriodicTimer(PollInterval);
        var startedAt = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(startedAt) > (timeout ?? DefaultTimeout))
            {
                throw new TestKitException(
                    $"Timed out after {timeout ?? DefaultTimeout} waiting for: {description()}."
                );
            }

            await timer.WaitForNextTickAsync(TestKitHost.Current.CancellationToken);
        }
    }

    /// <inheritdoc cref="TrueAsync(Func{string}, Func{Task{bool}}, TimeSpan?)"/>
    public static Task TrueAsync(string description, Func<Task<bool>> condition, TimeSpan? timeout = null) =>
        TrueAsync(() => description, condition, timeout);

    /// <inheritdoc cref="TrueAsync(Func{string}, Func{Task{bool}}, TimeSpan?)"/>
    public static Task TrueAsync(string description, Func<bool> condition, TimeSpan? timeout = null) =>
        TrueAsync(() => description, () => Task.FromResult(condition()), timeout);
}
