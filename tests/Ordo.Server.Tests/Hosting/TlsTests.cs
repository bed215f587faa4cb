using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Ordo.Protocol.V1;
using Ordo.Server.Options;

namespace Ordo.Server.Tests.Hosting;

/// <summary>A member with a certificate: what its API port speaks, and what stops its start.</summary>
public sealed class TlsTests : IDisposable
{
    private readonly TemporaryFolder _directory = new();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _key.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task REST_and_gRPC_speak_TLS_on_one_port_and_cleartext_gets_nothing()
    {
        using var root = Authority();
        using var certificate = Issued(root);
        var files = Files(
            certificate.ExportCertificatePem() + "\n" + root.ExportCertificatePem(),
            _key.ExportPkcs8PrivateKeyPem()
        );
        await using var cluster = new Cluster(1) { With = options => options with { Tls = files } };
        await cluster.StartAsync(1);
        var address = new Uri($"https://127.0.0.1:{cluster.Members[0].ApiPort}");

        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = Trusting(root) })
        {
            BaseAddress = address,
        };
        foreach (var version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/sequences/a/next")
            {
                Version = version,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            using var answer = await client.SendAsync(request, Token);
            Assert.Equal((HttpStatusCode.OK, version), (answer.StatusCode, answer.Version));
        }

        using var channel = GrpcChannel.ForAddress(
            address,
            new GrpcChannelOptions
            {
                HttpHandler = new SocketsHttpHandler { SslOptions = Trusting(root) },
                DisposeHttpClient = true,
            }
        );
        Assert.Equal(
            3,
            (
                await new Sequences.SequencesClient(channel).NextAsync(
                    new NextRequest { Name = "a" },
                    cancellationToken: Token
                )
            ).First
        );
        using var clear = GrpcChannel.ForAddress($"http://127.0.0.1:{address.Port}");
        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
            await new Sequences.SequencesClient(clear).NextAsync(
                new NextRequest { Name = "a" },
                cancellationToken: Token
            )
        );
        // The status code depends on whether the client sees the closed connection while it writes or while it reads.
        // In both cases the cause is a transport error, and the call has not used a number.
        Assert.NotNull(failure.Status.DebugException); // A status that the server sent has none.
        var next = await new Sequences.SequencesClient(channel).NextAsync(
            new NextRequest { Name = "a" },
            cancellationToken: Token
        );
        Assert.Equal(4, next.First);
    }

    [Fact]
    public void A_start_without_a_usable_certificate_is_one_line_that_says_why()
    {
        using var certificate = Own(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var expired = Own(DateTimeOffset.UtcNow.AddDays(-3), DateTimeOffset.UtcNow.AddDays(-2));
        using var future = Own(DateTimeOffset.UtcNow.AddDays(2), DateTimeOffset.UtcNow.AddDays(3));
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (pem, key) = (certificate.ExportCertificatePem(), _key.ExportPkcs8PrivateKeyPem());
        var encrypted = _key.ExportEncryptedPkcs8PrivateKeyPem(
            "secret",
            new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1000)
        );

        Fails(
            new TlsFiles(_directory["none.pem"], Files(pem, key).Key, ""),
            "tls:certificate is ",
            "there is no such file."
        );
        Fails(
            new TlsFiles(Files(pem, key).Certificate, _directory["none.pem"], ""),
            "tls:key is ",
            "there is no such file."
        );
        Fails(new TlsFiles(_directory.Path, Files(pem, key).Key, ""), "tls:certificate is ", "it cannot be read: ");
        Fails(Files("hello", key), "tls:certificate is ", "it holds no certificate in PEM.");
        Fails(
            Files("-----BEGIN CERTIFICATE-----\nMAAA\n-----END CERTIFICATE-----\n", key),
            "tls:certificate is ",
            "it holds no certificate in PEM."
        );
        Fails(Files(pem, "hello"), "tls:key is ", "it holds no private key in PEM that belongs to tls:certificate");
        Fails(
            Files(pem, other.ExportPkcs8PrivateKeyPem()),
            "tls:key is ",
            "it holds no private key in PEM that belongs to tls:certificate"
        );
        Fails(Files(pem, encrypted), "tls:key is ", "it holds no private key without a password.");
        Fails(
            Files(pem, key) with
            {
                Authority = _directory["none.pem"],
            },
            "tls:authority is ",
            "there is no such file."
        );
        Fails(Files(expired.ExportCertificatePem(), key), "tls:certificate is ", "it is valid from ");
        Fails(Files(future.ExportCertificatePem(), key), "tls:certificate is ", "it is valid from ");
    }

    [Fact]
    public void An_Ed25519_certificate_is_rejected_with_the_key_types_that_work()
    {
        using var root = Authority();
        using var rootKey = root.GetECDsaPrivateKey()!;
        var ed25519 = new PublicKey(new Oid("1.3.101.112"), parameters: null, new AsnEncodedData(new byte[32]));
        var request = new CertificateRequest(new X500DistinguishedName("CN=member"), ed25519, HashAlgorithmName.SHA256);
        using var certificate = request.Create(
            root.SubjectName,
            X509SignatureGenerator.CreateForECDsa(rootKey),
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1),
            serialNumber: [1]
        );

        var files = Files(certificate.ExportCertificatePem(), _key.ExportPkcs8PrivateKeyPem());
        Fails(files, "tls:certificate is ", "Use a certificate with an RSA or ECDSA key.");
    }

    [Fact]
    public void A_failed_reload_is_retried_after_a_pause_without_another_change_of_the_files()
    {
        var now = DateTimeOffset.UtcNow;
        using var old = Own(now.AddDays(-1), now.AddDays(1));
        using var renewed = Own(now.AddDays(-1), now.AddDays(10));
        var files = Files(old.ExportCertificatePem(), _key.ExportPkcs8PrivateKeyPem());
        var time = new FakeTimeProvider(now);
        var loaded = ServerCertificate.Load(files, NullLoggerFactory.Instance, time)!;

        Replace("not readable yet");
        Assert.True(loaded.Current.Expires < now.AddDays(2));
        Replace(renewed.ExportCertificatePem());
        Assert.True(loaded.Current.Expires < now.AddDays(2));
        time.Advance(ServerCertificate.RetryInterval);
        Assert.True(loaded.Current.Expires > now.AddDays(2));

        void Replace(string content)
        {
            File.WriteAllText(files.Certificate, content);
            File.SetLastWriteTimeUtc(files.Certificate, now.AddHours(1).UtcDateTime);
        }
    }

    private static void Fails(TlsFiles files, string start, string part)
    {
        using var directory = new TemporaryFolder();
        var options = new OrdoMemberOptions
        {
            Member = 1,
            Members = [.. Cluster.MembersIn(directory, 1)],
            DataDirectory = directory.Path,
            Tls = files,
        };
        var failure = Assert.Throws<ServerStartException>(() => OrdoServer.Build(options, NullLoggerFactory.Instance));
        Assert.StartsWith(start, failure.Message, StringComparison.Ordinal);
        Assert.Contains(part, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', failure.Message);
        Assert.Empty(Directory.GetFileSystemEntries(directory.Path));
    }

    private TlsFiles Files(string certificate, string key)
    {
        var files = new TlsFiles(_directory[$"{Guid.NewGuid()}.pem"], _directory[$"{Guid.NewGuid()}.pem"], "");
        File.WriteAllText(files.Certificate, certificate);
        File.WriteAllText(files.Key, key);
        return files;
    }

    private X509Certificate2 Own(DateTimeOffset from, DateTimeOffset until) =>
        new CertificateRequest("CN=localhost", _key, HashAlgorithmName.SHA256).CreateSelfSigned(from, until);

    private X509Certificate2 Issued(X509Certificate2 issuer)
    {
        var request = new CertificateRequest("CN=localhost", _key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        return request.Create(
            issuer,
            DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddHours(1),
            [1, 2, 3, 4]
        );
    }

    private static X509Certificate2 Authority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Test authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: false,
                pathLengthConstraint: 0,
                critical: true
            )
        );
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    private static SslClientAuthenticationOptions Trusting(X509Certificate2 root) =>
        new()
        {
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { root },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
}
