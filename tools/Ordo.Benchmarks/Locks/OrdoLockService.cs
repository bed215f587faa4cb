using Ordo.Cli.Bench;
using Ordo.Cli.Clients;
using Ordo.Client;

namespace Ordo.Benchmarks.Locks;

/// <summary>Uses Ordo's locks with their default options, through one client for each member.</summary>
internal sealed class OrdoLockService(IReadOnlyList<BenchMember> members) : ILockService, IAsyncDisposable
{
    private readonly OrdoClient[] _clients =
    [
        .. members.Select(member => ClientFactory.CreateWithSessions(member.Connection)),
    ];

    public string Name => "ordo";

    public Task<AcquireLock> PrepareCallerAsync(int caller, string lockName)
    {
        var handle = _clients[caller % _clients.Length].GetLock(lockName);
        return Task.FromResult<AcquireLock>(async () => await handle.AcquireAsync());
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));
}
