using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Logging;
using Ordo.Replication;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Runtime;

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
}
