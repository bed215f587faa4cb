namespace Ordo.Benchmarks.Locks;

/// <summary>Waits until one caller holds its lock. Disposing of the result releases the lock.</summary>
internal delegate Task<IAsyncDisposable> AcquireLock();

/// <summary>A system whose locks are measured.</summary>
internal interface ILockService
{
    string Name { get; }

    /// <summary>Does the setup for one caller, which is not measured.</summary>
    /// <param name="caller">The index of the caller. Callers are spread evenly over the servers.</param>
    Task<AcquireLock> PrepareCallerAsync(int caller, string lockName);
}
