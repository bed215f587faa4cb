using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Ordo.Server.Tests.Multiplexing;

/// <summary>Tests the negotiation of HTTP/1.1 and HTTP/2 in the TLS handshake (ALPN, RFC 7301).</summary>
public sealed class TlsProtocolNegotiationTests : IDisposable
{
    private readonly X509Certificate2 _serverCertificate = CreateSelfSignedCertificate();

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _serverCertificate.Dispose();

    [Fact]
    public async Task Each_client_gets_its_requested_protocol()
    {
        await using var server = await StartTlsServerAsync();
        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = CreateClientTlsOptions() });
        var responses = new List<string>();
        foreach (
            var version in new[]
            {
                HttpVersion.Version11,
                HttpVersion.Version20,
                HttpVersion.Version11,
                HttpVersion.Version20,
            }
        )
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"https://{server.ListenEndPoint}/")
            {
                Version = version,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            using var response = await client.SendAsync(request, TestCancellationToken);
            responses.Add(await response.Content.ReadAsStringAsync(TestCancellationToken));
        }

        Assert.Equal(["HTTP/1.1", "HTTP/2", "HTTP/1.1", "HTTP/2"], responses);
        Assert.Empty(server.LoggedErrors);
    }

    [Theory]
    [InlineData(new[] { "http/1.1" }, "http/1.1")]
    [InlineData(new[] { "h2" }, "h2")]
    [InlineData(new[] { "http/1.1", "h2" }, "h2")]
    [InlineData(new string[0], "")]
    public async Task ALPN_selects_an_offered_protocol_and_prefers_HTTP_2(string[] offered, string expected)
    {
        await using var server = await StartTlsServerAsync();
        using var stream = await OpenUnauthenticatedSslStreamAsync(server);
        var options = CreateClientTlsOptions();
        options.ApplicationProtocols =
            offered.Length == 0 ? null : [.. offered.Select(name => new SslApplicationProtocol(name))];
        await stream.AuthenticateAsClientAsync(options, TestCancellationToken);
        Assert.Equal(expected, stream.NegotiatedApplicationProtocol.ToString());
    }

    [Fact]
    public async Task Handshake_fails_when_no_supported_protocol_is_offered()
    {
        await using var server = await StartTlsServerAsync();
        using var stream = await OpenUnauthenticatedSslStreamAsync(server);
        var options = CreateClientTlsOptions();
        options.ApplicationProtocols = [new SslApplicationProtocol("spdy/3")];
        await Assert.ThrowsAsync<AuthenticationException>(() =>
            stream.AuthenticateAsClientAsync(options, TestCancellationToken)
        );
    }

    [Fact]
    public async Task Rejects_a_cleartext_connection_without_affecting_others()
    {
        await using var server = await StartTlsServerAsync();
        using (var connection = await server.OpenRawConnectionAsync())
        {
            await connection.SendAsync("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
            Assert.StartsWith("HTTP/1.1 400 ", await connection.ReceiveAsync(100), StringComparison.Ordinal);
        }

        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = CreateClientTlsOptions() });
        Assert.Equal(
            "HTTP/1.1",
            await client.GetStringAsync(new Uri($"https://{server.ListenEndPoint}/"), TestCancellationToken)
        );
        Assert.Empty(server.LoggedErrors);
    }

    [Fact]
    public async Task Connection_limit_applies_to_TLS_connections()
    {
        await using var server = await StartTlsServerAsync(maxConnections: 1);
        using var first = await server.OpenRawConnectionAsync();
        using var second = await OpenUnauthenticatedSslStreamAsync(server);
        await second.AuthenticateAsClientAsync(CreateClientTlsOptions(), TestCancellationToken);
        await first.AssertAbortedAsync();
        Assert.Equal(1, server.Limiter.ClosedCount);
    }

    private static SslClientAuthenticationOptions CreateClientTlsOptions() =>
        new()
        {
            TargetHost = "localhost",
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate?.Subject == "CN=localhost",
        };

    private static async Task<SslStream> OpenUnauthenticatedSslStreamAsync(MultiProtocolPortHarness server)
    {
        var socket = new System.Net.Sockets.Socket(
            System.Net.Sockets.SocketType.Stream,
            System.Net.Sockets.ProtocolType.Tcp
        );
        await socket.ConnectAsync(server.ListenEndPoint, TestCancellationToken);
        return new SslStream(new System.Net.Sockets.NetworkStream(socket, ownsSocket: true));
    }

    private static X509Certificate2 CreateSelfSignedCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    private Task<MultiProtocolPortHarness> StartTlsServerAsync(int maxConnections = 100)
    {
        // The first certificate chain of a process loads the system's root certificates, which is slow on a busy
        // machine. Build the chain before the handshake, because Kestrel times the handshake with the real clock.
        var context = SslStreamCertificateContext.Create(
            _serverCertificate,
            additionalCertificates: null,
            offline: true
        );
        return MultiProtocolPortHarness.StartAsync(
            maxConnections,
            tls: new TlsHandshakeCallbackOptions
            {
                OnConnection = _ =>
                    ValueTask.FromResult(new SslServerAuthenticationOptions { ServerCertificateContext = context }),
            }
        );
    }
}
