using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Members show each other certificates of one authority.</summary>
public sealed class PeerTlsTests
{
    private const string Host = "ordo2";

    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private static readonly X509Certificate2 Ours = Authority("CN=ours");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Members_of_one_authority_believe_each_other()
    {
        var (theirs, asked) = await DialAsync(Of(Ours, Host, Now.AddDays(1)), Of(Ours, "ordo1", Now.AddDays(1)));
        Assert.Equal((null, true), (theirs, asked));
    }

    [Fact]
    public async Task A_certificate_that_is_of_no_use_is_told_in_one_sentence()
    {
        var ours = Of(Ours, "ordo1", Now.AddDays(1));
        Assert.Equal(
            "its certificate is for another name than ordo2.",
            (await DialAsync(Of(Ours, "ordo3", Now.AddDays(1)), ours)).Problem
        );
        Assert.Equal(
            "its certificate has expired, or is not valid yet.",
            (await DialAsync(Of(Ours, Host, Now.AddDays(-1)), ours)).Problem
        );
        Assert.Equal(
            "its certificate is not of this cluster's authority (tls:authority).",
            (await DialAsync(Of(Authority("CN=theirs"), Host, Now.AddDays(1)), ours)).Problem
        );
    }

    [Fact]
    public async Task Nobody_else_is_let_in()
    {
        Assert.False(
            (
                await DialAsync(
                    Of(Ours, Host, Now.AddDays(1)),
                    Of(Authority("CN=theirs"), "ordo1", Now.AddDays(1)),
                    believes: Ours
                )
            ).IsIn
        );
        Assert.False((await DialAsync(Of(Ours, Host, Now.AddDays(1)), Of(Ours, "ordo1", Now.AddDays(-1)))).IsIn);
        Assert.False(
            (await DialAsync(Of(Ours, Host, Now.AddDays(1)), Of(Ours, "shop", Now.AddDays(1), isUser: true))).IsIn
        );
    }

    /// <summary>One member dials another. Gives why it does not go on, and whether the other one lets it in.</summary>
    private static async Task<(string? Problem, bool IsIn)> DialAsync(
        MemberCertificates accepter,
        MemberCertificates dialer,
        X509Certificate2? believes = null
    )
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var accepting = AcceptAsync(listener, accepter);
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Token);
        string? problem = null;
        try
        {
            await using var secure = await PeerTls.DialAsync(
                client.GetStream(),
                Host,
                believes is null ? dialer : dialer with { Authority = [believes] },
                Token
            );
            return (null, await accepting);
        }
        catch (IOException failure)
        {
            problem = failure.Message;
        }

        return (problem, await accepting);
    }

    private static async Task<bool> AcceptAsync(TcpListener listener, MemberCertificates certificates)
    {
        using var client = await listener.AcceptTcpClientAsync(Token);
        await using var secure = new SslStream(client.GetStream());
        try
        {
            await secure.AuthenticateAsServerAsync(certificates.ForServer(fromMember: true), Token);
            return true;
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException)
        {
            return false;
        }
    }

    private static X509Certificate2 Authority(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: false,
                pathLengthConstraint: 0,
                critical: true
            )
        );
        return request.CreateSelfSigned(Now.AddDays(-10), Now.AddDays(10));
    }

    private static MemberCertificates Of(
        X509Certificate2 authority,
        string host,
        DateTimeOffset until,
        bool isUser = false
    )
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension(
                [new Oid("1.3.6.1.5.5.7.3.2"), .. isUser ? [] : new[] { new Oid("1.3.6.1.5.5.7.3.1") }],
                critical: false
            )
        );
        var certificate = request
            .Create(authority, Now.AddDays(-5), until, RandomNumberGenerator.GetBytes(8))
            .CopyWithPrivateKey(key);
        return new MemberCertificates(SslStreamCertificateContext.Create(certificate, [], offline: true), [authority]);
    }
}
