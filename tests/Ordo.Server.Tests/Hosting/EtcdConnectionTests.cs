using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Server.Etcd;
using Ordo.Server.Options;

namespace Ordo.Server.Tests.Hosting;

[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class EtcdConnectionTests
{
    [Fact]
    public async Task Call_after_a_timeout_connects_again_because_the_name_may_have_other_servers()
    {
        using var frozen = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        frozen.Start();
        var options = new EtcdOptions { Servers = [$"localhost:{((IPEndPoint)frozen.LocalEndpoint).Port}"] };
        var health = new EtcdHealthTracker(default, _ => { }, NullLogger.Instance);
        using var etcd = new EtcdConnection(
            options,
            health,
            TimeProvider.System,
            NullLogger.Instance,
            TestContext.Current.CancellationToken
        );

        // The pings of HTTP/2 would give up on the first connection only after about seven timeouts.
        List<Socket> accepted = [];
        for (var call = 0; call < 5 && accepted.Count < 2; call++)
        {
            Assert.Null(await etcd.RenewLeaseAsync(1));
            while (frozen.Pending())
            {
                accepted.Add(await frozen.AcceptSocketAsync(TestContext.Current.CancellationToken));
            }
        }

        accepted.ForEach(socket => socket.Dispose());
        Assert.True(accepted.Count >= 2, "The calls kept using the silent connection.");
    }
}
