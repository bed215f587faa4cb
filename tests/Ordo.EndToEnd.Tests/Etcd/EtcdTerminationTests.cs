using System.Net;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Etcd;

/// <summary>Tests <c>ordo cluster terminate</c>.</summary>
[Part(TestPart.Variants)]
public sealed class EtcdTerminationTests
{
    private const string SequenceName = "orders";
    private const string SavedMessage = "This member has saved all of the cluster's changes.";
    private const int TerminatedExitCode = 3;

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Running_paused_restarted_and_new_members_issue_nothing_more()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartAsync(etcd, members: 3);
        var clusterId = await ReadClusterIdAsync(etcd);

        await cluster.KillMemberAsync(3);
        cluster.GetMemberProcess(2).Send(Signal.Stop);
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, count: 50);
        var lateRequest = TryNextAsync(cluster, member: 2);

        (await TerminateAsync(cluster, clusterId)).AssertSuccess();
        cluster.GetMemberProcess(2).Send(Signal.Continue);

        await AssertStopsAsync(cluster, member: 1, SavedMessage);
        await AssertStopsAsync(cluster, member: 2, "was terminated");
        Assert.NotEqual(HttpStatusCode.OK, (await lateRequest)?.StatusCode);

        (await TerminateAsync(cluster, clusterId)).AssertSuccess();
        cluster.StartMember(1);
        await AssertStopsAsync(cluster, member: 1, SavedMessage);
        cluster.StartMember(3);
        await AssertStopsAsync(cluster, member: 3, "was terminated");

        Directory.Delete(cluster.GetDataDirectory(3), recursive: true);
        await cluster
            .StartMember(3)
            .WaitForErrorLineAsync(line => line.Contains("which was terminated", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Killed_member_catches_up_so_that_a_recovery_from_it_loses_nothing()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartAsync(etcd, members: 1);
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, count: 50);
        await cluster.KillMemberAsync(1);

        (await TerminateAsync(cluster, await ReadClusterIdAsync(etcd))).AssertSuccess();
        cluster.StartMember(1);
        await AssertStopsAsync(cluster, member: 1, SavedMessage);

        Directory.Move(cluster.GetDataDirectory(1), Path.Combine(cluster.WorkingDirectory, "retired"));
        const string Recover = "cluster recover retired --config ordo.json --data member-1 --accept-data-loss";
        var report = (
            await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                [.. Recover.Split(' '), "--drop-all-users", "--json"]
            )
        ).AssertSuccess();
        var token = (string)JsonNode.Parse(string.Concat(report))!["adminToken"]!;

        // The operator has forgotten the new prefix.
        Assert.Equal(1, await cluster.StartMember(1).WaitForExitAsync());
        Assert.Contains("needs an unused prefix", cluster.GetMemberStderrLines(1)[^1], StringComparison.Ordinal);

        etcd.ConfigureAsOrdoBackend(cluster, ("prefix", "again/"));
        var member = cluster.GetMemberClient(1);
        member.UseToken(token);
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        var sequence = await member.SendAsync(HttpMethod.Get, $"v1/sequences/{SequenceName}");
        Assert.Equal("50", sequence.BodyJson.GetProperty("lastId").ToString());
    }

    [Theory]
    [InlineData("ordo/log/", TerminatedExitCode, "Its log has been deleted")]
    [InlineData("ordo/", 1, "etcd has no record|holds no cluster")] // The member may write a key before it stops.
    [Tier(TestTier.Integration)]
    public async Task Deleting_the_keys_does_not_revive_a_member(string prefix, int exitCode, string message)
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartAsync(etcd, members: 1);
        cluster.GetMemberProcess(1).Send(Signal.Stop);
        var lateRequest = TryNextAsync(cluster, member: 1);
        (await TerminateAsync(cluster, await ReadClusterIdAsync(etcd))).AssertSuccess();

        // After the compaction and the restart, not even a watch can report the end of the log.
        await etcd.RunEtcdctlWithRetryAsync("del", "--prefix", prefix);
        await etcd.RunEtcdctlWithRetryAsync("put", "other", "key");
        await etcd.RunEtcdctlWithRetryAsync("compact", $"{await etcd.GetLatestRevisionAsync()}");
        await etcd.KillServerAsync(0);
        etcd.StartServer(0);
        await etcd.WaitUntilReadyAsync();
        cluster.GetMemberProcess(1).Send(Signal.Continue);

        Assert.NotEqual(0, await cluster.GetMemberProcess(1).WaitForExitAsync());
        Assert.NotEqual(HttpStatusCode.OK, (await lateRequest)?.StatusCode);
        Assert.Equal(exitCode, await cluster.StartMember(1).WaitForExitAsync());
        Assert.Matches(message, cluster.GetMemberStderrLines(1)[^1]);
    }

    [Fact]
    public async Task Wrong_ID_or_prefix_changes_nothing_and_an_outage_is_reported()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartAsync(etcd, members: 1);
        var clusterId = await ReadClusterIdAsync(etcd);

        (await TerminateAsync(cluster, "prod")).AssertFailedWithOneErrorLine(2, "ordo backup verify");
        (await TerminateAsync(cluster, $"{Guid.NewGuid()}")).AssertFailedWithOneErrorLine(1, "holds another cluster");
        etcd.ConfigureAsOrdoBackend(cluster, ("prefix", "other/"));
        (await TerminateAsync(cluster, clusterId)).AssertFailedWithOneErrorLine(1, "holds no cluster");

        Assert.Empty(await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "other/"));
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);

        await etcd.KillServerAsync(0);
        (await TerminateAsync(cluster, clusterId)).AssertFailedWithOneErrorLine(1, "is unavailable");
    }

    private static Task<OrdoServeCluster> StartAsync(EtcdTestCluster etcd, int members) =>
        OrdoServeCluster.StartAsync(members, prepare: cluster => etcd.ConfigureAsOrdoBackend(cluster));

    private static async Task<string> ReadClusterIdAsync(EtcdTestCluster etcd) =>
        (await etcd.RunEtcdctlWithRetryAsync("get", "--print-value-only", "ordo/cluster"))[0];

    private static Task<ProcessResult> TerminateAsync(OrdoServeCluster cluster, string clusterId) =>
        TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "cluster",
            "terminate",
            clusterId,
            "--config",
            "ordo.json"
        );

    private static Task<MemberHttpResponse?> TryNextAsync(OrdoServeCluster cluster, int member) =>
        cluster.GetMemberClient(member).TrySendAsync(HttpMethod.Post, $"v1/sequences/{SequenceName}/next");

    private static async Task AssertStopsAsync(OrdoServeCluster cluster, int member, string message)
    {
        Assert.Equal(TerminatedExitCode, await cluster.GetMemberProcess(member).WaitForExitAsync());
        Assert.Contains(message, cluster.GetMemberStderrLines(member)[^1], StringComparison.Ordinal);
    }
}
