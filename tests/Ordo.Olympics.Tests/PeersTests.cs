using System.Net;
using System.Net.Sockets;
using Ordo.Olympics.Api;

namespace Ordo.Olympics.Tests;

public sealed class PeersTests
{
    /// <summary>What HttpClient throws depends on when the reset arrives, so the test sends many requests.</summary>
    [Fact]
    [Tier(TestTier.Integration)]
    public async Task A_peer_that_resets_the_connection_counts_as_not_answering()
    {
        using var listener = new TcpListener(IPAddress.Loopback, FreePorts.Tcp());
        listener.Start();
        _ = ResetConnectionsAsync(listener);
        using var peers = new Peers();
        for (var request = 0; request < 3000; request++)
        {
            Assert.Null(
                await peers.AskAsync($"{listener.LocalEndpoint}", "getClock/0", TestContext.Current.CancellationToken)
            );
        }
    }

    /// <summary>Runs until the listener is disposed.</summary>
    private static async Task ResetConnectionsAsync(TcpListener listener)
    {
        while (true)
        {
            using var connection = await listener.AcceptSocketAsync();
            connection.Close(timeout: 0);
        }
    }
}
