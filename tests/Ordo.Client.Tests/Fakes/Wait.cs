namespace Ordo.Client.Tests.Fakes;

/// <summary>Waits for what another thread does by itself and soon.</summary>
internal static class Wait
{
    /// <summary>How often it is looked at: seldom enough to leave the processor to whoever is waited for.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>How long what should take a moment may take: far above what a loaded machine needs.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Waits until it is so, half a minute at most.</summary>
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
