namespace Ordo.Client;

/// <summary>Decides whether and when the client repeats a failed request. All kinds of calls use it.</summary>
internal sealed record RetryPolicy(Random Random)
{
    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan InitialSessionDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxSessionDelay = TimeSpan.FromSeconds(2);

    /// <summary>The client starts a retry only if at least this much time remains before the call's deadline.</summary>
    /// <remarks>
    /// If the deadline expires while an attempt awaits its reply, the client must report an unknown outcome. Skipping
    /// such a late attempt lets the client report the more useful "unavailable" error, which guarantees that nothing
    /// happened.
    /// </remarks>
    public TimeSpan MinTimeForAttempt { get; init; }

    /// <summary>
    /// Computes an exponential backoff with jitter. The upper bound doubles with each failure, and the result is a
    /// random 50 to 100 percent of that bound. Clients that failed at the same time therefore retry at different times.
    /// </summary>
    public static TimeSpan ComputeBackoff(TimeSpan initial, TimeSpan max, int earlierFailures, Random random)
    {
        var bound = Math.Min(initial.TotalSeconds * Math.Pow(2, Math.Min(earlierFailures, 20)), max.TotalSeconds);
        return TimeSpan.FromSeconds(bound * (0.5 + (random.NextDouble() / 2)));
    }

    /// <summary>Whether enough time remains for a call to try again.</summary>
    public bool AllowsRetry(TimeSpan remainingTime) => remainingTime > MinTimeForAttempt;

    /// <summary>Returns the delay before opening a session, after this many have ended without a new result.</summary>
    /// <remarks>
    /// Losing one session is normal for a client that has been idle. Further losses mean that more clients are active
    /// than the quota allows. Without a random delay, they would keep evicting each other's sessions before using them.
    /// </remarks>
    public TimeSpan GetDelayBeforeNewSession(int lostSessionCount) =>
        lostSessionCount < 2
            ? TimeSpan.Zero
            : ComputeBackoff(InitialSessionDelay, MaxSessionDelay, lostSessionCount - 2, Random);

    /// <summary>Returns the delay before the next retry of a call without a deadline.</summary>
    public TimeSpan GetDelay(int retryCount) => ComputeBackoff(InitialDelay, MaxDelay, retryCount, Random);

    /// <summary>
    /// Returns the delay before the next retry. The delay leaves time for one attempt before the deadline. Call
    /// <see cref="AllowsRetry"/> first.
    /// </summary>
    public TimeSpan GetDelay(int retryCount, TimeSpan remainingTime) =>
        TimeSpan.FromTicks(Math.Min(GetDelay(retryCount).Ticks, (remainingTime - MinTimeForAttempt).Ticks));
}
