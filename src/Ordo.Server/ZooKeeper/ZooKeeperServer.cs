using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>Serves the connections of the ZooKeeper port.</summary>
internal sealed class ZooKeeperServer
{
    public ZooKeeperServer(
        MemberHost host,
        OrdoMemberOptions options,
        Authenticator authenticator,
        RequestMemoryLimiter memory,
        ILogger<ZooKeeperServer> log,
        CancellationToken stopping
    ) { }

    public Task ServeAsync(ConnectionContext connection) => Task.CompletedTask;
}
