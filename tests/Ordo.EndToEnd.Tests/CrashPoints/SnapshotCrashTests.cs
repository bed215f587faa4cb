using static Ordo.EndToEnd.Tests.CrashPoints.CrashTesting;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>Kills a member at each crash point while it saves or receives a snapshot.</summary>
[Part(TestPart.CrashPoints)]
[Kind(TestKind.Exclusive)]
public sealed class SnapshotCrashTests
{
    [Fact]
    public async Task Member_survives_a_crash_while_it_saves_a_snapshot_and_recycles_its_log()
    {
        await using var cluster = await StartClusterAsync(1);
        var member = cluster.GetMemberClient(1);
        var original = await Workload.PopulateAsync(member);

        // Nearly fill the first segment, so that each run needs only a few writes.
        for (var mebibytes = 0; mebibytes < 8; mebibytes++)
        {
            await original.GrowLogAsync(member);
        }

        await cluster.SaveAsTemplateAsync(1);
        await CrashPointExplorer.ExploreAsync("snapshot-raft", "state.new", async run =>
        {
            var workload = original with { };
            cluster.CopyTemplateTo(cluster.GetDataDirectory(1));
            var oldestSegment = Directory
                .GetFiles(cluster.GetDataDirectory(1), "wal-*.log")
                .Min(StringComparer.Ordinal);
            await run.CrashMemberAsync(cluster, 1, async exited =>
            {
                await workload.IssueNextIdAsync(member, exited);
                await Eventually.TrueAsync("the oldest segment is released", async () =>
                {
                    await workload.GrowLogAsync(member, exited);
                    return !File.Exists(oldestSegment);
                });
                await workload.IssueNextIdAsync(member, exited);
            });
            await cluster.AssertResumesAsync(1, workload);
            await cluster.KillAndDeleteMemberAsync(1);
        });
    }

    [Fact]
    public async Task Member_on_etcd_survives_a_crash_while_it_saves_its_final_snapshot()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartClusterAsync(1, etcd);
        var workload = await Workload.PopulateAsync(cluster.GetMemberClient(1));
        var topic = new TopicWorkload(workload, cluster.GetMemberClient(1));
        await topic.PopulateAsync();
        await topic.ApplyPendingChangesAsync(TestContext.Current.CancellationToken);
        await CrashPointExplorer.ExploreAsync("snapshot-etcd", "state.new", async run =>
        {
            await cluster.GetMemberProcess(1).TerminateAndWaitAsync();
            await run.CrashMemberAsync(cluster, 1, async exited =>
            {
                await workload.IssueNextIdAsync(cluster.GetMemberClient(1), exited);
                UnixProcess.TerminateIfRunning(cluster.GetMemberProcess(1).ProcessId);
                await cluster.GetMemberProcess(1).WaitForExitAsync();
            });
            await cluster.AssertResumesAsync(1, workload);
            await topic.AssertIntactAsync();
        });
    }

    [Fact]
    public async Task Follower_survives_a_crash_while_it_receives_a_snapshot()
    {
        await using var cluster = await StartClusterAsync(3);
        var follower = cluster.GetMemberClient(3);
        var workload = await Workload.PopulateAsync(follower);
        await Eventually.TrueAsync("the follower has a snapshot that the transfer will replace", async () =>
        {
            await workload.GrowLogAsync(follower);
            return cluster.GetSnapshotIndex(3) > 0;
        });

        var hasSeenTransfer = false;
        await CrashPointExplorer.ExploreAsync("transfer-raft", "manifest.incoming", async run =>
        {
            await cluster.KillMemberAsync(3);
            await CompactLogOfFirstTwoMembersAsync(cluster, workload);
            hasSeenTransfer |= await CrashAndCatchUpAsync(cluster, 3, workload, run);
        });
        Assert.True(hasSeenTransfer);
    }

    /// <summary>Lets a member crash while it catches up, and checks that it resumes.</summary>
    /// <returns>Whether the restarted member certainly got a snapshot from a peer, because it has saved none.</returns>
    private static async Task<bool> CrashAndCatchUpAsync(
        OrdoServeCluster cluster,
        int id,
        Workload workload,
        CrashRun run
    )
    {
        var member = cluster.GetMemberClient(id);
        await run.CrashMemberAsync(cluster, id, exited => workload.IssueNextIdAsync(member, exited));
        var indexAtCrash = cluster.GetSnapshotIndex(id);
        await cluster.AssertResumesAsync(id, workload);

        var hasNewSnapshot = cluster.GetSnapshotIndex(id) > indexAtCrash;
        var metrics = await workload.SendAsync(member, HttpMethod.Get, "metrics");
        var saved = metrics
            .Body.Split('\n')
            .Single(line => line.StartsWith("ordo_snapshots_total", StringComparison.Ordinal));
        return hasNewSnapshot && saved.Split(' ')[1] == "0";
    }

    /// <summary>Writes until neither member has the log entries that follow the current end of the log.</summary>
    private static async Task CompactLogOfFirstTwoMembersAsync(OrdoServeCluster cluster, Workload workload)
    {
        // A member retains twice the snapshot interval and the state for followers that lag.
        var member = cluster.GetMemberClient(1);
        await workload.IssueNextIdAsync(member);
        for (var mebibytes = 0; mebibytes < 18; mebibytes++)
        {
            await workload.GrowLogAsync(member);
        }

        var status = await workload.SendAsync(member, HttpMethod.Get, "v1/cluster");
        var applied = status.BodyJson.GetProperty("members")[0].GetProperty("appliedIndex").GetInt64();
        await Eventually.TrueAsync("both members have a new snapshot", async () =>
        {
            await workload.GrowLogAsync(member);
            return cluster.GetSnapshotIndex(1) >= applied && cluster.GetSnapshotIndex(2) >= applied;
        });
    }
}
