using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Etcd;

/// <summary>Tests the first start of a cluster on etcd.</summary>
public sealed class EtcdBootstrapTests
{
    private const string SequenceName = "once";

    [Fact]
    public async Task Up_bootstraps_on_etcd_and_resumes_after_a_restart()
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
            $"backend: etcd at {etcd.CommaSeparatedClientEndpoints}, healthy",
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
    [Part(TestPart.Variants)]
    public async Task Advice_after_a_prefix_collision_starts_the_cluster()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        string[] backend = ["--backend", "etcd", "--etcd", etcd.CommaSeparatedClientEndpoints];
        await using var first = await OrdoUpCluster.StartAsync(1, backend);
        var directory = first.WorkingDirectory;
        var basePort = MemberPorts.AllocateBasePort(1);
        string[] up = ["up", "--data", "second", "--members", "1", "--base-port", $"{basePort}", "--json", .. backend];
        var collision = await TestChildProcess.RunOrdoAsync(directory, up);
        Assert.Contains(collision.OutputLines, line => line.Contains("etcd:prefix", StringComparison.Ordinal));

        string[] retry = [.. up, "--etcd-prefix", "other/"];
        var rejected = await TestChildProcess.RunOrdoAsync(directory, retry);
        rejected.AssertFailedWithOneErrorLine(2, "set etcd:prefix to 'other/'");

        var config = Path.Combine(directory, "second", "ordo.json");
        File.WriteAllText(config, File.ReadAllText(config).Replace("ordo/", "other/", StringComparison.Ordinal));
        await using var second = TestChildProcess.StartOrdo(directory, retry);
        await second.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Second_cluster_cannot_use_the_same_prefix()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.KillMemberAsync(1);
        var result = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "serve",
            "--member",
            "1",
            "--data",
            "another",
            "--bootstrap"
        );
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(
            "Give each cluster a prefix of its own (etcd:prefix)",
            result.ErrorLines[^1],
            StringComparison.Ordinal
        );

        // In the second cluster, member 1 has a different address, and member 2 is not yet registered in etcd.
        await using var other = await OrdoServeCluster.StartAsync(2, membersToStart: 0);
        etcd.ConfigureAsOrdoBackend(other);
        var second = await TestChildProcess.RunOrdoAsync(
            other.WorkingDirectory,
            "serve",
            "--member",
            "2",
            "--bootstrap"
        );
        Assert.Equal(1, second.ExitCode);
        Assert.Contains(
            $"but the local member list has 127.0.0.1:{other.GetMemberClient(1).PeerPort}",
            second.ErrorLines[^1],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Member_with_a_mistyped_prefix_does_not_bootstrap_while_its_peer_runs()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(
            2,
            prepare: starting => etcd.ConfigureAsOrdoBackend(starting),
            membersToStart: 1
        );
        cluster.SetConfigSection(
            "etcd",
            new JsonObject { ["servers"] = etcd.CommaSeparatedClientEndpoints, ["prefix"] = "mistyped/" }
        );
        cluster.StartMember(2);
        await Eventually.TrueAsync("member 2 reports its peer", () =>
            cluster
                .GetMemberStderrLines(2)
                .Any(line => line.Contains("member 1 already belongs to a cluster", StringComparison.Ordinal))
        );
        Assert.False(await cluster.GetMemberClient(2).IsReadyAsync());
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Fact]
    public async Task Member_does_not_bootstrap_while_a_peer_is_unresponsive()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(
            2,
            prepare: starting => etcd.ConfigureAsOrdoBackend(starting),
            membersToStart: 0
        );
        using var stalledPeer = new TcpListener(IPAddress.Loopback, cluster.GetMemberClient(2).PeerPort);
        stalledPeer.Start();
        cluster.StartMember(1);
        await Eventually.TrueAsync("member 1 reports its peer", () =>
            cluster
                .GetMemberStderrLines(1)
                .Any(line => line.Contains("member 2 may belong to a cluster", StringComparison.Ordinal))
        );
        Assert.False(await cluster.GetMemberClient(1).IsReadyAsync());

        stalledPeer.Stop();
        await cluster.WaitUntilReadyAsync(1);
    }
}
