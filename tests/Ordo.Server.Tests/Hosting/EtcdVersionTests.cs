using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Ordo.Server.Options;
using Ordo.Server.Tests.Runtime;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests a member against the errors of newer versions of etcd, which a relay imitates.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class EtcdVersionTests
{
    private const string NextPath = "/v1/sequences/tickets/next";

    private readonly TestClock _clock = new();

    [Theory]
    [InlineData("etcdserver: rpc not supported for learner")]
    [InlineData("etcdserver: not capable")]
    [InlineData("etcdserver: an error of a later version")]
    public async Task Server_that_rejects_every_call_is_passed_over(string detail)
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        var error = new Status(StatusCode.FailedPrecondition, detail);
        await using var relay = new EtcdRelay(etcd.ClientEndpoints[0], _ => error);
        await relay.StartAsync();

        await RunMemberAsync([relay.Address, .. etcd.ClientEndpoints], async (_, api, _) =>
            Assert.Equal(1, (long?)(await _clock.RunUntilAsync(api.PostAsync(NextPath))).BodyJson["first"])
        );
    }

    [Fact]
    public async Task Member_that_may_not_read_the_status_works_and_notices_when_etcd_is_full()
    {
        await using var etcd = await EtcdTestCluster.StartAsync(quotaBytes: 1024 * 1024);
        var denial = new Status(StatusCode.PermissionDenied, "etcdserver: permission denied");
        await using var relay = new EtcdRelay(etcd.ClientEndpoints[0], method => method == "Status" ? denial : null);
        await relay.StartAsync();

        await RunMemberAsync([relay.Address], async (server, api, log) =>
        {
            Assert.Equal(1, (long?)(await _clock.RunUntilAsync(api.PostAsync(NextPath))).BodyJson["first"]);

            await etcd.FillUntilNoSpaceAlarmAsync("unrelated-key");
            await _clock.SkipUntilAsync(log.WaitForMessageAsync(LogLevel.Warning, "NOSPACE"));

            await etcd.RunEtcdctlWithRetryAsync("del", "unrelated-key");
            await etcd.RunEtcdctlWithRetryAsync("compact", "--physical", $"{await etcd.GetLatestRevisionAsync()}");
            await etcd.RunEtcdctlWithRetryAsync("defrag");
            await etcd.RunEtcdctlWithRetryAsync("alarm", "disarm");
            await _clock.SkipUntilAsync(TestCluster.WaitUntilReadyAsync(server));
            Assert.Equal(2, (long?)(await _clock.RunUntilAsync(api.PostAsync(NextPath))).BodyJson["first"]);
            Assert.Single(log.GetMessages(LogLevel.Warning), message =>
                message.Contains("cannot enforce etcd:maxBytes", StringComparison.Ordinal)
            );
        });
    }

    private async Task RunMemberAsync(string[] servers, Func<OrdoServer, TestApiClient, RecordingLogger, Task> test)
    {
        using var folder = new TemporaryFolder();
        using var log = new RecordingLogger();
        var member = TestCluster.CreateMemberConfigEntries(folder, count: 1)[0];
        using var http = new HttpClient { BaseAddress = new Uri($"http://{member.Address}:{member.ApiPort}") };
        var server = OrdoServer.Build(
            new OrdoMemberOptions
            {
                MemberId = member.Id,
                Members = [member],
                DataDirectory = member.Data,
                Clock = _clock,
                DiscoveryPeriod = TimeSpan.Zero,
                LogBackendName = "etcd",
                EtcdOptions = new EtcdOptions { Servers = servers },
            }.AddEtcdBackend(),
            log
        );
        try
        {
            await server.StartAsync(TestContext.Current.CancellationToken);
            await _clock.RunUntilAsync(
                server.MemberHost.InitializeClusterAsync(TimeSpan.FromHours(1), TestContext.Current.CancellationToken)
            );
            await _clock.RunUntilAsync(TestCluster.WaitUntilReadyAsync(server));
            await test(server, new TestApiClient(http), log);
        }
        finally
        {
            await _clock.RunUntilAsync(server.DisposeAsync().AsTask());
        }
    }
}
