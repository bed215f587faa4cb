using System.Net;
using System.Security.Cryptography;
using System.Text.Json;

namespace Ordo.EndToEnd.Tests.Etcd;

/// <summary>Tests what a member reports while etcd has a NOSPACE alarm or is unreachable.</summary>
[Part(TestPart.Variants)]
public sealed class EtcdHealthTests
{
    private const string SequenceName = "once";

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Idle_member_is_not_ready_while_etcd_is_down()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var member = cluster.GetMemberClient(1);
        var status = (await member.SendAsync(HttpMethod.Get, "v1/cluster")).BodyJson;
        Assert.Equal(
            $$"""{"name":"etcd","endpoints":["{{etcd.CommaSeparatedClientEndpoints}}"],"healthy":true}""",
            status.GetProperty("backend").GetRawText()
        );
        Assert.Equal(JsonValueKind.Null, status.GetProperty("leader").ValueKind);

        await etcd.KillServerAsync(0);
        Assert.False(await member.IsReadyAsync());
        await WaitUntilBackendIsUnhealthyAsync(member, "whether etcd:servers is right");

        etcd.StartServer(0);
        await cluster.WaitUntilReadyAsync();
        Assert.True((await GetBackendStatusAsync(member)).GetProperty("healthy").GetBoolean());
    }

    [Fact]
    public async Task Idle_or_restarted_member_waits_while_etcd_has_a_NOSPACE_alarm()
    {
        await using var etcd = await EtcdTestCluster.StartAsync(quotaBytes: 1024 * 1024);
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var member = cluster.GetMemberClient(1);
        Assert.Equal(1, (await member.NextIdsAsync(SequenceName)).FirstIssuedId);

        await etcd.FillUntilNoSpaceAlarmAsync("unrelated-key");
        await WaitUntilBackendIsUnhealthyAsync(member, "NOSPACE");

        await cluster.KillMemberAsync(1);
        await cluster.StartMember(1).WaitForErrorLineAsync(line => line.Contains("NOSPACE", StringComparison.Ordinal));
        await WaitUntilBackendIsUnhealthyAsync(member, "NOSPACE");

        await etcd.RunEtcdctlWithRetryAsync("del", "unrelated-key");
        await etcd.RunEtcdctlWithRetryAsync("compact", "--physical", $"{await etcd.GetLatestRevisionAsync()}");
        await etcd.RunEtcdctlWithRetryAsync("defrag");
        await etcd.RunEtcdctlWithRetryAsync("alarm", "disarm");
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(2, (await member.NextIdsAsync(SequenceName)).FirstIssuedId);
    }

    [Fact]
    public async Task Members_wait_while_etcd_denies_access_and_report_the_cluster_as_unavailable()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await etcd.CreateUsersAndEnableAuthAsync("root:everything", "ordo:secret", prefix: "ordo/");
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster, ("user", "ordo:secret"))
        );
        var member = cluster.GetMemberClient(1);
        Assert.Equal(1, await NextAsync(member, "before"));

        await etcd.RunEtcdctlWithRetryAsync("role", "grant-permission", "cluster", "--prefix=true", "write", "ordo/");
        await WaitUntilBackendIsUnhealthyAsync(member, "permission denied");
        await member.WaitForAsync("cluster", json => (string?)json["health"] == "unavailable");
        await cluster.KillMemberAsync(2);
        await cluster
            .StartMember(2)
            .WaitForErrorLineAsync(line => line.Contains("permission denied", StringComparison.Ordinal));

        await etcd.RunEtcdctlWithRetryAsync(
            "role",
            "grant-permission",
            "cluster",
            "--prefix=true",
            "readwrite",
            "ordo/"
        );
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(2, await NextAsync(cluster.GetMemberClient(2), "after"));

        static async Task<long?> NextAsync(MemberHttpClient member, string key) =>
            (long?)(await member.CallAsync(HttpMethod.Post, $"sequences/a/next?idempotencyKey={key}"))!["first"];
    }

    [Fact]
    [Kind(TestKind.Exclusive)]
    public async Task Member_catches_up_on_a_log_that_is_larger_than_its_heap()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var writer = cluster.GetMemberClient(1);
        await writer.CallAsync(HttpMethod.Put, "topics/large?maxMessages=1");
        await cluster.KillMemberAsync(2);
        for (var count = 0; count < 400; count++)
        {
            using var body = new ByteArrayContent(RandomNumberGenerator.GetBytes(1_000_000));
            await writer.TrySendAsync(HttpMethod.Post, "v1/topics/large/messages", body);
        }

        cluster.StartMember(2, launcher: ["env", $"DOTNET_GCHeapHardLimit={192 << 20:x}"]);

        await cluster.WaitUntilReadyAsync(2);
        await cluster.GetMemberClient(2).WaitForAsync("topics/large", json => (long?)json["lastOffset"] > 300);
    }

    [Fact]
    public async Task Unreachable_etcd_and_missing_cluster_are_reported_in_log_and_response()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await etcd.KillServerAsync(0);
        await using var cluster = await OrdoServeCluster.StartAsync(
            2,
            prepare: cluster => etcd.ConfigureAsOrdoBackend(cluster),
            membersToStart: 0
        );
        await using var waitingMember = TestChildProcess.StartOrdo(cluster.WorkingDirectory, "serve", "--member", "2");
        await AssertReportedAsync("whether etcd:servers is right");
        etcd.StartServer(0);
        await AssertReportedAsync("ordo cluster init");
        cluster.StartMember(1);
        await cluster.InitializeAsync();
        await Eventually.TrueAsync("member 2 is ready", cluster.GetMemberClient(2).IsReadyAsync);

        async Task AssertReportedAsync(string message)
        {
            await waitingMember.WaitForErrorLineAsync(line => line.Contains(message, StringComparison.Ordinal));
            await Eventually.TrueAsync($"a request fails with '{message}'", async () =>
                await cluster.GetMemberClient(2).TryNextIdsAsync(SequenceName) is { ErrorCode: "unavailable" } response
                && response.Body.Contains(message, StringComparison.Ordinal)
            );
        }
    }

    private static async Task<JsonElement> GetBackendStatusAsync(MemberHttpClient member) =>
        (await member.SendAsync(HttpMethod.Get, "v1/cluster")).BodyJson.GetProperty("backend");

    /// <summary>
    /// Waits until the cluster status reports the given reason for an unhealthy backend. Then asserts that the
    /// readiness check reports the same reason.
    /// </summary>
    private static async Task WaitUntilBackendIsUnhealthyAsync(MemberHttpClient member, string reason)
    {
        await Eventually.TrueAsync($"the backend reports '{reason}'", async () =>
        {
            var backend = await GetBackendStatusAsync(member);
            return !backend.GetProperty("healthy").GetBoolean()
                && backend.GetProperty("detail").GetString()!.Contains(reason, StringComparison.Ordinal);
        });
        var readiness = await member.SendAsync(HttpMethod.Get, "health/ready");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, readiness.StatusCode);
        Assert.Contains(reason, readiness.Body, StringComparison.Ordinal);
    }
}
