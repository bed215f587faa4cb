namespace Ordo.Client;

/// <summary>The settings with which a lock is acquired.</summary>
public sealed record LockOptions
{
    /// <summary>The time to live of the lease, from 1 second to 1 hour. The default is 10 seconds.</summary>
    /// <remarks>
    /// Another process gets the lock at most about this long after the holder has died. With a short TTL, a healthy
    /// holder loses the lock more easily, for example during a network outage.
    /// </remarks>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How many callers may hold the lock at once, from 1 to 1,000. The default is 1.</summary>
    /// <remarks>A higher value makes the lock a semaphore. All holders and waiters must use the same value.</remarks>
    public int MaxHolders { get; init; } = 1;

    /// <summary>A text for observers, such as the holder's address. It can have up to 1,024 bytes in UTF-8.</summary>
    public string Value { get; init; } = "";

    /// <summary>How long the lock stays taken after it was acquired, up to 30 days. The default is zero.</summary>
    /// <remarks>
    /// <para>
    /// If the holder releases the lock or dies earlier, its fencing token ends as usual, but the lock stays reserved.
    /// With <see cref="ILock.TryAcquireAsync"/>, a job that several machines start at about the same time therefore
    /// runs at most once. ShedLock calls this option <c>lockAtLeastFor</c>.
    /// </para>
    /// <para>
    /// An outage could delay a request until another machine's reservation has ended. The call therefore fails with
    /// <see cref="OrdoUnavailableException"/> if it overruns its wait by half of this time, or by 2 seconds if that is
    /// longer. Choose at least twice the difference between the machines' start times, plus 4 seconds, because the
    /// cluster's clock advances in steps.
    /// </para>
    /// </remarks>
    public TimeSpan HoldAtLeast { get; init; }
}
