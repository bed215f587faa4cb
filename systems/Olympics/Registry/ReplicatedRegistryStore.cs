using Ordo.Client;
using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Registry;

internal sealed class ReplicatedRegistryState : RegistryState, IReplicatedState<RegistryChange, string?>;

/// <summary>Keeps the registry in Ordo, so that it does not depend on any single server.</summary>
internal sealed class ReplicatedRegistryStore(IReplica<ReplicatedRegistryState> replica) : IRegistryStore
{
    public T Read<T>(Func<RegistryState, T> read) => replica.Read(read);

    public Task<string?> SubmitAsync(RegistryChange change) => replica.SubmitAsync(change);

    public async Task SyncAsync() => await replica.SyncAsync();
}
