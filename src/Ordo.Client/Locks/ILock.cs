namespace Ordo.Client;

/// <summary>A named lock that at most one caller holds at a time, among all clients of a cluster.</summary>
/// <remarks>
/// Waiters are served in order. The lock is not reentrant, so two calls in one process compete like calls in different
/// processes. Each acquisition uses a lease, which the client renews in the background. If the process dies, the lock
/// is released when the lease's time to live (TTL) has passed.
/// </remarks>
/// <example>
/// <code>
/// await using var held = await client.GetLock("nightly").AcquireAsync();
/// long id = await client.GetSequence("reports").WithFence(held.Fence).NextAsync();
/// await WriteReportAsync(id, held.Lost);
/// </code>
/// </example>
public interface ILock
{
    /// <summary>Gets the name of the lock.</summary>
    string Name { get; }

    /// <summary>Waits until the caller holds the lock.</summary>
    /// <remarks>
    /// Once the caller is in the queue, it keeps waiting through outages. If its lease ends during the wait, it rejoins
    /// the queue at the end with a new lease.
    /// </remarks>
    /// <param name="cancellationToken">Ends the wait and leaves the queue. It has no effect on a held lock.</param>
    /// <returns>The held lock. Dispose of it to release the lock.</returns>
    /// <exception cref="OrdoUnavailableException">
    /// The cluster was unavailable at the start or at the end of the wait.
    /// </exception>
    /// <exception cref="OrdoRejectedException">
    /// The user lacks the write permission, a quota is exhausted, or the lock is in use with another limit.
    /// </exception>
    Task<IHeldLock> AcquireAsync(CancellationToken cancellationToken = default);

    /// <summary>Acquires the lock if it is free, or becomes free within a given time.</summary>
    /// <param name="wait">How long to wait, or <see cref="Timeout.InfiniteTimeSpan"/>. The default is zero.</param>
    /// <param name="cancellationToken">Ends the wait and leaves the queue. It has no effect on a held lock.</param>
    /// <returns>The held lock, or null if others hold it. Dispose of the result to release the lock.</returns>
    /// <inheritdoc cref="AcquireAsync" path="/exception"/>
    Task<IHeldLock?> TryAcquireAsync(TimeSpan wait = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Ends the reservations that former holders have left with <see cref="LockOptions.HoldAtLeast"/>.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>A task that completes when the reservations have ended. Current holders are not affected.</returns>
    /// <exception cref="OrdoRejectedException">The user lacks the admin permission on the lock.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task DeleteReservationsAsync(CancellationToken cancellationToken = default);

    /// <summary>Reads who holds the lock and who waits for it.</summary>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The state of the lock. A lock that is not in use has no holders.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<LockInfo> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns the state of the lock now, and again whenever its holders have changed.</summary>
    /// <remarks>Brief holders can be skipped. While the cluster is unavailable, the enumeration waits.</remarks>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>An endless sequence of states.</returns>
    /// <exception cref="OrdoRejectedException">The user lacks the read permission.</exception>
    /// <exception cref="OrdoUnavailableException">The embedded member has stopped.</exception>
    IAsyncEnumerable<LockInfo> WatchAsync(CancellationToken cancellationToken = default);
}

/// <summary>One acquisition of a lock. Disposing of it releases the lock, and never throws.</summary>
/// <remarks>
/// <para>
/// The client has a deadline, which is 90 percent of the TTL after it sent the last keep-alive that the cluster has
/// acknowledged. The cluster waits for the whole TTL, so the deadline passes before anyone else can get the lock. The
/// difference covers clock drift and late timers.
/// </para>
/// <para>
/// A process can still be paused between checking <see cref="IsHeld"/> and acting. To make a write safe, send
/// <see cref="Fence"/> with it, or let your database check <see cref="Token"/>. See Burrows, "The Chubby lock service
/// for loosely-coupled distributed systems" (OSDI 2006), section 2.4.
/// </para>
/// </remarks>
public interface IHeldLock : IAsyncDisposable
{
    /// <summary>Gets the fencing token. It is greater than the tokens of all earlier holders of this lock.</summary>
    long Token { get; }

    /// <summary>Gets the condition that makes a write to Ordo fail once this lock is lost or released.</summary>
    LockFence Fence { get; }

    /// <summary>Gets the ID of the lease that holds the lock.</summary>
    long LeaseId { get; }

    /// <summary>Gets whether the lock is neither lost nor released. Once it is false, it stays false.</summary>
    /// <remarks>
    /// This reads the monotonic clock, so it is correct even if <see cref="Lost"/> has not fired yet.
    /// </remarks>
    bool IsHeld { get; }

    /// <summary>
    /// Gets a token that is canceled when the deadline passes, when the client learns that the lease has ended, or when
    /// the client is disposed. Releasing the lock does not cancel it.
    /// </summary>
    /// <remarks>Its callbacks run on a thread of their own, so they are on time even if the pool is blocked.</remarks>
    CancellationToken Lost { get; }
}
