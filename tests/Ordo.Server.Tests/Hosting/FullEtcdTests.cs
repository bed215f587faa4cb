using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Server.Options;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests a member whose etcd has grown beyond <c>etcd:maxBytes</c>.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class FullEtcdTests
{
    private const int MaxBytes = 16 * 1024 * 1024;
    private const string Hint = "--auto-compaction-retention";
    private const string NextPath = "/v1/sequences/tickets/next";

    private readonly TestClock _clock = new();

    [Fact]
    public async Task Requests_fail_with_a_hint_until_etcd_is_compacted()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        using var folder = new TemporaryFolder();
        var member = TestCluster.CreateMemberConfigEntries(folder, count: 1)[0];
        using var http = new HttpClient { BaseAddress = new Uri($"http://{member.Address}:{member.ApiPort}") };
        var api = new TestApiClient(http);
        var server = BuildMember(member, etcd);
        try
        {
            await server.StartAsync(TestContext.Current.CancellationToken);
            await _clock.RunUntilAsync(
                server.MemberHost.InitializeClusterAsync(TimeSpan.FromHours(1), TestContext.Current.CancellationToken)
            );
            await _clock.RunUntilAsync(TestCluster.WaitUntilReadyAsync(server));

            await FillAsync(etcd);
            await _clock.SkipUntilAsync(WaitForHintInStatusAsync(api));
            AssertUnavailableWithHint(await _clock.RunUntilAsync(api.GetAsync("/health/ready")));
            AssertUnavailableWithHint(await _clock.SkipUntilAsync(api.PostAsync(NextPath)));

            // etcd reports freed space only after a write, so the member must not stop writing completely.
            await _clock.SkipUntilAsync(etcd.WaitForNextWriteAsync("ordo/clock"));
            await etcd.RunEtcdctlWithRetryAsync("del", "unrelated-key");
            await etcd.RunEtcdctlWithRetryAsync("compact", "--physical", $"{await etcd.GetLatestRevisionAsync()}");
            await _clock.SkipUntilAsync(TestCluster.WaitUntilReadyAsync(server));
            var response = await _clock.RunUntilAsync(api.PostAsync(NextPath));
            Assert.Equal(1, (long?)response.BodyJson["first"]);
        }
        finally
        {
            await _clock.RunUntilAsync(server.DisposeAsync().AsTask());
        }
    }

    private static async Task FillAsync(EtcdTestCluster etcd)
    {
        var value = new string('x', 1_000_000);
        for (var writtenBytes = 0; writtenBytes < MaxBytes; writtenBytes += value.Length)
        {
            (await etcd.RunEtcdctlOnceAsync(["put", "unrelated-key"], value)).AssertSuccess();
        }
    }

    private static Task WaitForHintInStatusAsync(TestApiClient api) =>
        Eventually.TrueAsync("the cluster status reports that etcd is full", async () =>
        {
            var backend = (await api.GetAsync("/v1/cluster")).BodyJson["backend"];
            return (bool?)backend?["healthy"] == false
                && ((string)backend!["detail"]!).Contains(Hint, StringComparison.Ordinal);
        });

    private static void AssertUnavailableWithHint(TestHttpResponse response)
    {
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.Status);
        Assert.Contains(Hint, response.BodyText, StringComparison.Ordinal);
    }

    private OrdoServer BuildMember(ClusterFileMember member, EtcdTestCluster etcd) =>
        OrdoServer.Build(
            new OrdoMemberOptions
            {
                MemberId = member.Id,
                Members = [member],
                DataDirectory = member.Data,
                Clock = _clock,
                DiscoveryPeriod = TimeSpan.Zero,
                LogBackendName = "etcd",
                EtcdOptions = new EtcdOptions { Servers = etcd.ClientEndpoints, MaxDatabaseBytes = MaxBytes },
            }.AddEtcdBackend(),
            NullLoggerFactory.Instance
        );
}
