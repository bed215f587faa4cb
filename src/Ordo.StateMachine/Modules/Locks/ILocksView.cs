using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Read-only access to the locks. A lock exists only while it has a claim.</summary>
public interface ILocksView
{
    int Count { get; }

    /// <summary>The cluster time at which the next reservation ends, or null if no lock is reserved.</summary>
    long? NextSweepAtMs { get; }

    LockDescription? Find(string name);

    /// <summary>Returns the locks whose names follow <paramref name="after"/>, in ordinal order.</summary>
    IEnumerable<LockDescription> EnumerateAfter(string after);

    LockClaim? FindClaim(string name, ulong leaseId);

    /// <summary>Returns how many locks a lease holds or waits for.</summary>
    int CountClaims(ulong leaseId);
}

/// <summary>A lock with its holders and waiters.</summary>
/// <param name="Holders">The holders whose leases are valid, in the order of their tokens.</param>
/// <param name="RevokedHolderCount">
/// The number of former holders whose leases were revoked. They count against the limit until their TTL has passed.
/// </param>
/// <param name="Reservations">The former holders that keep the lock taken. They count against the limit.</param>
/// <param name="Waiters">The waiters in order. The sequence reads the live state, so it must not be kept.</param>
public sealed record LockDescription(
    string Name,
    int Limit,
    IReadOnlyList<LockClaim> Holders,
    int RevokedHolderCount,
    IReadOnlyList<LockClaim> Reservations,
    IEnumerable<LockClaim> Waiters,
    int WaiterCount
);

/// <summary>Adds the locks to <see cref="IStateView"/>.</summary>
public static class LocksViewExtensions
{
    extension(IStateView state)
    {
        public ILocksView Locks => state.GetView<ILocksView>();
    }
}
