using Ordo.Replication;

namespace Ordo.Server.Etcd;

/// <summary>
/// Describes the etcd backend, and creates the <see cref="EtcdLogBackend"/> for a member's event loop.
/// </summary>
internal sealed class EtcdLogBackendFactory : ILogBackendFactory
{
    public const string BackendName = "etcd";

    public string Name => BackendName;

    public bool StoresLogLocally => false;

    public string? LeaderTransferRejection => "A cluster on etcd has no leader, so there is no leadership to transfer.";

    public string DescribeBarrierTimeout(TimeSpan timeout) =>
        $"This member did not catch up with etcd within {timeout.TotalMilliseconds} ms, so it cannot serve requests. "
        + "If no other member is ready either, check that a quorum of the etcd servers is running.";

    public ILogBackend Create(LogBackendSetup setup) => new EtcdLogBackend(setup);
}
