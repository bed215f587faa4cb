using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Options;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests TLS on the API port, and the startup errors for unusable certificates.</summary>
public sealed class ServerTlsTests : IDisposable
{
    private readonly TemporaryFolder _temporaryFolder = new();
    private readonly ECDsa _serverPrivateKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _serverPrivateKey.Dispose();
        _temporaryFolder.Dispose();
    }

    [Fact]
    public async Task REST_and_gRPC_share_one_TLS_port_that_rejects_cleartext()
    {
        using var root = TestCertificates.CreateCa();
        using var certificate = TestCertificates.IssueForMember(root, "localhost");
        var files = WriteTlsFiles(
            certificate.ExportCertificatePem() + "\n" + root.ExportCertificatePem(),
            TestCertificates.ExportPrivateKeyPem(certificate)
        );
        await using var cluster = new TestCluster(1)
        {
            ConfigureOptions = options => options with { TlsFiles = files },
        };
        await cluster.StartMemberAsync(1);
        var address = new Uri($"https://127.0.0.1:{cluster.MemberConfigEntries[0].ApiPort}");

        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = CreateClientSslOptions(root) })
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
            using var response = await client.SendAsync(request, TestCancellationToken);
            Assert.Equal((HttpStatusCode.OK, version), (response.StatusCode, response.Version));
        }

        using var channel = GrpcChannel.ForAddress(
            address,
            new GrpcChannelOptions
            {
                HttpHandler = new SocketsHttpHandler { SslOptions = CreateClientSslOptions(root) },
                DisposeHttpClient = true,
            }
        );
        Assert.Equal(
            3,
            (
                await new SequenceService.SequenceServiceClient(channel).NextAsync(
                    new NextRequest { Name = "a" },
                    cancellationToken: TestCancellationToken
                )
            ).First
        );
        using var cleartextChannel = GrpcChannel.ForAddress($"http://127.0.0.1:{address.Port}");
        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
            await new SequenceService.SequenceServiceClient(cleartextChannel).NextAsync(
                new NextRequest { Name = "a" },
                cancellationToken: TestCancellationToken
            )
        );
        // The status code depends on whether the client sees the closed connection while it writes or while it reads.
        // In both cases the cause is a transport error, and the call has not consumed an ID.
        // The gRPC client sets DebugException for its own errors, but not for a status that the server sent.
        Assert.NotNull(failure.Status.DebugException);
        var next = await new SequenceService.SequenceServiceClient(channel).NextAsync(
            new NextRequest { Name = "a" },
            cancellationToken: TestCancellationToken
        );
        Assert.Equal(4, next.First);
    }

    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task Client_uses_certificate_objects_without_disposing_of_them()
    {
        using var root = TestCertificates.CreateCa();
        using var otherRoot = TestCertificates.CreateCa();
        using var certificate = TestCertificates.IssueForMember(root, "localhost");
        using var appCertificate = TestCertificates.Issue(root, "app", host: null, [TestCertificates.ClientUsage]);
        var files = WriteTlsFiles(
            certificate.ExportCertificatePem(),
            TestCertificates.ExportPrivateKeyPem(certificate)
        );
        files = files with { CaPath = _temporaryFolder["ca.pem"] };
        await File.WriteAllTextAsync(files.CaPath, root.ExportCertificatePem(), TestCancellationToken);
        await using var cluster = new TestCluster(1, isInitialized: false);
        var adminToken = OrdoToken.Generate();
        cluster.ConfigureOptions = options => options with { TlsFiles = files, FirstAdminToken = adminToken };
        await cluster.OpenPortsAsync(1);
        await using var admin = CreateClient(root, token: adminToken);
        await cluster.Clock.RunUntilAsync(admin.Admin.InitializeClusterAsync(cancellationToken: TestCancellationToken));
        await admin.Admin.CreateUserAsync("app", new() { Permissions = new() { Write = [""] } }, TestCancellationToken);

        for (var round = 0; round < 2; round++)
        {
            await using var app = CreateClient(root, appCertificate);
            Assert.Equal("app", (await app.Admin.GetCurrentUserAsync(TestCancellationToken))?.Name);

            // Leases have a connection of their own.
            await using var held = await app.GetLock("job").AcquireAsync(TestCancellationToken);
            Assert.Equal("app", (await admin.Admin.GetLeaseAsync(held.LeaseId, TestCancellationToken))?.User);
        }

        await using var distrustful = CreateClient(otherRoot, appCertificate);
        var failure = await Assert.ThrowsAnyAsync<OrdoException>(() =>
            cluster.Clock.SkipUntilAsync(distrustful.GetClusterAsync(TestCancellationToken))
        );
        Assert.Contains("certificate", failure.Message, StringComparison.Ordinal);

        OrdoClient CreateClient(X509Certificate2 trusted, X509Certificate2? own = null, string? token = null)
        {
            var options = new OrdoClientOptions
            {
                Endpoints = [$"https://127.0.0.1:{cluster.MemberConfigEntries[0].ApiPort}"],
                TrustedCertificates = [trusted],
                ClientCertificate = own,
                Token = token,
                Timeout = TimeSpan.FromMinutes(1),
                ConnectTimeout = TimeSpan.FromMinutes(1),
                StallTimeout = TimeSpan.FromMinutes(1),
            };
            return new OrdoClient(ClientSettings.FromOptions(options, cluster.Clock, Random.Shared));
        }
    }

    [Fact]
    public void Unusable_certificate_fails_startup_with_a_one_line_error()
    {
        using var certificate = CreateSelfSignedCertificate(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        using var expired = CreateSelfSignedCertificate(
            DateTimeOffset.UtcNow.AddDays(-3),
            DateTimeOffset.UtcNow.AddDays(-2)
        );
        using var notYetValid = CreateSelfSignedCertificate(
            DateTimeOffset.UtcNow.AddDays(2),
            DateTimeOffset.UtcNow.AddDays(3)
        );
        using var otherKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (pem, key) = (certificate.ExportCertificatePem(), _serverPrivateKey.ExportPkcs8PrivateKeyPem());
        var encrypted = _serverPrivateKey.ExportEncryptedPkcs8PrivateKeyPem(
            "secret",
            new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1000)
        );

        AssertStartupFails(
            new TlsFilePaths(_temporaryFolder["none.pem"], WriteTlsFiles(pem, key).PrivateKeyPath, ""),
            "tls:certificate is ",
            "there is no such file."
        );
        AssertStartupFails(
            new TlsFilePaths(WriteTlsFiles(pem, key).CertificatePath, _temporaryFolder["none.pem"], ""),
            "tls:key is ",
            "there is no such file."
        );
        AssertStartupFails(
            new TlsFilePaths(_temporaryFolder.Path, WriteTlsFiles(pem, key).PrivateKeyPath, ""),
            "tls:certificate is ",
            "it cannot be read: "
        );
        AssertStartupFails(WriteTlsFiles("hello", key), "tls:certificate is ", "the file contains no PEM certificate.");
        AssertStartupFails(
            WriteTlsFiles("-----BEGIN CERTIFICATE-----\nMAAA\n-----END CERTIFICATE-----\n", key),
            "tls:certificate is ",
            "the file contains no PEM certificate."
        );
        AssertStartupFails(
            WriteTlsFiles(pem, "hello"),
            "tls:key is ",
            "the file contains no PEM private key that matches tls:certificate"
        );
        AssertStartupFails(
            WriteTlsFiles(pem, otherKey.ExportPkcs8PrivateKeyPem()),
            "tls:key is ",
            "the file contains no PEM private key that matches tls:certificate"
        );
        AssertStartupFails(WriteTlsFiles(pem, encrypted), "tls:key is ", "without a password.");
        AssertStartupFails(
            WriteTlsFiles(pem, key) with
            {
                CaPath = _temporaryFolder["none.pem"],
            },
            "tls:ca is ",
            "there is no such file."
        );
        AssertStartupFails(
            WriteTlsFiles(expired.ExportCertificatePem(), key),
            "tls:certificate is ",
            "the certificate is valid from "
        );
        AssertStartupFails(
            WriteTlsFiles(notYetValid.ExportCertificatePem(), key),
            "tls:certificate is ",
            "the certificate is valid from "
        );
    }

    [Fact]
    public void Failed_certificate_reload_is_retried_without_another_file_change()
    {
        var now = DateTimeOffset.UtcNow;
        using var old = CreateSelfSignedCertificate(now.AddDays(-1), now.AddDays(1));
        using var renewed = CreateSelfSignedCertificate(now.AddDays(-1), now.AddDays(10));
        var files = WriteTlsFiles(old.ExportCertificatePem(), _serverPrivateKey.ExportPkcs8PrivateKeyPem());
        var time = new TestClock(now);
        var loaded = ReloadingCertificateProvider.Load(files, NullLoggerFactory.Instance, time)!;

        ReplaceCertificate("not readable yet");
        Assert.True(loaded.Current.OwnCertificateExpiresAt < now.AddDays(2));
        ReplaceCertificate(renewed.ExportCertificatePem());
        Assert.True(loaded.Current.OwnCertificateExpiresAt < now.AddDays(2));
        time.Advance(ReloadingCertificateProvider.ReloadRetryInterval);
        Assert.True(loaded.Current.OwnCertificateExpiresAt > now.AddDays(2));

        void ReplaceCertificate(string content)
        {
            File.WriteAllText(files.CertificatePath, content);
            File.SetLastWriteTimeUtc(files.CertificatePath, now.AddHours(1).UtcDateTime);
        }
    }

    private static void AssertStartupFails(TlsFilePaths files, string expectedPrefix, string expectedText)
    {
        using var directory = new TemporaryFolder();
        var options = new OrdoMemberOptions
        {
            MemberId = 1,
            Members = [.. TestCluster.CreateMemberConfigEntries(directory, 1)],
            DataDirectory = directory.Path,
            TlsFiles = files,
        };
        var failure = Assert.Throws<ServerStartException>(() => OrdoServer.Build(options, NullLoggerFactory.Instance));
        Assert.StartsWith(expectedPrefix, failure.Message, StringComparison.Ordinal);
        Assert.Contains(expectedText, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', failure.Message);
        Assert.Empty(Directory.GetFileSystemEntries(directory.Path));
    }

    private TlsFilePaths WriteTlsFiles(string certificate, string key)
    {
        var files = new TlsFilePaths(
            _temporaryFolder[$"{Guid.NewGuid()}.pem"],
            _temporaryFolder[$"{Guid.NewGuid()}.pem"],
            ""
        );
        File.WriteAllText(files.CertificatePath, certificate);
        File.WriteAllText(files.PrivateKeyPath, key);
        return files;
    }

    private X509Certificate2 CreateSelfSignedCertificate(DateTimeOffset notBefore, DateTimeOffset notAfter) =>
        new CertificateRequest("CN=localhost", _serverPrivateKey, HashAlgorithmName.SHA256).CreateSelfSigned(
            notBefore,
            notAfter
        );

    private static SslClientAuthenticationOptions CreateClientSslOptions(X509Certificate2 root) =>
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
