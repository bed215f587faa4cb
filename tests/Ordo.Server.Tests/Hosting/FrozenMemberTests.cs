using System.Net;
using System.Net.Sockets;
using Ordo.Client;

namespace Ordo.Server.Tests.Hosting;

[Kind(TestKind.RealTime)]
public sealed class FrozenMemberTests
{
    [Fact]
    public async Task Client_does_not_wait_for_the_connect_timeout_of_a_frozen_member()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);

        // Like a frozen process, this listener completes TCP handshakes and never answers.
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        var options = new OrdoClientOptions
        {
            Endpoints = [$"{frozen.LocalEndpoint}", cluster.CreateApiClient(1).BaseAddress.Authority],
            Timeout = TimeSpan.FromSeconds(50),
            ConnectTimeout = TimeSpan.FromSeconds(60),
            UseSessions = false,
        };

        // Each client picks its first member at random. Its call would time out before the connection attempt does.
        await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(async _ =>
                {
                    await using var client = new OrdoClient(options);
                    Assert.Null(
                        await client.GetSequence("a").GetAsync(cancellationToken: TestContext.Current.CancellationToken)
                    );
                })
        );
    }
}
