using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Backends.Etcd;

/// <summary>Runs a member on an existing etcd cluster.</summary>
internal sealed class EtcdBackendProvider(EtcdBackendOptions options, string clusterName) : ILogBackendProvider
{
    public ILogBackendFactory Factory { get; } = new EtcdLogBackendFactory(clusterName);

    public IReadOnlyList<string> Endpoints => options.ServerAddresses;

    public ILogBackendDriver StartDriver(LogBackendContext context, RecoveredState recovered) =>
        new EtcdDriver(options, context, recovered);
}
