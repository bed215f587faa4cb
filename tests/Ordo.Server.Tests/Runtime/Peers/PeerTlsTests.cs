using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Members authenticate each other with certificates from the same CA.</summary>
public sealed class PeerTlsTests
{
    private const string ServerHostName = "ordo2";

    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private static readonly X509Certificate2 ClusterCaCertificate = TestCertificates.CreateCa("ours");

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Members_with_the_same_CA_trust_each_other()
    {
        var (error, isAccepted) = await PerformMutualTlsHandshakeAsync(
            IssueMemberCertificates(ClusterCaCertificate, ServerHostName, Now.AddDays(1)),
            IssueMemberCertificates(ClusterCaCertificate, "ordo1", Now.AddDays(1))
        );
        Assert.Equal((null, true), (error, isAccepted));
    }

    [Fact]
    public async Task Invalid_server_certificate_is_reported_with_the_reason()
    {
        var dialer = IssueMemberCertificates(ClusterCaCertificate, "ordo1", Now.AddDays(1));
        Assert.Equal(
            "its certificate is not valid for the host name ordo2.",
            (
                await PerformMutualTlsHandshakeAsync(
                    IssueMemberCertificates(ClusterCaCertificate, "ordo3", Now.AddDays(1)),
                    dialer
                )
            ).Error
        );
        Assert.Equal(
            "its certificate has expired, or is not valid yet.",
            (
                await PerformMutualTlsHandshakeAsync(
                    IssueMemberCertificates(ClusterCaCertificate, ServerHostName, Now.AddDays(-1)),
                    dialer
                )
            ).Error
        );
        Assert.Equal(
            "its certificate was not issued by this cluster's CA (tls:ca).",
            (
                await PerformMutualTlsHandshakeAsync(
                    IssueMemberCertificates(TestCertificates.CreateCa("theirs"), ServerHostName, Now.AddDays(1)),
                    dialer
                )
            ).Error
        );
    }

    [Fact]
    public async Task Rejects_untrusted_expired_and_user_certificates()
    {
        Assert.False(
            (
                await PerformMutualTlsHandshakeAsync(
                    IssueMemberCertificates(ClusterCaCertificate, ServerHostName, Now.AddDays(1)),
                    IssueMemberCertificates(TestCertificates.CreateCa("theirs"), "ordo1", Now.AddDays(1)),
                    trustedCa: ClusterCaCertificate
                )
            ).IsAccepted
        );
        Assert.False(
            (
                await PerformMutualTlsHandshakeAsync(
                    IssueMemberCertificates(ClusterCaCertificate, ServerHostName, Now.AddDays(1)),
                    IssueMemberCertificates(ClusterCaCertificate, "ordo1", Now.AddDays(-1))
                )
            ).IsAccepted
        );
        Assert.False(
            (
                await PerformMutualTlsHandshakeAsync(
                    IssueMemberCertificates(ClusterCaCertificate, ServerHostName, Now.AddDays(1)),
                    IssueMemberCertificates(ClusterCaCertificate, "shop", Now.AddDays(1), isUser: true)
                )
            ).IsAccepted
        );
    }

    /// <summary>
    /// Connects two members. Returns the dialer's error, if any, and whether the acceptor completed the handshake.
    /// </summary>
    private static async Task<(string? Error, bool IsAccepted)> PerformMutualTlsHandshakeAsync(
        MemberCertificates acceptor,
        MemberCertificates dialer,
        X509Certificate2? trustedCa = null
    )
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var accepting = TryAcceptTlsConnectionAsync(listener, acceptor);
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, TestCancellationToken);
        string? error = null;
        try
        {
            await using var tlsStream = await PeerTls.AuthenticateAsClientAsync(
                client.GetStream(),
                ServerHostName,
                trustedCa is null ? dialer : dialer with { CaCertificates = [trustedCa] },
                TestCancellationToken
            );
            return (null, await accepting);
        }
        catch (IOException failure)
        {
            error = failure.Message;
        }

        return (error, await accepting);
    }

    private static async Task<bool> TryAcceptTlsConnectionAsync(TcpListener listener, MemberCertificates certificates)
    {
        using var client = await listener.AcceptTcpClientAsync(TestCancellationToken);
        await using var tlsStream = new SslStream(client.GetStream());
        try
        {
            await tlsStream.AuthenticateAsServerAsync(
                certificates.CreateTlsServerOptions(requireMember: true),
                TestCancellationToken
            );
            return true;
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException)
        {
            return false;
        }
    }

    private static MemberCertificates IssueMemberCertificates(
        X509Certificate2 ca,
        string host,
        DateTimeOffset notAfter,
        bool isUser = false
    )
    {
        string[] usages = isUser
            ? [TestCertificates.ClientUsage]
            : [TestCertificates.ClientUsage, TestCertificates.ServerUsage];
        var certificate = TestCertificates.Issue(ca, name: host, host, usages, notAfter);
        return new MemberCertificates(SslStreamCertificateContext.Create(certificate, [], offline: true), [ca]);
    }
}
