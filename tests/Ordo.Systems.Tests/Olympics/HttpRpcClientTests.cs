using System.Net;
using System.Net.Sockets;
using Ordo.Systems.Olympics.Api;

namespace Ordo.Systems.Tests.Olympics;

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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_unanswered_request_is_resent_only_if_allowed(bool mayResend)
    {
        var stop = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        listener.Start();
        using var client = new HttpRpcClient(timeoutSeconds: 60);

        var call = client.CallAsync($"{listener.LocalEndpoint}", "ping", mayResend, stop);
        await ServeOneRequestAsync(listener, responds: false);
        _ = ServeOneRequestAsync(listener, responds: true);

        Assert.Equal(mayResend, await call is not null);
    }

    [Fact]
    public async Task A_pooled_connection_that_the_server_closed_does_not_fail_the_next_call()
    {
        var stop = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        listener.Start();
        using var client = new HttpRpcClient(timeoutSeconds: 60);
        for (var request = 0; request < 20; request++)
        {
            var serving = ServeOneRequestAsync(listener, responds: true);
            Assert.NotNull(await client.CallAsync($"{listener.LocalEndpoint}", "ping", mayResend: false, stop));
            await serving;
        }
    }

    /// <summary>Reads one request, and closes the connection without announcing it.</summary>
    private static async Task ServeOneRequestAsync(TcpListener listener, bool responds)
    {
        using var connection = await listener.AcceptTcpClientAsync();
        using var reader = new StreamReader(connection.GetStream());
        while (await reader.ReadLineAsync() is { Length: > 0 })
        {
            // An empty line ends the request.
        }

        if (responds)
        {
            await reader.BaseStream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"u8.ToArray());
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
