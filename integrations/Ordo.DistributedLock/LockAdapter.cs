using Medallion.Threading;
using Ordo.Client;

namespace Ordo.DistributedLock;

/// <summary>Adapts an Ordo lock to the lock and semaphore interfaces, which have the same methods.</summary>
/// <remarks>As in the library's own providers, an invalid timeout throws before a task is returned.</remarks>
internal sealed class LockAdapter(ILock inner, int maxCount) : IDistributedLock, IDistributedSemaphore
{
    public string Name => inner.Name;

    public int MaxCount => maxCount;

    public IDistributedSynchronizationHandle Acquire(
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) => Blocking.Run(() => AcquireAsync(timeout, cancellationToken));

    public IDistributedSynchronizationHandle? TryAcquire(
        TimeSpan timeout = default,
        CancellationToken cancellationToken = default
    ) => Blocking.Run(() => TryAcquireAsync(timeout, cancellationToken));

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    ) => AcquireOrThrowAsync(ToWait(timeout ?? Timeout.InfiniteTimeSpan), cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default,
        CancellationToken cancellationToken = default
    ) => AcquireOrNullAsync(ToWait(timeout), cancellationToken);

    private static TimeSpan ToWait(TimeSpan timeout)
    {
        var milliseconds = (long)timeout.TotalMilliseconds;
        return milliseconds is >= Timeout.Infinite and <= int.MaxValue
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new ArgumentOutOfRangeException(
                nameof(timeout),
                $"Invalid timeout {timeout}. Use 0 to {int.MaxValue} milliseconds, or Timeout.InfiniteTimeSpan."
            );
    }

    private async ValueTask<IDistributedSynchronizationHandle> AcquireOrThrowAsync(
        TimeSpan wait,
        CancellationToken cancellationToken
    ) =>
        await AcquireOrNullAsync(wait, cancellationToken).ConfigureAwait(false)
        ?? throw new TimeoutException($"The lock '{Name}' did not become free within {wait.TotalSeconds} s.");

    private async ValueTask<IDistributedSynchronizationHandle?> AcquireOrNullAsync(
        TimeSpan wait,
        CancellationToken cancellationToken
    )
    {
        var held = await inner.TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);
        return held is null ? null : new OrdoDistributedLockHandle(held);
    }
}
