using System.Net;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Logging;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Tests.Embedded;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Access;

public sealed class StartupSecurityTests
{
    [Theory]
    [InlineData("0.0.0.0", false, InitializationOutcome.Refused, true)]
    [InlineData("0.0.0.0", true, InitializationOutcome.Initialized, true)]
    [InlineData("127.0.0.1", false, InitializationOutcome.Initialized, false)]
    [Kind(TestKind.RealTime)]
    public async Task Exposed_member_starts_but_is_initialized_only_with_insecure(
        string listen,
        bool isAllowed,
        InitializationOutcome expected,
        bool warns
    )
    {
        using var logger = new RecordingLogger();
        await using var cluster = new TestCluster(1, isInitialized: false);
        var options = cluster.GetMemberOptions(1) with
        {
            ListenAddress = listen,
            AllowsInsecureInitialization = isAllowed,
        };

        // The test server opens no port.
        await using var server = OrdoServer.Build(options, logger, web => web.UseTestServer());
        await server.StartAsync(TestContext.Current.CancellationToken);
        var result = await cluster.Clock.RunUntilAsync(
            server.MemberHost.InitializeClusterAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken)
        );
        await cluster.Clock.RunUntilAsync(server.StopAsync());

        Assert.Equal(expected, result.Outcome);
        Assert.Equal(
            expected == InitializationOutcome.Refused,
            result.Message.Contains("--insecure", StringComparison.Ordinal)
        );
        Assert.Equal(
            warns,
            logger
                .GetMessages(LogLevel.Warning)
                .Any(message => message.Contains("not secured", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("127.0.0.2", "", "", false, null)]
    [InlineData("192.0.2.1", "", "token", true, "without TLS")]
    [InlineData("192.0.2.1", "ca.pem", "", false, "without users")]
    [InlineData("192.0.2.1", "ca.pem", "", true, null)]
    [InlineData("192.0.2.1", "ca.pem", "token", false, null)]
    public void New_cluster_needs_TLS_and_users_if_any_member_serves_other_machines(
        string secondAddress,
        string ca,
        string adminToken,
        bool hasUsers,
        string? expected
    )
    {
        var options = new OrdoMemberOptions
        {
            Members = [new(1, "127.0.0.1", 7410, 7412, "a"), new(2, secondAddress, 0, 7422, "b")],
            TlsFiles = new TlsFilePaths("", "", ca),
            FirstAdminToken = adminToken,
        };

        var refusal = StartupSecurity.FindRefusalOfNewCluster(options, hasUsers);

        Assert.Equal(expected is null, refusal is null);
        Assert.Contains(expected ?? "", refusal ?? "", StringComparison.Ordinal);
        Assert.Null(
            StartupSecurity.FindRefusalOfNewCluster(options with { AllowsInsecureInitialization = true }, false)
        );
    }

    [Theory]
    [InlineData("etcd:2379", true)]
    [InlineData("https://etcd:2379", false)]
    [InlineData("127.0.0.1:2379", false)]
    public void New_cluster_needs_TLS_to_a_remote_etcd(string server, bool isRefused)
    {
        var options = new OrdoMemberOptions
        {
            Members = [new(1, "192.0.2.1", 7410, 7412, "a")],
            TlsFiles = new TlsFilePaths("", "", "ca.pem"),
            FirstAdminToken = "token",
            EtcdOptions = new() { Servers = [server] },
        };

        var refusal = StartupSecurity.FindRefusalOfNewCluster(options, hasUsers: true);

        Assert.Equal(isRefused, refusal is not null);
        Assert.Contains(isRefused ? "etcd:insecure" : "", refusal ?? "", StringComparison.Ordinal);
        Assert.Null(StartupSecurity.FindRefusalOfNewCluster(options with { AllowsInsecureEtcd = true }, true));
        Assert.Null(
            StartupSecurity.FindRefusalOfNewCluster(options with { AllowsInsecureInitialization = true }, true)
        );
    }

    /// <summary>No machine has this address, so a member that passes the check fails to open its port.</summary>
    [Theory]
    [InlineData("false", false, "Ordo:insecure")]
    [InlineData("true", false, "not an address of this machine")]
    [InlineData("false", true, "not an address of this machine")]
    [Kind(TestKind.RealTime)]
    public async Task Exposed_embedded_member_needs_insecure_or_data(string insecure, bool hasData, string expected)
    {
        await using var harness = new EmbeddedHostHarness();
        if (hasData)
        {
            await ((IAsyncDisposable)await harness.StartHostAsync()).DisposeAsync();
        }

        var failure = await Assert.ThrowsAsync<ServerStartException>(() =>
            harness.StartHostAsync(
                new()
                {
                    ["Ordo:listen"] = "192.0.2.1",
                    ["Ordo:apiPort"] = $"{TestPortAllocator.AllocateTcp()}",
                    ["Ordo:insecure"] = insecure,
                }
            )
        );

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task Exposed_member_with_mutual_TLS_warns_that_its_cluster_has_no_users()
    {
        using var logger = new RecordingLogger();
        using var folder = new TemporaryFolder();
        SelfSignedCertificate.GeneratePemFiles(folder.Path);
        await using var cluster = new TestCluster(1);
        var options = cluster.GetMemberOptions(1) with
        {
            ListenAddress = "0.0.0.0",
            TlsFiles = new TlsFilePaths(folder["certificate.pem"], folder["key.pem"], folder["certificate.pem"]),
        };

        await using var server = OrdoServer.Build(options, logger, web => web.UseTestServer());
        await server.StartAsync(TestContext.Current.CancellationToken);

        await cluster.Clock.RunUntilAsync(logger.WaitForMessageAsync(LogLevel.Warning, "its cluster has no users"));
        await cluster.Clock.RunUntilAsync(server.StopAsync());
    }

    [Theory]
    [Tier(TestTier.Integration)]
    [InlineData("0.0.0.0", "", false, true)]
    [InlineData("0.0.0.0", "", true, false)]
    [InlineData("127.0.0.1", "the-token-of-the-first-admin", false, true)]
    [InlineData("127.0.0.1", "", false, false)]
    [Kind(TestKind.RealTime)]
    public async Task Member_that_starts_without_a_quorum_warns_only_if_the_cluster_is_open(
        string listen,
        string adminToken,
        bool hasMissedUser,
        bool warns
    )
    {
        using var logger = new RecordingLogger();
        await using var cluster = new TestCluster(3);
        await cluster.StartAllAsync();
        await cluster.StopMemberAsync(3);
        if (hasMissedUser)
        {
            var leader = cluster.GetHost(await cluster.WaitForLeaderAsync());
            var command = new CreateUserCommand("root", Authenticator.HashToken("root"), [new(Permission.Admin, "")]);
            await leader.SubmitAsync(Principal.System, command, session: null, Eventually.DefaultTimeout);
        }

        await Task.WhenAll(cluster.StopMemberAsync(1), cluster.StopMemberAsync(2));
        var host = (await cluster.StartMemberAsync(3)).MemberHost;
        var options = cluster.GetMemberOptions(3) with { FirstAdminToken = adminToken };

        var check = StartupSecurity.WarnIfClusterHasNoUsersAsync(host, options, IPAddress.Parse(listen), logger);

        // This read outlasts the first read of the check, which must therefore retry.
        await cluster.Clock.SkipUntilAsync(host.ReadAsync(_ => true, local: false, TimeSpan.FromSeconds(6)));
        Assert.Empty(logger.GetMessages(LogLevel.Warning));
        await cluster.StartAllAsync();
        await cluster.Clock.RunUntilAsync(check);
        Assert.Equal(warns ? 1 : 0, logger.GetMessages(LogLevel.Warning).Count);
    }
}
