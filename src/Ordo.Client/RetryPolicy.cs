namespace Ordo.Client;

/// <summary>Decides whether and when the client repeats a failed request. All kinds of calls use it.</summary>
/// <remarks>
/// Repeating a write is safe, because its client session applies each request number at most once. For writes without a
/// session, <see cref="Connections.SessionlessWriteInvoker"/> ends the call before an unsafe repetition.
/// </remarks>
internal sealed record RetryPolicy(Random Random)
{
    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>How many error replies of a call are retried. By default, only its deadline limits this.</summary>
    public int MaxRetries { get; init; } = int.MaxValue;

    /// <summary>No retry starts with less time than this before the deadline.</summary>
    /// <remarks>
    /// An attempt that is still unanswered at the deadline makes the outcome unknown. If the member is known to reply
    /// within this time, a call that was never executed ends as unavailable instead.
    /// </remarks>
    public TimeSpan MinTimeForAttempt { get; init; }

    /// <summary>
    /// Exponential backoff with jitter. The result is between half and all of a bound that doubles with each failure,
    /// so clients that failed together do not return together.
    /// </summary>
    public static TimeSpan ComputeBackoff(TimeSpan initial, TimeSpan max, int earlierFailures, Random random)
    {
        var bound = Math.Min(initial.TotalSeconds * Math.Pow(2, Math.Min(earlierFailures, 20)), max.TotalSeconds);
        return TimeSpan.FromSeconds(bound * (0.5 + (random.NextDouble() / 2)));
    }

    /// <summary>Whether a call that has been retried <paramref name="retryCount"/> times may try again.</summary>
    public bool AllowsRetry(int retryCount, TimeSpan remainingTime) =>
        retryCount < MaxRetries && remainingTime > MinTimeForAttempt;

    /// <summary>Returns the delay before a retry that has no deadline.</summary>
    public TimeSpan GetDelay(int retryCount) => ComputeBackoff(InitialDelay, MaxDelay, retryCount, Random);

    /// <summary>Returns the delay before a retry that <see cref="AllowsRetry"/> has allowed.</summary>
    public TimeSpan GetDelay(int retryCount, TimeSpan remainingTime) =>
        TimeSpan.FromTicks(Math.Min(GetDelay(retryCount).Ticks, (remainingTime - MinTimeForAttempt).Ticks));
}
