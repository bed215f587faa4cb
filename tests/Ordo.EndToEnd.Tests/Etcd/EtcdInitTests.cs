using System.Net;
using System.Net.Sockets;

namespace Ordo.EndToEnd.Tests.Etcd;

/// <summary>Tests the initialization of a cluster on etcd.</summary>
[Part(TestPart.Variants)]
public sealed class EtcdInitTests
{
    private const string SequenceName = "once";

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Up_initializes_on_etcd_and_resumes_after_a_restart()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoUpCluster.StartAsync(
            3,
            "--backend",
            "etcd",
            "--etcd",
            etcd.CommaSeparatedClientEndpoints,
            "--etcd-prefix",
            "team/"
        );
        Assert.Equal(
            $"backend: etcd at {etcd.CommaSeparatedClientEndpoints}; feature level: 2",
            (await cluster.RunOrdoAndGetOutputAsync("cluster", "status"))[0]
        );
        Assert.Equal(["1"], await cluster.RunOrdoAndGetOutputAsync("next", SequenceName));
        Assert.Equal(["1"], await cluster.RunOrdoAndGetOutputAsync("topic", "publish", "news", "hello"));
        Assert.NotEmpty(await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "--keys-only", "team/log/"));
        await cluster.RestartAsync();
        Assert.Equal(2, (await cluster.GetMemberClient(3).NextIdsAsync(SequenceName)).FirstIssuedId);
        Assert.Equal(
            ["1\thello"],
            await cluster.RunOrdoAndGetOutputAsync(
                "topic",
                "read",
                "news",
                "--server",
                cluster.GetMemberClient(2).ApiAddress
            )
        );
    }

    [Fact]
    public async Task Member_processes_of_up_do_not_ask_for_an_init()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        string[] options = ["--processes", "--backend", "etcd", "--etcd", etcd.CommaSeparatedClientEndpoints];
        await using var cluster = await OrdoUpCluster.StartAsync(1, options);

        Assert.Equal(["1"], await cluster.RunOrdoAndGetOutputAsync("next", SequenceName));
        Assert.DoesNotContain(
            "cluster init",
            string.Concat(cluster.OrdoUpProcess.ErrorLines),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Advice_after_a_prefix_collision_starts_the_cluster()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        string[] backend = ["--backend", "etcd", "--etcd", etcd.CommaSeparatedClientEndpoints];
        await using var first = await OrdoUpCluster.StartAsync(1, backend);
        var directory = first.WorkingDirectory;
        var basePort = MemberPorts.AllocateBasePort(1);
        string[] up = ["up", "--data", "second", "--members", "1", "--base-port", $"{basePort}", "--json", .. backend];
        var collision = await TestChildProcess.RunOrdoAsync(directory, up);
        Assert.Contains(collision.ErrorLines, line => line.Contains("etcd:prefix", StringComparison.Ordinal));

        string[] retry = [.. up, "--etcd-prefix", "other/"];
        var rejected = await TestChildProcess.RunOrdoAsync(directory, retry);
        rejected.AssertFailedWithOneErrorLine(2, "set etcd:prefix to 'other/'");

        var config = Path.Combine(directory, "second", "ordo.json");
        File.WriteAllText(config, File.ReadAllText(config).Replace("ordo/", "other/", StringComparison.Ordinal));
        await using var second = TestChildProcess.StartOrdo(directory, retry);
        await second.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Concurrent_inits_create_one_cluster()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartUninitializedAsync(etcd, members: 2);

        var responses = await Task.WhenAll(cluster.MemberClients.Select(InitAsync));

        Assert.All(responses, response =>
            Assert.True(response.ErrorCode is null or "already-initialized", response.Body)
        );
        await cluster.WaitUntilReadyAsync();
        var clusterId = await ReadClusterIdAsync(etcd, "ordo/");
        foreach (var member in cluster.MemberClients)
        {
            var repeated = await InitAsync(member);
            Assert.Equal("already-initialized", repeated.ErrorCode);
            Assert.Contains(clusterId, repeated.Body, StringComparison.Ordinal);
            Assert.Equal(member.MemberId, (await member.NextIdsAsync(SequenceName)).FirstIssuedId);
        }
    }

    [Fact]
    public async Task Only_one_of_two_clusters_gets_a_shared_prefix()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var first = await StartUninitializedAsync(etcd, members: 1);
        await using var second = await StartUninitializedAsync(etcd, members: 1);

        var responses = await Task.WhenAll(InitAsync(first.GetMemberClient(1)), InitAsync(second.GetMemberClient(1)));

        var refusal = Assert.Single(responses, response => response.ErrorCode == "rejected");
        Assert.Contains("needs an unused prefix", refusal.Body, StringComparison.Ordinal);
        var refused = refusal == responses[0] ? first : second;
        await refused.KillMemberAsync(1);
        etcd.ConfigureAsOrdoBackend(refused, ("prefix", "other/"));
        refused.StartMember(1);
        await refused.InitializeAsync();
        Assert.NotEqual(await ReadClusterIdAsync(etcd, "ordo/"), await ReadClusterIdAsync(etcd, "other/"));
    }

    [Fact]
    public async Task Prefix_of_a_stopped_cluster_is_refused()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartUninitializedAsync(etcd, members: 1);
        await cluster.InitializeAsync();
        await RestartWithEmptyDirectoryAsync(cluster, 1);
        await AssertRefusedAsync(cluster.GetMemberClient(1), "needs an unused prefix");
    }

    [Fact]
    public async Task Prefix_with_keys_of_another_application_is_refused_and_left_unchanged()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await etcd.RunEtcdctlWithRetryAsync("put", "ordo/settings", "value");
        await using var cluster = await StartUninitializedAsync(etcd, members: 1);

        await AssertRefusedAsync(cluster.GetMemberClient(1), "ordo/settings");

        Assert.Equal(["ordo/settings", "value"], await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", ""));
    }

    [Fact]
    public async Task Members_must_use_the_same_prefix_in_the_same_etcd()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var otherEtcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartUninitializedAsync(etcd, members: 2);
        foreach (var (server, prefix) in new[] { (etcd, "mistyped/"), (otherEtcd, "ordo/") })
        {
            await cluster.KillMemberAsync(2);
            server.ConfigureAsOrdoBackend(cluster, ("prefix", prefix));
            cluster.StartMember(2);
            await AssertRefusedAsync(cluster.GetMemberClient(2), "the same settings");
            Assert.Empty(await server.RunEtcdctlWithRetryAsync("get", "--prefix", ""));
        }
    }

    [Fact]
    public async Task Emptied_member_with_a_mistyped_prefix_creates_no_second_cluster()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartUninitializedAsync(etcd, members: 2);
        await cluster.InitializeAsync();
        etcd.ConfigureAsOrdoBackend(cluster, ("prefix", "mistyped/"));
        await RestartWithEmptyDirectoryAsync(cluster, 2);
        await AssertRefusedAsync(cluster.GetMemberClient(2), "Member 1 is already initialized");
        Assert.Empty(await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "mistyped/"));
    }

    [Fact]
    public async Task Init_creates_nothing_while_a_peer_is_unresponsive()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartUninitializedAsync(etcd, members: 2);
        await cluster.KillMemberAsync(2);
        using var stalledPeer = new TcpListener(IPAddress.Loopback, cluster.GetMemberClient(2).PeerPort);
        stalledPeer.Start();

        var response = await cluster.GetMemberClient(1).SendAsync(HttpMethod.Post, "v1/cluster/init");

        Assert.True(response.IsRetryable, response.Body);
        Assert.Contains("Member 2", response.Body, StringComparison.Ordinal);
        Assert.Empty(await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", ""));

        stalledPeer.Stop();
        cluster.StartMember(2);
        string[] init = ["cluster", "init", "--server", cluster.GetMemberClient(1).ApiAddress];
        (await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, init)).AssertSuccess();
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
    }

    [Fact]
    public async Task Member_that_created_the_keys_does_not_create_them_again()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartUninitializedAsync(etcd, members: 1);
        await cluster.InitializeAsync();
        await cluster.KillMemberAsync(1);
        await etcd.RunEtcdctlWithRetryAsync("del", "--prefix", "ordo/");

        Assert.Equal(1, await cluster.StartMember(1).WaitForExitAsync());

        Assert.Contains("etcd has no record", cluster.GetMemberStderrLines(1)[^1], StringComparison.Ordinal);
        Assert.Empty(await etcd.RunEtcdctlWithRetryAsync("get", "ordo/cluster"));
    }

    [Fact]
    public async Task Restored_member_creates_a_cluster_with_a_new_ID_once_and_only_under_an_unused_prefix()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartUninitializedAsync(etcd, members: 1);
        await cluster.InitializeAsync();
        string[] backup = ["backup", "ordo.backup", "--server", cluster.GetMemberClient(1).ApiAddress];
        (await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, backup)).AssertSuccess();
        await cluster.KillMemberAsync(1);
        Directory.Delete(cluster.GetDataDirectory(1), recursive: true);
        string[] restore = ["restore", "ordo.backup", "--config", "ordo.json", "--data", cluster.GetDataDirectory(1)];
        (await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, restore)).AssertSuccess();

        Assert.Equal(1, await cluster.StartMember(1).WaitForExitAsync());
        Assert.Contains("needs an unused prefix", cluster.GetMemberStderrLines(1)[^1], StringComparison.Ordinal);

        etcd.ConfigureAsOrdoBackend(cluster, ("prefix", "again/"));
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        Assert.NotEqual(await ReadClusterIdAsync(etcd, "ordo/"), await ReadClusterIdAsync(etcd, "again/"));

        await cluster.KillMemberAsync(1);
        etcd.ConfigureAsOrdoBackend(cluster, ("prefix", "mistyped/"));
        Assert.Equal(1, await cluster.StartMember(1).WaitForExitAsync());
        Assert.Empty(await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "mistyped/"));
    }

    /// <summary>Starts members with empty directories, and waits until they are live.</summary>
    private static async Task<OrdoServeCluster> StartUninitializedAsync(EtcdTestCluster etcd, int members)
    {
        var cluster = await OrdoServeCluster.StartAsync(members, membersToStart: 0);
        try
        {
            etcd.ConfigureAsOrdoBackend(cluster);
            await Task.WhenAll(cluster.MemberClients.Select(StartAsync));
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }

        Task StartAsync(MemberHttpClient member)
        {
            var process = cluster.StartMember(member.MemberId);
            return Eventually.TrueAsync($"member {member.MemberId} is live", async () =>
            {
                process.ThrowIfExited();
                return await member.TrySendAsync(HttpMethod.Get, "health/live") is { StatusCode: HttpStatusCode.OK };
            });
        }
    }

    private static async Task RestartWithEmptyDirectoryAsync(OrdoServeCluster cluster, int member)
    {
        await cluster.KillMemberAsync(member);
        Directory.Delete(cluster.GetDataDirectory(member), recursive: true);
        cluster.StartMember(member);
    }

    private static async Task<string> ReadClusterIdAsync(EtcdTestCluster etcd, string prefix) =>
        Assert.Single(await etcd.RunEtcdctlWithRetryAsync("get", "--print-value-only", $"{prefix}cluster"));

    private static async Task AssertRefusedAsync(MemberHttpClient member, string reason)
    {
        var response = await InitAsync(member);
        Assert.Equal("rejected", response.ErrorCode);
        Assert.Contains(reason, response.Body, StringComparison.Ordinal);
        Assert.False(await member.IsReadyAsync());
    }

    /// <summary>Repeats an init until it has a definite result.</summary>
    private static async Task<MemberHttpResponse> InitAsync(MemberHttpClient member)
    {
        MemberHttpResponse? response = null;
        await Eventually.TrueAsync(
            () => $"init has a result (last response: {response?.Body})",
            async () =>
                (response = await member.TrySendAsync(HttpMethod.Post, "v1/cluster/init")) is { IsRetryable: false }
        );
        return response!;
    }
}
