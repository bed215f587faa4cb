using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.Server.Options;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Malformed and unusual requests get a response and do not affect other connections.</summary>
public sealed class RawHttpTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    [Theory]
    [InlineData("garbage\0\u0001\u0002\r\n\r\n")]
    [InlineData("POST /v1/sequences/a%00b/next HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n")]
    [InlineData("POST /v1/sequences/a/next HTTP/1.1\r\nHost: localhost\r\nContent-Length: -1\r\n\r\n")]
    [InlineData(
        "POST /v1/sequences/a/next HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\nConnection: close\r\nIdempotency-Key: \r\n\r\n"
    )]
    [InlineData(
        "POST /v1/sequences/a/next HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\nnot a chunk\r\n\r\n"
    )]
    public async Task Malformed_request_gets_400(string request)
    {
        Assert.StartsWith(
            "HTTP/1.1 400 ",
            await SendRawAndReadUntilClosedAsync(member.ApiPort, request),
            StringComparison.Ordinal
        );
        Assert.Equal(HttpStatusCode.OK, (await member.Api.PostAsync("/v1/sequences/a/next")).Status);
    }

    [Theory]
    [InlineData("HTTP/1.1 431 ", 20_000, 0)]
    [InlineData("HTTP/1.1 414 ", 0, 17_000)]
    public async Task Rejects_oversized_headers_and_request_lines(
        string expectedStatusLine,
        int headerBytes,
        int lineBytes
    )
    {
        var request =
            $"GET /{new string('a', lineBytes)} HTTP/1.1\r\nHost: localhost\r\nX-Long: {new string('b', headerBytes)}\r\n\r\n";
        Assert.StartsWith(
            expectedStatusLine,
            await SendRawAndReadUntilClosedAsync(member.ApiPort, request),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Accepts_an_empty_chunked_body()
    {
        const string Request =
            "POST /v1/sequences/chunked/next HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nTransfer-Encoding: chunked\r\nContent-Type: text/plain\r\n\r\n0\r\n\r\n";
        Assert.EndsWith(
            """{"name":"chunked","first":1,"last":1}""",
            await SendRawAndReadUntilClosedAsync(member.ApiPort, Request),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Rejects_a_chunked_body_over_the_size_limit()
    {
        var request =
            "PUT /v1/sequences/a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nTransfer-Encoding: chunked\r\nContent-Type: application/json\r\n\r\n"
            + $"10001\r\n{new string(' ', 0x10001)}\r\n0\r\n\r\n";
        var response = await SendRawAndReadUntilClosedAsync(member.ApiPort, request);
        Assert.StartsWith("HTTP/1.1 413 ", response, StringComparison.Ordinal);
        Assert.Contains("\"invalid\"", response, StringComparison.Ordinal);
        Assert.Contains("65536", response, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/console/app.js")]
    [InlineData("/health/live")]
    [InlineData("/health/ready")]
    [InlineData("/metrics")]
    [InlineData("/openapi/v1.json")]
    [InlineData("/v1/cluster")]
    [InlineData("/v1/sequences")]
    [InlineData("/v1/sequences/a")]
    [InlineData("/v1/sequences/nobody")]
    [InlineData("/v1/sequences/a/keys/k")]
    public async Task HEAD_returns_the_same_headers_as_GET_and_no_body(string path)
    {
        await member.Api.PostAsync("/v1/sequences/a/next", ("Idempotency-Key", "k"));
        var (headers, body) = SplitHeadersAndBody(
            await SendRawAndReadUntilClosedAsync(
                member.ApiPort,
                $"HEAD {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
            )
        );
        var (getHeaders, getBody) = SplitHeadersAndBody(
            await SendRawAndReadUntilClosedAsync(
                member.ApiPort,
                $"GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
            )
        );
        Assert.Equal(GetStableHeaders(getHeaders), GetStableHeaders(headers));
        Assert.NotEmpty(getBody);
        Assert.Empty(body);
    }

    [Theory]
    [InlineData("OPTIONS / HTTP/1.0\r\n\r\n")]
    [InlineData("OPTIONS /health/live HTTP/1.0\r\n\r\n")]
    [InlineData("OPTIONS * HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")]
    public async Task A_health_check_may_use_OPTIONS(string request)
    {
        var response = await SendRawAndReadUntilClosedAsync(member.ApiPort, request);
        Assert.StartsWith("HTTP/1.1 200 ", response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_OPTIONS_check_of_readiness_fails_without_a_quorum()
    {
        await using var cluster = new TestCluster(3);
        await cluster.StartMemberAsync(1);
        var response = await cluster.Clock.RunUntilAsync(
            SendRawAndReadUntilClosedAsync(
                cluster.MemberConfigEntries[0].ApiPort,
                "OPTIONS /health/ready HTTP/1.0\r\n\r\n"
            )
        );
        Assert.StartsWith("HTTP/1.1 503 ", response, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "CONNECT localhost:80 HTTP/1.1\r\nHost: localhost:80\r\nConnection: close\r\n\r\n",
        "The CONNECT request has no URL path. See /openapi/v1.json for the available requests."
    )]
    public async Task Request_without_a_path_gets_a_descriptive_error(string request, string detail)
    {
        Assert.Contains(
            $"\"{detail}\"",
            await SendRawAndReadUntilClosedAsync(member.ApiPort, request),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Garbage_on_the_peer_port_gets_a_response_and_a_closed_connection()
    {
        Assert.NotEmpty(
            await SendRawAndReadUntilClosedAsync(member.PeerPort, "GET / HTTP/1.1\r\n\r\n" + new string('x', 100))
        );
        Assert.Equal(HttpStatusCode.OK, (await member.Api.PostAsync("/v1/sequences/a/next")).Status);
    }

    [Fact]
    public async Task Silent_connections_over_the_limit_displace_only_each_other()
    {
        await using var cluster = new TestCluster(1)
        {
            ConfigureOptions = options => options with { MaxConnections = 3 },
        };
        await cluster.StartMemberAsync(1);
        using var first = await ConnectToApiPortAsync(cluster.MemberConfigEntries[0]);
        using var second = await ConnectToApiPortAsync(cluster.MemberConfigEntries[0]);
        await AssertGetSucceedsAsync(first, "/v1/cluster", "leader");
        await AssertGetSucceedsAsync(second, "/v1/cluster", "leader");
        using var third = await ConnectToApiPortAsync(cluster.MemberConfigEntries[0]);
        using var fourth = await ConnectToApiPortAsync(cluster.MemberConfigEntries[0]);
        await Eventually.TrueAsync("the third connection is closed", () => third.Poll(0, SelectMode.SelectRead));
        await AssertGetSucceedsAsync(first);
        await AssertGetSucceedsAsync(second, "/metrics", "\nordo_connections_rejected_total{} 1\n");
    }

    private static (string Head, string Body) SplitHeadersAndBody(string response) =>
        response.Split("\r\n\r\n", 2) is [var headers, var body] ? (headers, body) : (response, "");

    /// <summary>
    /// Returns the header lines except Date and Transfer-Encoding, which can differ between GET and HEAD.
    /// </summary>
    private static IEnumerable<string> GetStableHeaders(string headers) =>
        headers
            .Split("\r\n")
            .Where(line =>
                !line.StartsWith("Date:", StringComparison.Ordinal)
                && !line.StartsWith("Last-Modified:", StringComparison.Ordinal)
                && !line.StartsWith("Transfer-Encoding:", StringComparison.Ordinal)
            );

    private static async Task<Socket> ConnectToApiPortAsync(ClusterFileMember member)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, member.ApiPort, TestContext.Current.CancellationToken);
        return socket;
    }

    /// <summary>Sends a GET request and reads until the expected text arrives. The connection stays open.</summary>
    private static async Task AssertGetSucceedsAsync(
        Socket socket,
        string path = "/health/live",
        string expectedText = "{\"status\":\"live\"}"
    )
    {
        await socket.SendAsync(
            Encoding.Latin1.GetBytes($"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n"),
            TestContext.Current.CancellationToken
        );
        var response = "";
        var buffer = new byte[4096];
        while (!response.Contains(expectedText, StringComparison.Ordinal))
        {
            var count = await socket.ReceiveAsync(buffer, TestContext.Current.CancellationToken);
            Assert.True(count > 0, $"The response ended without {expectedText}: {response}");
            response += Encoding.Latin1.GetString(buffer, 0, count);
        }
    }

    /// <summary>Sends a raw request and returns everything received until the server closes the connection.</summary>
    private static async Task<string> SendRawAndReadUntilClosedAsync(int port, string request)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
        await socket.SendAsync(Encoding.Latin1.GetBytes(request), TestContext.Current.CancellationToken);
        var response = new StringBuilder();
        var buffer = new byte[4096];
        try
        {
            while (await socket.ReceiveAsync(buffer, TestContext.Current.CancellationToken) is > 0 and var count)
            {
                response.Append(Encoding.Latin1.GetString(buffer, 0, count));
            }
        }
        catch (SocketException failure)
            when (failure.SocketErrorCode == SocketError.ConnectionReset && response.Length > 0)
        {
            // The server resets the connection if it closes the socket with unread request bytes. The response has
            // already arrived by then, so ignore the error and return the response.
        }

        return response.ToString();
    }
}
