using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Etcd;

/// <summary>Runs a member on an existing etcd cluster.</summary>
internal sealed class EtcdBackendProvider(EtcdOptions options) : ILogBackendProvider
{
    public ILogBackendFactory Factory { get; } = new EtcdLogBackendFactory();

    public IReadOnlyList<string> Endpoints => options.Servers;

    public IExternalLog OpenExternalLog(ExternalLogContext context) => new EtcdExternalLog(options, context);

    public Task<string?> TerminateClusterAsync(Guid clusterId, TimeProvider clock) =>
        EtcdClusterTerminator.TerminateAsync(options, clusterId, clock);

    public ILogBackendDriver StartDriver(LogBackendContext context, RecoveredState recovered) =>
        new EtcdDriver(options, context, recovered);
}
