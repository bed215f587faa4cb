using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Options;
using Ordo.Server.Tests.Embedded;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.StateMachine;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Hosting;

[Kind(TestKind.RealTime)]
public sealed class ZooKeeperPortTests
{
    private static readonly X509Certificate2 Ca = TestCertificates.CreateCa();

    [Fact]
    public async Task Embedded_member_can_open_only_the_ZooKeeper_port()
    {
        var port = TestPortAllocator.AllocateTcp();
        await using var harness = new EmbeddedHostHarness();
        await harness.StartHostAsync(configure: options =>
        {
            options.AddZooKeeperFrontEnd().ZooKeeperPort = port;
            options.RequestDeadline = Eventually.DefaultTimeout;
        });
        await using var client = await ZkConnectionExtensions.ConnectAsync(port, request: null, ping: true);
        await client.SucceedsAsync(Create("/a"));
    }

    [Fact]
    public async Task Low_disk_space_rejects_a_large_node_and_keeps_the_connection()
    {
        await using var member = await ZooKeeperMember.StartAsync();
        var client = await member.ConnectAsync();
        await TestCluster.ReportLowDiskSpaceAsync(member.Server);

        await client.FailsAsync(ZkError.QuotaExceeded, Create("/large", new byte[2000]));

        await client.SucceedsAsync(Create("/small"));
    }

    /// <summary>A renewal restarts the timeout, so this test does not have to wait for the timeout to pass.</summary>
    [Fact]
    public async Task Pings_alone_renew_a_session()
    {
        await using var member = await ZooKeeperMember.StartAsync();
        var silent = await member.ConnectAsync(ping: false);
        var pinging = await member.ConnectAsync(ping: false);

        for (var round = 0; round < 2; round++)
        {
            var previous = await member.GetLeaseAsync(pinging);
            await pinging.SucceedsAsync(Ping());
            member.Clock.Advance(TimeSpan.FromMilliseconds(pinging.Session.TimeoutMs) / 8);
            await Eventually.TrueAsync("the session is renewed", async () =>
                (await member.GetLeaseAsync(pinging)).RenewalPosition > previous.RenewalPosition
            );
        }

        // An open connection alone causes no renewal. The ID of a lease is the position at which it was granted.
        var silentLease = await member.GetLeaseAsync(silent);
        Assert.Equal(silentLease.Id, silentLease.RenewalPosition);
    }

    [Fact]
    public async Task Connection_limit_is_shared_with_the_API_port()
    {
        await using var member = await ZooKeeperMember.StartAsync(options => options with { MaxConnections = 2 });
        await member.ConnectAsync();

        // The user's newest connection is closed. A health check needs none of the user's slots.
        await Assert.ThrowsAsync<HttpRequestException>(() => member.Api.GetAsync("/metrics"));
        Assert.Equal(HttpStatusCode.OK, (await member.Api.GetAsync("/health/live")).Status);
    }

    [Fact]
    public async Task Member_with_a_certificate_accepts_only_TLS()
    {
        using var folder = new TemporaryFolder();
        var files = WriteTlsFiles(folder) with { CaPath = "" };
        await using var member = await ZooKeeperMember.StartAsync(options => options with { TlsFiles = files });

        await (await member.ConnectAsync(tls: CreateTlsOptions())).SucceedsAsync(Create("/a"));
        Assert.StartsWith(
            $"clientPort=-1\nsecureClientPort={member.Port}\n",
            await member.SendCommandAsync("conf", CreateTlsOptions()),
            StringComparison.Ordinal
        );
        await Assert.ThrowsAsync<IOException>(() => ConnectOnceAsync(member, tls: null));
    }

    [Fact]
    public async Task Client_certificate_from_the_CA_is_optional_and_identifies_a_user()
    {
        using var folder = new TemporaryFolder();
        var files = WriteTlsFiles(folder);
        await using var member = await ZooKeeperMember.StartAsync(options => options with { TlsFiles = files });
        await member.SetUserAsync("root", Permission.Admin);
        await member.SetUserAsync("app", Permission.Write, "/app");

        var app = await member.ConnectAsync(tls: CreateTlsOptions(Issue(Ca, "app")));
        await app.SucceedsAsync(Create("/app"));
        await app.FailsAsync(ZkError.NoAuth, Create("/other"));

        foreach (var certificate in new[] { null, Issue(Ca, "stranger") })
        {
            var client = await member.ConnectAsync(tls: CreateTlsOptions(certificate));
            await client.FailsAsync(ZkError.NoAuth, GetData("/app"));
            await client.SucceedsAsync(Auth("digest", "app:token-of-app"), GetData("/app"));
        }

        // The TLS version decides whether the client learns of the rejection during the handshake or after it.
        var forged = CreateTlsOptions(Issue(TestCertificates.CreateCa(), "root"));
        var failure = await Record.ExceptionAsync(() => ConnectOnceAsync(member, forged));
        Assert.True(failure is IOException or AuthenticationException, $"The failure was '{failure}'.");
    }

    private static Task<ZkConnection> ConnectOnceAsync(ZooKeeperMember member, SslClientAuthenticationOptions? tls) =>
        ZkConnection.ConnectAsync(member.Port, tls: tls, cancellationToken: TestContext.Current.CancellationToken);

    private static TlsFilePaths WriteTlsFiles(TemporaryFolder folder)
    {
        using var certificate = Issue(Ca, "member");
        using var key = certificate.GetECDsaPrivateKey()!;
        var files = new TlsFilePaths(folder["member.pem"], folder["member.key"], folder["ca.pem"]);
        File.WriteAllText(files.CertificatePath, certificate.ExportCertificatePem());
        File.WriteAllText(files.PrivateKeyPath, key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(files.CaPath, Ca.ExportCertificatePem());
        return files;
    }

    private static SslClientAuthenticationOptions CreateTlsOptions(X509Certificate2? certificate = null) =>
        new()
        {
            TargetHost = "127.0.0.1",
            AllowTlsResume = false,
            ClientCertificateContext = certificate is null
                ? null
                : SslStreamCertificateContext.Create(certificate, [], offline: true),
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { Ca },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };

    private static X509Certificate2 Issue(X509Certificate2 ca, string name) =>
        TestCertificates.Issue(ca, name, "127.0.0.1", usages: []);
}
