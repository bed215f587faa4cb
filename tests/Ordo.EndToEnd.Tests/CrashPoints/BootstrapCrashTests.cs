using static Ordo.EndToEnd.Tests.CrashPoints.CrashTesting;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>Kills a process at each crash point of a cluster's first start.</summary>
[Part(TestPart.CrashPoints)]
[Kind(TestKind.Exclusive)]
public sealed class BootstrapCrashTests
{
    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Only_member_finishes_an_interrupted_bootstrap(string backend)
    {
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await StartClusterAsync(1, etcd, membersToStart: 0);
        await CrashPointExplorer.ExploreAsync($"bootstrap-{backend}", "member.tmp", run =>
        {
            etcd?.ConfigureAsOrdoBackend(cluster, ("prefix", $"{Guid.NewGuid()}/"));
            return BootstrapAsync(cluster, victim: 1, run);
        });
    }

    /// <remarks>The cluster has two members, so it has a quorum only if the killed member votes again.</remarks>
    [Theory]
    [InlineData("bootstrap-creator", 1, "")]
    [InlineData("bootstrap-named-joiner", 2, "orders")]
    public async Task Member_with_a_peer_finishes_an_interrupted_bootstrap(string scenario, int victim, string name)
    {
        await using var cluster = await StartClusterAsync(2, membersToStart: 0);
        cluster.SetClusterName(name);
        var peer = victim == 1 ? 2 : 1;
        await CrashPointExplorer.ExploreAsync(scenario, "member.tmp", async run =>
        {
            cluster.StartMember(peer);
            await BootstrapAsync(cluster, victim, run);
            await cluster.KillAndDeleteMemberAsync(peer);
        });
    }

    [Fact]
    public async Task Up_finishes_an_interrupted_bootstrap()
    {
        await using var cluster = await StartClusterAsync(2, membersToStart: 0);
        var member = cluster.GetMemberClient(1);
        string[] arguments = ["up", .. cluster.GetUpOptions()];
        await CrashPointExplorer.ExploreAsync("bootstrap-up", "ordo.json", async run =>
        {
            var workload = new Workload();
            await run.CrashCommandAsync(cluster, arguments, exited => workload.IssueNextIdAsync(member, exited));

            await using var up = cluster.StartOrdo(arguments);
            Assert.True(await BecomesReadyAsync(up, member), string.Join(" | ", up.ErrorLines));
            await workload.IssueNextIdAsync(member);
            await up.KillAndWaitAsync();
            Directory.Delete(cluster.GetPath("ordo-data"), recursive: true);
        });
    }

    private static async Task BootstrapAsync(OrdoServeCluster cluster, int victim, CrashRun run)
    {
        var workload = new Workload();
        await run.CrashMemberAsync(cluster, victim, async exited =>
        {
            await workload.IssueNextIdAsync(cluster.GetMemberClient(victim), exited);
            await workload.IssueNextIdAsync(cluster.GetMemberClient(victim), exited);
        });
        await cluster.AssertResumesAsync(victim, workload);
        await cluster.KillAndDeleteMemberAsync(victim);
    }
}
