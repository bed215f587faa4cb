using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Etcd;

/// <summary>Tests that a rollback of etcd or of a data directory is detected, and the recovery from it.</summary>
[Part(TestPart.Variants)]
public sealed class EtcdRecoveryTests
{
    private const string SequenceName = "once";
    private const string AdminToken = "the-token-of-the-first-admin";

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Etcd_rollback_is_detected_before_an_ID_is_reissued()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartSecuredClusterAsync(etcd, 3);
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        await etcd.RunEtcdctlWithRetryAsync("snapshot", "save", "old");
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        // This read ensures that member 3 has applied the second request.
        await cluster.GetMemberClient(3).SendAsync(HttpMethod.Get, $"v1/sequences/{SequenceName}");
        await cluster.GetMemberProcess(3).TerminateAndWaitAsync();
        // The member has no local log, so it writes a snapshot at shutdown.
        Assert.NotEmpty(Directory.GetFiles(cluster.GetDataDirectory(3), "*.snap", SearchOption.AllDirectories));
        await etcd.RestartFromSnapshotAsync("old");
        Assert.Equal(1, await cluster.GetMemberProcess(1).WaitForExitAsync());
        Assert.Contains("etcd has lost commands", cluster.GetMemberStderrLines(1)[^1], StringComparison.Ordinal);
        // A member must detect at every start that etcd was rolled back, so member 3 starts twice.
        foreach (var member in new[] { 1, 3, 3 })
        {
            Assert.Equal(1, await cluster.StartMember(member).WaitForExitAsync());
            Assert.Contains(
                "etcd has lost commands",
                cluster.GetMemberStderrLines(member)[^1],
                StringComparison.Ordinal
            );
        }

        // Recover the cluster from the data of member 1. The recovered cluster uses a new key prefix in etcd.
        await cluster.KillMemberAsync(2);
        Directory.Delete(cluster.GetDataDirectory(2), recursive: true);
        Directory.Delete(cluster.GetDataDirectory(3), recursive: true);
        await RecoverClusterUnderNewPrefixAsync(etcd, cluster);
        foreach (var member in cluster.MemberClients)
        {
            cluster.StartMember(member.MemberId);
            await cluster.WaitUntilReadyAsync(member.MemberId);
        }

        await ResumeAsync(cluster);
        Assert.Equal(3, (await cluster.GetMemberClient(3).NextIdsAsync(SequenceName)).FirstIssuedId);
        Assert.Equal(4, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
    }

    [Fact]
    public async Task Recovery_after_an_etcd_rollback_includes_the_entries_left_in_etcd()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartSecuredClusterAsync(etcd, 1);
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, count: 50);
        await etcd.RunEtcdctlWithRetryAsync("snapshot", "save", "old");
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        var newestBatch = (await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "--keys-only", "ordo/log/")).Last(
            line => line.Length > 0
        )["ordo/log/".Length..];
        await Eventually.TrueAsync("the member has recorded its newest batch", () =>
            File.ReadAllText(Path.Combine(cluster.GetDataDirectory(1), "etcd"))
                .Contains(newestBatch, StringComparison.Ordinal)
        );
        await cluster.KillMemberAsync(1);
        await etcd.RestartFromSnapshotAsync("old");
        Assert.Equal(1, await cluster.StartMember(1).WaitForExitAsync());

        await RecoverClusterUnderNewPrefixAsync(etcd, cluster);
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        await ResumeAsync(cluster);

        // A periodic snapshot may also have preserved the ID that etcd lost.
        Assert.InRange((await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId, 51, 52);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Rolled_back_data_directory_is_rejected()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartSecuredClusterAsync(etcd, 1);
        await cluster.KillMemberAsync(1);
        (
            await TestChildProcess.RunAsync(cluster.WorkingDirectory, "cp", ["-r", cluster.GetDataDirectory(1), "copy"])
        ).AssertSuccess();
        for (var start = 0; start < 2; start++)
        {
            cluster.StartMember(1);
            await cluster.WaitUntilReadyAsync();
            await cluster.KillMemberAsync(1);
        }

        var result = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            "serve",
            "--member",
            "1",
            "--data",
            "copy"
        );
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("an older copy of the directory of member 1", result.ErrorLines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recovery_retains_idempotency_keys_when_cluster_time_lags_the_wall_clock()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartSecuredClusterAsync(etcd, 1);
        await cluster.KillMemberAsync(1);
        // Simulate a cluster time that is years behind the wall clock.
        await etcd.RunEtcdctlWithRetryAsync("put", "ordo/clock", "1000000");
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, "kept")).FirstIssuedId);
        await cluster.GetMemberProcess(1).TerminateAndWaitAsync();

        await RecoverClusterUnderNewPrefixAsync(etcd, cluster);
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        await ResumeAsync(cluster);
        Assert.Equal(2, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, "kept")).FirstIssuedId);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Recovery_needs_consent_to_the_loss_and_names_the_users_that_return()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartSecuredClusterAsync(etcd, 1);
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        await cluster.GetMemberProcess(1).TerminateAndWaitAsync();
        MoveDataAside(etcd, cluster);

        var refused = await RecoverAsync(cluster);

        refused.AssertFailedWithOneErrorLine(1, "It lacks all later changes");
        refused.AssertFailedWithOneErrorLine(1, "even if they were revoked later: admin with 1 token");
        Assert.False(Directory.Exists(cluster.GetDataDirectory(1)));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Recovery_from_a_snapshot_without_users_requires_a_new_admin()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName);
        await cluster.GetMemberProcess(1).TerminateAndWaitAsync();
        MoveDataAside(etcd, cluster);

        (await RecoverAsync(cluster, "--accept-data-loss")).AssertFailedWithOneErrorLine(1, "--drop-all-users");
        (await RecoverAsync(cluster, "--accept-data-loss", "--drop-all-users")).AssertSuccess();

        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal("unauthenticated", (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).ErrorCode);
    }

    [Fact]
    public async Task Recovery_from_a_killed_member_has_its_periodic_snapshot()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartSecuredClusterAsync(etcd, 1);
        await cluster.GetMemberClient(1).NextIdsAsync(SequenceName, count: 50);
        var log = await etcd.RunEtcdctlWithRetryAsync("get", "--prefix", "ordo/log/", "-w", "json");
        var lastRevision = JsonNode.Parse(log[0])!["kvs"]!.AsArray().Max(batch => (long)batch!["create_revision"]!);
        await Eventually.TrueAsync("a snapshot includes the IDs", async () =>
            await etcd.RunEtcdctlWithRetryAsync("get", "--print-value-only", "ordo/floor") is [var floor]
            && long.Parse(floor, provider: null) >= lastRevision
        );
        await cluster.KillMemberAsync(1);

        await RecoverClusterUnderNewPrefixAsync(etcd, cluster);
        cluster.StartMember(1);
        await cluster.WaitUntilReadyAsync();
        await ResumeAsync(cluster);
        Assert.Equal(51, (await cluster.GetMemberClient(1).NextIdsAsync(SequenceName)).FirstIssuedId);
    }

    private static Task<OrdoServeCluster> StartSecuredClusterAsync(EtcdTestCluster etcd, int members) =>
        OrdoServeCluster.StartAsync(members, prepare: cluster =>
        {
            etcd.ConfigureAsOrdoBackend(cluster);
            cluster.SetConfigSection("access", new() { ["adminToken"] = AdminToken });
            foreach (var member in cluster.MemberClients)
            {
                member.UseToken(AdminToken);
            }
        });

    /// <summary>Reports only the first ID as used, so that the next ID shows what the recovery has preserved.</summary>
    private static async Task ResumeAsync(OrdoServeCluster cluster)
    {
        var tokenFile = Path.Combine(cluster.WorkingDirectory, "admin.token");
        File.WriteAllText(tokenFile, AdminToken);
        var result = await cluster.GetMemberClient(1).ResumeAsync([$"{SequenceName},1"], "--token-file", tokenFile);
        result.AssertSuccess();
    }

    /// <summary>
    /// Recovers the cluster from the data of member 1. The recovered cluster uses a new key prefix in etcd.
    /// </summary>
    private static async Task RecoverClusterUnderNewPrefixAsync(EtcdTestCluster etcd, OrdoServeCluster cluster)
    {
        MoveDataAside(etcd, cluster);
        (await RecoverAsync(cluster, "--accept-data-loss")).AssertSuccess();
    }

    private static void MoveDataAside(EtcdTestCluster etcd, OrdoServeCluster cluster)
    {
        Directory.Move(cluster.GetDataDirectory(1), $"{cluster.WorkingDirectory}/left");
        etcd.ConfigureAsOrdoBackend(cluster, ("prefix", "again/"));
    }

    private static Task<ProcessResult> RecoverAsync(OrdoServeCluster cluster, params string[] options) =>
        TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            ["cluster", "recover", "left", "--config", "ordo.json", "--member", "1", "--data", "member-1", .. options]
        );
}
