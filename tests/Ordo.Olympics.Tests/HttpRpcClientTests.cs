using System.Net;
using System.Net.Sockets;
using Ordo.Olympics.Api;

namespace Ordo.Olympics.Tests;

public sealed class HttpRpcClientTests
{
    /// <summary>
    /// HttpClient throws different exceptions depending on when a connection is reset. The test sends many requests to
    /// cover the different timings.
    /// </summary>
    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Connection_reset_is_treated_as_no_response()
    {
        using var listener = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        listener.Start();
        _ = AcceptAndResetConnectionsAsync(listener);
        using var peerClient = new HttpRpcClient();
        for (var request = 0; request < 3000; request++)
        {
            Assert.Null(
                await peerClient.CallAsync(
                    $"{listener.LocalEndpoint}",
                    "getClock/0",
                    TestContext.Current.CancellationToken
                )
            );
        }
    }

    /// <summary>Runs until the listener is disposed.</summary>
    private static async Task AcceptAndResetConnectionsAsync(TcpListener listener)
    {
        while (true)
        {
            using var connection = await listener.AcceptSocketAsync();
            connection.Close(timeout: 0);
        }
    }
}
