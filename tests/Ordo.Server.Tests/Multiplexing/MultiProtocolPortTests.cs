using System.Net;
using System.Net.Sockets;
using Ordo.Server.Multiplexing;

namespace Ordo.Server.Tests.Multiplexing;

/// <summary>
/// Tests that one TCP port serves both HTTP/1.1 and HTTP/2. The HTTP/2 clients start directly with HTTP/2, without
/// negotiation.
/// </summary>
public sealed class MultiProtocolPortTests
{
    private const string Http1Request = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
    private const string Http1OkStatusLine = "HTTP/1.1 200 OK\r\n";

    [Fact]
    public async Task Serves_both_protocols_concurrently()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using var http1Client = server.CreateHttpClient(HttpVersion.Version11);
        using var http2Client = server.CreateHttpClient(HttpVersion.Version20);
        var responses = await Task.WhenAll(
            Enumerable
                .Range(0, 40)
                .Select(i =>
                    (i % 2 == 0 ? http1Client : http2Client).GetStringAsync("/", TestContext.Current.CancellationToken)
                )
        );
        Assert.Equal(Enumerable.Range(0, 40).Select(i => i % 2 == 0 ? "HTTP/1.1" : "HTTP/2"), responses);
        Assert.Empty(server.LoggedErrors);
    }

    [Fact]
    public async Task Listens_on_IPv4_and_IPv6_loopback_and_wildcard_addresses()
    {
        foreach (var address in new[] { IPAddress.Loopback, IPAddress.Any, IPAddress.IPv6Loopback, IPAddress.IPv6Any })
        {
            if (address.AddressFamily is AddressFamily.InterNetwork || Socket.OSSupportsIPv6)
            {
                await using var server = await MultiProtocolPortHarness.StartAsync(address);
                await AssertServesBothProtocolsAsync(server);
            }
        }
    }

    [Fact]
    public async Task Detects_the_protocol_when_bytes_arrive_one_at_a_time()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using var http1Connection = await server.OpenRawConnectionAsync();
        await http1Connection.SendByteByByteAsync(Http1Request);
        Assert.Equal(Http1OkStatusLine, await http1Connection.ReceiveAsync(Http1OkStatusLine.Length));
        using var http2Connection = await server.OpenRawConnectionAsync();
        await http2Connection.SendByteByByteAsync(RawTcpConnection.Http2Preface + RawTcpConnection.EmptySettingsFrame);
        Assert.Equal('\u0004', (await http2Connection.ReceiveAsync(9))[3]);
    }

    /// <summary>The first case is how nginx forwards <c>curl -X POST</c> by default.</summary>
    [Theory]
    [InlineData("POST /next HTTP/1.0\r\nHost: x\r\nConnection: close\r\n\r\n", "200 OK")]
    [InlineData("PUT /next HTTP/1.0\r\n\r\n", "200 OK")]
    [InlineData("GET /next HTTP/1.0\r\n\r\n", "200 OK")]
    [InlineData("POST /next HTTP/1.0\r\ncontent-length: 2\r\n\r\n{}", "200 OK")]
    [InlineData("POST /next HTTP/1.0\r\n\r\n{}", "400 Bad Request")] // The body has no declared length.
    public async Task HTTP_1_0_request_without_a_body_needs_no_content_length(string request, string status)
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using var connection = await server.OpenRawConnectionAsync();
        await connection.SendAsync(request);
        var expected = $"HTTP/1.1 {status}\r\n";
        Assert.Equal(expected, await connection.ReceiveAsync(expected.Length));
    }

    [Theory]
    [InlineData("")]
    [InlineData("P")]
    public async Task Closes_a_connection_that_stalls_for_10_seconds(string prefix)
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using var connection = await server.OpenRawConnectionAsync();
        await connection.SendAsync(prefix);
        await server.Clock.AdvanceToTimerAsync(TimeSpan.FromSeconds(10));
        await connection.AssertClosedAsync();
        await AssertServesBothProtocolsAsync(server);
        Assert.Empty(server.LoggedErrors);
    }

    [Theory]
    [InlineData("garbage\0\u0001\u0002\r\n\r\n")]
    [InlineData("\u0016\u0003\u0001\u0002\0\u0001\0\r\n\r\n")]
    public async Task Unrecognized_bytes_get_an_HTTP_1_client_error(string bytes)
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using var connection = await server.OpenRawConnectionAsync();
        await connection.SendAsync(bytes);
        Assert.StartsWith("HTTP/1.1 4", await connection.ReceiveAsync(10), StringComparison.Ordinal);
        await AssertServesBothProtocolsAsync(server);
    }

    [Fact]
    public async Task Garbage_after_the_preface_does_not_affect_other_connections()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using var connection = await server.OpenRawConnectionAsync();
        await connection.SendAsync(RawTcpConnection.Http2Preface + new string('x', 64));
        Assert.NotEmpty(await connection.ReceiveAsync(1));
        await AssertServesBothProtocolsAsync(server);
        Assert.Empty(server.LoggedErrors);
    }

    [Theory]
    [InlineData("")]
    [InlineData("PR")]
    public async Task Closes_immediately_when_the_client_closes_before_protocol_detection(string prefix)
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using var connection = await server.OpenRawConnectionAsync();
        await connection.SendAsync(prefix);
        connection.ShutdownSend();
        await connection.AssertClosedAsync();
    }

    [Fact]
    public async Task Reset_before_the_first_byte_releases_the_slot()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        for (var i = 0; i < 3; i++)
        {
            using var connection = await server.OpenRawConnectionAsync();
            await server.WaitForPendingConnectionsAsync(1);
            connection.CloseWithTcpReset();
            await server.WaitForPendingConnectionsAsync(0);
            await Eventually.TrueAsync("the slot is free", () => server.Limiter.AnonymousSlots.Held == 0);
        }

        Assert.Empty(server.LoggedErrors);
    }

    [Fact]
    public async Task Connection_limit_is_shared_by_both_protocols()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync(maxConnections: 2);
        using var http1Client = server.CreateHttpClient(HttpVersion.Version11);
        using var http2Client = server.CreateHttpClient(HttpVersion.Version20);
        await http1Client.GetStringAsync("/", TestContext.Current.CancellationToken);
        await http2Client.GetStringAsync("/", TestContext.Current.CancellationToken);
        using var third = await server.OpenRawConnectionAsync();
        await Eventually.TrueAsync("a connection is evicted", () => server.Limiter.ClosedCount == 1);
        Assert.Equal("HTTP/2", await http2Client.GetStringAsync("/", TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Stop_closes_pending_connections_and_frees_the_port()
    {
        var unobserved = new List<string>();
        void OnUnobservedException(object? sender, UnobservedTaskExceptionEventArgs args) =>
            unobserved.Add($"{args.Exception}");
        TaskScheduler.UnobservedTaskException += OnUnobservedException;
        await using (var server = await MultiProtocolPortHarness.StartAsync())
        {
            using var idleConnection = await server.OpenRawConnectionAsync();
            using var partialConnection = await server.OpenRawConnectionAsync();
            await partialConnection.SendAsync(RawTcpConnection.Http2Preface[..2]);
            await server.WaitForPendingConnectionsAsync(2);
            await server.StopAsync();
            using var listener = new TcpListener(server.ListenEndPoint);
            listener.Start();
            await server.WaitForPendingConnectionsAsync(0);
            await idleConnection.AssertClosedAsync();
            Assert.Empty(server.LoggedErrors);
        }

        GC.Collect();
        GC.WaitForPendingFinalizers();
        TaskScheduler.UnobservedTaskException -= OnUnobservedException;
        Assert.DoesNotContain(unobserved, failure =>
            failure.Contains(typeof(MultiProtocolPort).Namespace!, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Stop_waits_for_active_HTTP_2_requests()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using var client = server.CreateHttpClient(HttpVersion.Version20);
        var bodyGate = new TaskCompletionSource();
        using var content = new BlockingHttpContent(bodyGate.Task);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/")
        {
            Content = content,
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        using var response = await client.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            TestContext.Current.CancellationToken
        );
        var stopTask = server.StopAsync();
        await server.WaitUntilConnectionRefusedAsync();
        Assert.False(stopTask.IsCompleted);
        bodyGate.SetResult();
        Assert.Equal("HTTP/2rest", await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
        await stopTask;
        using var listener = new TcpListener(server.ListenEndPoint);
        listener.Start();
        Assert.Empty(server.LoggedErrors);
    }

    private static async Task AssertServesBothProtocolsAsync(MultiProtocolPortHarness server)
    {
        using var http1Client = server.CreateHttpClient(HttpVersion.Version11);
        using var http2Client = server.CreateHttpClient(HttpVersion.Version20);
        Assert.Equal("HTTP/1.1", await http1Client.GetStringAsync("/", TestContext.Current.CancellationToken));
        Assert.Equal("HTTP/2", await http2Client.GetStringAsync("/", TestContext.Current.CancellationToken));
    }

    /// <summary>A request body that is sent only after the given task completes.</summary>
    private sealed class BlockingHttpContent(Task gate) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.FlushAsync();
            await gate;
            await stream.WriteAsync("rest"u8.ToArray());
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
