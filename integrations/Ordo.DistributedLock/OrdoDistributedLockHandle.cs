using Medallion.Threading;
using Ordo.Client;

namespace Ordo.DistributedLock;

/// <summary>One acquisition of a lock or semaphore. Cast a handle to this type to get its fencing token.</summary>
public sealed class OrdoDistributedLockHandle : IDistributedSynchronizationHandle
{
    private readonly IHeldLock _held;
    private volatile bool _isDisposed;

    internal OrdoDistributedLockHandle(IHeldLock held) => _held = held;

    /// <summary>Gets the fencing token. It is greater than the tokens of all earlier holders of this lock.</summary>
    public long Token => _held.Token;

    /// <summary>Gets the condition that makes a write to Ordo fail once this lock is lost or released.</summary>
    public LockFence Fence => _held.Fence;

    /// <summary>Gets a token that is canceled if the lock is lost. Releasing the lock does not cancel it.</summary>
    /// <exception cref="ObjectDisposedException">The handle has been disposed.</exception>
    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _held.Lost;
        }
    }

    /// <summary>Releases the lock like <see cref="DisposeAsync"/>, and blocks until that has completed.</summary>
    public void Dispose() => Blocking.Run(DisposeAsync);

    /// <summary>Releases the lock. This never throws, and further calls have no effect.</summary>
    /// <returns>A task that completes after the release. During an outage, it can complete earlier.</returns>
    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        return _held.DisposeAsync();
    }
}
