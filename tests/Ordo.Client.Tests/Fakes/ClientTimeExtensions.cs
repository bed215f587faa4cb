namespace Ordo.Client.Tests.Fakes;

/// <summary>Controls the <see cref="TestClock"/> of a client that <see cref="ClientHarness"/> has created.</summary>
internal static class ClientTimeExtensions
{
    /// <summary>
    /// One step covers a reconnection. The steps are so small that <see cref="Eventually"/> reports a hang before they
    /// add up to <see cref="ClientHarness.LongTimeout"/>.
    /// </summary>
    private static readonly TimeSpan BackoffStep = TimeSpan.FromMilliseconds(40);

    /// <summary>Longer than any backoff, and shorter than any timeout in these tests.</summary>
    private static readonly TimeSpan BackoffLimit = TimeSpan.FromSeconds(3);

    /// <summary>Awaits a call that needs retries. Its backoffs end, but its timeout does not expire.</summary>
    public static Task SkipBackoffsAsync(this OrdoClient client, Task call) =>
        GetClock(client).AdvanceUntilAsync(call, BackoffStep);

    /// <inheritdoc cref="SkipBackoffsAsync(OrdoClient, Task)"/>
    public static Task<T> SkipBackoffsAsync<T>(this OrdoClient client, Task<T> call) =>
        GetClock(client).AdvanceUntilAsync(call, BackoffStep);

    /// <inheritdoc cref="SkipBackoffsAsync(OrdoClient, Task)"/>
    public static Task<T> SkipBackoffsAsync<T>(this OrdoClient client, ValueTask<T> call) =>
        client.SkipBackoffsAsync(call.AsTask());

    /// <summary>
    /// Waits until a request on a stream is held up by the backoff before a reconnection. The client then has two short
    /// timers, which are that backoff and the tick.
    /// </summary>
    public static Task WaitForReconnectBackoffAsync(this OrdoClient client) =>
        Wait.UntilTrueAsync(() => GetClock(client).PendingDelays.Count(delay => delay < BackoffLimit) == 2);

    private static TestClock GetClock(OrdoClient client) => (TestClock)client.Settings.Clock;
}
