using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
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
        using var etcd = Connect(frozen);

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

    [Fact]
    public async Task Watch_ends_without_an_error_if_the_connection_breaks_while_its_request_is_sent()
    {
        // HTTP/2 lets a client send 65,535 bytes before the server allows more, so this request cannot be completed.
        var key = ByteString.CopyFrom(new byte[100_000]);
        var request = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key } };
        byte[] emptySettingsFrame = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        var cancellationToken = TestContext.Current.CancellationToken;
        using var server = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        server.Start();
        using var etcd = Connect(server);

        var responses = etcd.WatchAsync(request).ToListAsync(cancellationToken);
        using (var connection = await server.AcceptTcpClientAsync(cancellationToken))
        {
            var stream = connection.GetStream();
            await stream.WriteAsync(emptySettingsFrame, cancellationToken);
            await stream.ReadExactlyAsync(new byte[60_000], cancellationToken);
        }

        Assert.Empty(await responses);
    }

    private static EtcdConnection Connect(TcpListener server)
    {
        var options = new EtcdOptions { Servers = [$"localhost:{((IPEndPoint)server.LocalEndpoint).Port}"] };
        var health = new EtcdHealthTracker(default, _ => { }, NullLogger.Instance);
        return new EtcdConnection(
            options,
            health,
            TimeProvider.System,
            NullLogger.Instance,
            TestContext.Current.CancellationToken
        );
    }
}
