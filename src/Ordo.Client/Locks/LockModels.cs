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
    /// <remarks>A higher limit makes the lock a semaphore. All holders and waiters must use the same limit.</remarks>
    public int Limit { get; init; } = 1;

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

/// <summary>The state of a lock.</summary>
/// <param name="Name">The name of the lock.</param>
/// <param name="Limit">How many leases may hold the lock at once, or 0 if the lock is not in use.</param>
/// <param name="Holders">The holders, in the order of their tokens.</param>
/// <param name="Waiters">The first 100 waiters, in the order in which they will be served.</param>
/// <param name="HolderCount">The number of holders.</param>
/// <param name="WaiterCount">The number of waiters.</param>
/// <param name="RevokedHolderCount">
/// The number of former holders whose leases were revoked. They count against the limit until their TTL has passed.
/// </param>
public sealed record LockInfo(
    string Name,
    int Limit,
    IReadOnlyList<LockParticipantInfo> Holders,
    IReadOnlyList<LockParticipantInfo> Waiters,
    int HolderCount,
    int WaiterCount,
    int RevokedHolderCount
)
{
    /// <summary>
    /// Gets the number of former holders whose <see cref="LockOptions.HoldAtLeast"/> has not passed. They count against
    /// the limit.
    /// </summary>
    public int ReservationCount { get; init; }

    /// <summary>Gets when the first reservation ends according to the cluster's clock, or null.</summary>
    public DateTimeOffset? ReservedUntil { get; init; }
}

/// <summary>A lease that holds a lock or waits for it.</summary>
/// <param name="LeaseId">The ID of the lease.</param>
/// <param name="Token">The fencing token, or 0 for a waiter.</param>
/// <param name="Value">The participant's <see cref="LockOptions.Value"/>.</param>
public sealed record LockParticipantInfo(long LeaseId, long Token, string Value);

/// <summary>A lease that has not ended.</summary>
/// <param name="Id">The ID of the lease.</param>
/// <param name="Ttl">How long the lease lasts without a keep-alive.</param>
/// <param name="User">The user who owns the lease, or null if there is no such user.</param>
/// <param name="LockCount">The number of locks that the lease holds or waits for.</param>
public sealed record LeaseInfo(long Id, TimeSpan Ttl, string? User, int LockCount);
