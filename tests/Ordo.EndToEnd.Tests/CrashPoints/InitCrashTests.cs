using static Ordo.EndToEnd.Tests.CrashPoints.CrashTesting;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>Kills a process at each crash point of a cluster's initialization.</summary>
[Part(TestPart.CrashPoints)]
[Kind(TestKind.Exclusive)]
public sealed class InitCrashTests
{
    private const string InitPath = "v1/cluster/init";

    /// <remarks>With Raft, two members have a quorum only if the killed member votes again.</remarks>
    [Theory]
    [InlineData("init-single", "raft", 1, 1, new[] { 1 })]
    [InlineData("init-single", "etcd", 1, 1, new[] { 1 })]
    [InlineData("init-coordinator", "raft", 2, 2, new[] { 2 })]
    [InlineData("init-twice", "raft", 2, 1, new[] { 1, 2 })]
    [InlineData("init-twice", "etcd", 2, 1, new[] { 1, 2 })]
    public async Task Repeated_init_completes_an_interrupted_one(
        string scenario,
        string backend,
        int members,
        int victim,
        int[] coordinators
    )
    {
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await StartClusterAsync(members, etcd, membersToStart: 0);
        await CrashPointExplorer.ExploreAsync($"{scenario}-{backend}", "member.tmp", async run =>
        {
            etcd?.ConfigureAsOrdoBackend(cluster, ("prefix", $"{Guid.NewGuid()}/"));
            var workload = await CrashDuringInitAsync(cluster, victim, coordinators, run);
            cluster.StartMember(victim);
            await AssertInitCompletesAsync(cluster, workload);
        });
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Disk_that_is_lost_during_init_causes_no_second_cluster(string backend)
    {
        await using var etcd = backend == "etcd" ? await EtcdTestCluster.StartAsync() : null;
        await using var cluster = await StartClusterAsync(2, etcd, membersToStart: 0);
        HashSet<string?> errorCodes = [];
        await CrashPointExplorer.ExploreAsync($"init-lost-disk-{backend}", "member.tmp", async run =>
        {
            etcd?.ConfigureAsOrdoBackend(cluster, ("prefix", $"{Guid.NewGuid()}/"));
            var workload = await CrashDuringInitAsync(cluster, victim: 2, coordinators: [1], run);
            var lostDisk = cluster.GetPath("lost");
            Directory.Move(cluster.GetDataDirectory(2), lostDisk);
            cluster.StartMember(2);

            var response = await workload.SendAsync(cluster.GetMemberClient(2), HttpMethod.Post, InitPath);
            errorCodes.Add(response.ErrorCode);
            if (response.ErrorCode == "rejected")
            {
                // Follow the advice to put the original directory back.
                await cluster.KillAndDeleteMemberAsync(2);
                Directory.Move(lostDisk, cluster.GetDataDirectory(2));
                cluster.StartMember(2);
            }
            else
            {
                Directory.Delete(lostDisk, recursive: true);
            }

            await AssertInitCompletesAsync(cluster, workload);
        });

        // A disk that is lost before the first proposal does not matter. A later loss must be noticed.
        Assert.Contains("rejected", errorCodes);
        Assert.Contains(errorCodes, code => code != "rejected");
    }

    [Fact]
    public async Task Up_finishes_an_interrupted_init()
    {
        await using var cluster = await StartClusterAsync(2, membersToStart: 0);
        var member = cluster.GetMemberClient(1);
        string[] arguments = ["up", .. cluster.GetUpOptions()];
        await CrashPointExplorer.ExploreAsync("init-up", "ordo.json", async run =>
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

    /// <summary>Starts all members, sends an init to each coordinator, and requests IDs until the crash.</summary>
    private static async Task<Workload> CrashDuringInitAsync(
        OrdoServeCluster cluster,
        int victim,
        int[] coordinators,
        CrashRun run
    )
    {
        foreach (var peer in cluster.MemberClients.Where(member => member.MemberId != victim))
        {
            cluster.StartMember(peer.MemberId);
        }

        var workload = new Workload();
        await run.CrashMemberAsync(cluster, victim, async exited =>
        {
            var requests = coordinators.Select(id =>
                workload.SendAsync(cluster.GetMemberClient(id), HttpMethod.Post, InitPath, stop: exited)
            );

            // A surviving coordinator keeps waiting for the victim, so its request can overlap the recovery.
            var responses = await Task.WhenAll(requests).WaitAsync(exited);
            Assert.All(responses, response =>
                Assert.True(response.ErrorCode is null or "already-initialized", response.Body)
            );
            await workload.IssueNextIdAsync(cluster.GetMemberClient(victim), exited);
            await workload.IssueNextIdAsync(cluster.GetMemberClient(victim), exited);
        });
        return workload;
    }

    /// <summary>Repeats the init, and checks that all members continue one sequence. Then deletes them.</summary>
    private static async Task AssertInitCompletesAsync(OrdoServeCluster cluster, Workload workload)
    {
        await cluster.InitializeAsync();
        foreach (var member in cluster.MemberClients)
        {
            await cluster.AssertServesAsync(member.MemberId, workload);
        }

        await Task.WhenAll(cluster.MemberClients.Select(member => cluster.KillAndDeleteMemberAsync(member.MemberId)));
    }
}
