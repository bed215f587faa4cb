namespace Ordo.Client.Tests.Fakes;

/// <summary>Waits for the effects of background work.</summary>
internal static class Wait
{
    /// <summary>The delay between checks, which leaves CPU time for the background work.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>A timeout that is far longer than even a busy machine needs.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Waits until the condition is true, and throws after <see cref="DefaultTimeout"/>.</summary>
    public static async Task UntilTrueAsync(Func<bool> condition)
    {
        using var timeout = new CancellationTokenSource(DefaultTimeout);
        using var timer = new PeriodicTimer(PollInterval);
        while (!condition())
        {
            await timer.WaitForNextTickAsync(timeout.Token);
        }
    }
}
