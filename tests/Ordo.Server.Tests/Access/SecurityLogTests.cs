using Microsoft.Extensions.Logging;
using Ordo.Client;
using Ordo.Server.Runtime;
using Ordo.Server.Tests.Runtime;
using Ordo.Server.Tests.ZooKeeper.Hosting;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.StateMachine;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.Access;

[Kind(TestKind.RealTime)]
public sealed class SecurityLogTests
{
    [Fact]
    public async Task Every_front_end_logs_rejections_but_neither_ordinary_use_nor_tokens()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var member = await ZooKeeperMember.StartAsync();
        await member.SetUserAsync("root", Permission.Admin);
        await member.SetUserAsync("app", Permission.Write, "/app");
        await using var grpc = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [member.Api.BaseAddress.Authority],
                Token = "token-of-root",
                Timeout = Eventually.DefaultTimeout,
                StallTimeout = Eventually.DefaultTimeout,
            }
        );
        var app = await member.ConnectAsAsync("app");

        await member.Api.PostAsync("/v1/sequences/a/next", As("root"));
        await member.Api.PostAsync("/v1/sequences/a/next", As("app"));
        await member.Api.PostAsync("/v1/sequences/a/next", As("nobody"));
        await member.Api.DeleteAsync("/v1/sequences/a", As("root"));
        await grpc.GetSequence("a").DeleteAsync(cancellation);
        await app.FailsAsync(ZkError.NoAuth, Create("/other"));
        await app.FailsAsync(ZkError.NoNode, SetAcl("/app", [Acl.World()]));
        var unknown = await member.ConnectAsync(ping: false);
        await unknown.FailsAsync(ZkError.AuthFailed, Auth("digest", "app:token-of-nobody"));
        await grpc.Admin.BackupAsync(Stream.Null, cancellationToken: cancellation);
        await member.Log.WaitForMessageAsync(LogLevel.Information, "action=Backup");

        var lines = member.Log.GetMessages(LogLevel.Information);
        Assert.DoesNotContain(lines, line => line.Contains("token-of", StringComparison.Ordinal));
        Assert.Equal(
            [
                "user=app action=Next outcome=forbidden api=http",
                "user=(unknown) action=Next outcome=unauthenticated api=http",
                "user=root action=DeleteSequence outcome=sequence-not-found api=grpc",
                "user=app action=Commit outcome=node-access-denied api=zookeeper",
                "user=app action=Commit outcome=node-not-found api=zookeeper",
                "user=(unknown) action=SignIn outcome=unauthenticated api=zookeeper",
                "user=root action=Backup outcome=ok api=grpc",
            ],
            lines
                .Where(line => line.StartsWith("Request: ", StringComparison.Ordinal))
                .Where(line => !line.Contains("outcome=dropped", StringComparison.Ordinal))
                .Select(line => string.Join(' ', line.Split(' ')[1..5]))
        );

        static (string, string) As(string user) => ("Authorization", $"Bearer token-of-{user}");
    }

    [Fact]
    public async Task Flood_is_escaped_truncated_and_counted_and_hides_no_other_kind()
    {
        using var logger = new RecordingLogger();
        var clock = new TestClock();
        var log = new SecurityLog(logger, clock);
        var unknown = new RequestSource(SecurityLog.UnknownUser, "http", Address: null);
        var app = unknown with { User = "app" };

        for (var i = 0; i < 5000; i++)
        {
            log.Write(unknown, "Backup", OrdoErrorCode.Unauthenticated, $"\"\n{i}{new string('x', 1000)}");
        }

        log.Write(app, "Backup", OrdoErrorCode.Forbidden, "");
        log.Write(app, "Backup", error: null, "");
        log.Write(app, "Backup", error: null, "");
        clock.Advance(TimeSpan.FromSeconds(5));
        log.Write(unknown, "Backup", OrdoErrorCode.Unauthenticated, "last");
        await logger.WaitForMessageAsync(LogLevel.Information, "last");

        Assert.Collection(
            logger.GetMessages(LogLevel.Information),
            line => Assert.Matches("""reason="\\"\\n0x{297}[^x]+$""", line),
            line => Assert.Contains("outcome=forbidden", line, StringComparison.Ordinal),
            line => Assert.Contains("outcome=ok", line, StringComparison.Ordinal),
            line => Assert.Contains("outcome=ok", line, StringComparison.Ordinal),
            line => Assert.Contains("suppressed=4999", line, StringComparison.Ordinal)
        );
    }
}
