using System.Net;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Logging;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Options;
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
