using Medallion.Threading.Postgres;

namespace Ordo.Benchmarks.Locks;

/// <summary>Uses DistributedLock.Postgres with its default options.</summary>
/// <remarks>The library takes advisory locks, which PostgreSQL neither writes to disk nor replicates.</remarks>
internal sealed class PostgresLockService(string connectionString) : ILockService
{
    public string Name => "postgres";

    public Task<AcquireLock> PrepareCallerAsync(int caller, string lockName)
    {
        var key = new PostgresAdvisoryLockKey(lockName, allowHashing: true);
        var handle = new PostgresDistributedLock(key, connectionString);
        return Task.FromResult<AcquireLock>(async () => await handle.AcquireAsync());
    }
}
