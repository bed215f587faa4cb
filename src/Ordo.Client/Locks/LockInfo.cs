namespace Ordo.Client;

/// <summary>The state of a lock.</summary>
public sealed record LockInfo
{
    /// <summary>The name of the lock.</summary>
    public required string Name { get; init; }

    /// <summary>How many leases may hold the lock at once, or null if the lock is not in use.</summary>
    public int? MaxHolders { get; init; }

    /// <summary>The holders, in the order of their tokens.</summary>
    public IReadOnlyList<LockParticipantInfo> Holders { get; init; } = [];

    /// <summary>The first 100 waiters, in the order in which they will be served.</summary>
    public IReadOnlyList<LockParticipantInfo> Waiters { get; init; } = [];

    /// <summary>The number of holders.</summary>
    public int HolderCount { get; init; }

    /// <summary>The number of waiters.</summary>
    public int WaiterCount { get; init; }

    /// <summary>
    /// The number of former holders whose leases were revoked. They count against the limit until their TTL has passed.
    /// </summary>
    public int RevokedHolderCount { get; init; }

    /// <summary>
    /// Gets the number of former holders whose <see cref="LockOptions.HoldAtLeast"/> has not passed. They count against
    /// the limit.
    /// </summary>
    public int ReservationCount { get; init; }

    /// <summary>Gets when the first reservation ends according to the cluster's clock, or null.</summary>
    public DateTimeOffset? ReservedUntil { get; init; }
}

/// <summary>A lease that holds a lock or waits for it.</summary>
public sealed record LockParticipantInfo
{
    /// <summary>The ID of the lease.</summary>
    public long LeaseId { get; init; }

    /// <summary>The fencing token, or null for a waiter.</summary>
    public long? Token { get; init; }

    /// <summary>The participant's <see cref="LockOptions.Value"/>.</summary>
    public required string Value { get; init; }

    /// <summary>An estimate of the time until the lease expires, or null. Use it only for display.</summary>
    public TimeSpan? RemainingTtl { get; init; }
}
