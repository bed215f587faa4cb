using Medallion.Threading;
using Ordo.Client;

namespace Ordo.DistributedLock;

/// <summary>Provides Ordo's locks through the interfaces of the DistributedLock library.</summary>
/// <remarks>This class is thread-safe. Every acquisition returns an <see cref="OrdoDistributedLockHandle"/>.</remarks>
public sealed class OrdoDistributedSynchronizationProvider : IDistributedLockProvider, IDistributedSemaphoreProvider
{
    private readonly IOrdoClient _client;
    private readonly LockOptions _options;

    /// <summary>Creates a provider without contacting the cluster.</summary>
    /// <param name="client">The client. The provider does not dispose of it.</param>
    /// <param name="options">
    /// The TTL and the value of all locks, or null for the defaults. <see cref="LockOptions.MaxHolders"/> is ignored.
    /// </param>
    /// <exception cref="ArgumentNullException"><paramref name="client"/> is null.</exception>
    public OrdoDistributedSynchronizationProvider(IOrdoClient client, LockOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
        _options = options ?? new LockOptions();
    }

    /// <summary>Returns a lock, without contacting the cluster or acquiring the lock.</summary>
    /// <param name="name">Any text. If it is not a valid name in Ordo, a valid name is derived from it.</param>
    /// <returns>The lock. Its <see cref="IDistributedLock.Name"/> is the name that it has in Ordo.</returns>
    /// <exception cref="ArgumentException">The name is null, or an option of the provider is invalid.</exception>
    public IDistributedLock CreateLock(string name) => Create(name, maxHolders: 1);

    /// <summary>Returns a semaphore, without contacting the cluster or acquiring the semaphore.</summary>
    /// <param name="name">Any text, as for <see cref="CreateLock"/>. Locks and semaphores share their names.</param>
    /// <param name="maxCount">The number of holders, from 1 to 1,000. All callers must use the same number.</param>
    /// <returns>The semaphore.</returns>
    /// <exception cref="ArgumentException">The name is null, or an option of the provider is invalid.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="maxCount"/> is out of range.</exception>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount) => Create(name, maxCount);

    private LockAdapter Create(string name, int maxHolders) =>
        new(_client.GetLock(LockNames.ToValidName(name), _options with { MaxHolders = maxHolders }), maxHolders);
}
