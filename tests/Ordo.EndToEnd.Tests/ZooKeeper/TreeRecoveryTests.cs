using Ordo.TestKit.ZooKeeper;
using static Ordo.EndToEnd.Tests.ZooKeeper.ZooKeeperTesting;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.EndToEnd.Tests.ZooKeeper;

/// <summary>Tests the tree across a restart, across backup and restore, and on the etcd backend.</summary>
[Part(TestPart.Variants)]
public sealed class TreeRecoveryTests
{
    private const string Credentials = "alice:secret";
    private const long OneDayMs = 86_400_000;

    private static readonly ZkRequest Login = Auth("digest", Credentials);
    private static readonly ZkRequest CreateJob = Create("/app/jobs/", mode: CreateMode.PersistentSequential);

    [Fact]
    public async Task Tree_and_session_survive_a_crash_of_all_members()
    {
        await using var cluster = await StartClusterAsync();
        await using var client = await ConnectAsync(cluster.GetMemberClient(1).ZooKeeperPort);
        var nodes = await CreateTreeAsync(client);

        int[] members = [1, 2, 3];
        await Task.WhenAll(members.Select(cluster.KillMemberAsync));
        await Task.WhenAll(members.Select(cluster.RestartAsync));

        await using var resumed = await ConnectAsync(cluster.GetMemberClient(2).ZooKeeperPort, client.ResumeRequest);
        Assert.Equal(client.Session.SessionId, (await resumed.ExecuteAsync(Exists("/owner"))).Stat.EphemeralOwner);
        await AssertTreeSurvivedAsync(resumed, nodes);
    }

    [Fact]
    public async Task Restore_keeps_the_tree_and_ends_the_sessions()
    {
        await using var cluster = await StartClusterAsync(members: 1);
        var folder = cluster.WorkingDirectory;
        var member = cluster.GetMemberClient(1);
        await using var client = await ConnectAsync(member.ZooKeeperPort);
        var nodes = await CreateTreeAsync(client);

        // After a restore, ephemeral nodes remain for the timeout of their session. A second session has a short
        // timeout, so that the test can wait for its node. Its reads keep it alive until the backup has finished.
        await using (var owner = await ConnectAsync(member.ZooKeeperPort))
        {
            await owner.ExecuteAsync(Create("/brief", mode: CreateMode.Ephemeral));
            await using var shortened = await ConnectAsync(member.ZooKeeperPort, WithShortTimeout(owner));
            var backup = RunOrdoAsync("backup", "ordo.backup", "--server", member.ApiAddress);
            await Eventually.TrueAsync("the backup has finished", async () =>
            {
                await shortened.ExecuteAsync(Exists("/brief"));
                return backup.IsCompleted;
            });
            await backup;
        }

        await using var writer = await ConnectAsync(member.ZooKeeperPort);
        await writer.ExecuteAsync(Enumerable.Range(0, 50).Select(i => Create($"/app/after-backup-{i}")));

        var basePort = MemberPorts.AllocateBasePort(3);
        await RunOrdoAsync("restore", "ordo.backup", "--data", "new", "--base-port", $"{basePort}");
        var environment = new Dictionary<string, string>
        {
            ["ORDO_ELECTION__TIMEOUTMIN"] = OrdoServeCluster.LongElectionTimeoutMin,
            ["ORDO_ELECTION__TIMEOUTMAX"] = OrdoServeCluster.LongElectionTimeoutMax,
        };
        await using var up = TestChildProcess.Start(
            folder,
            Repository.OrdoExecutablePath,
            ["up", "--data", "new", "--json"],
            environment
        );
        await up.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));

        // `up` can report readiness before all members listen.
        using var restored = new MemberHttpClient(1, $"127.0.0.1:{basePort + 10}");
        await Eventually.TrueAsync("the restored member is ready", restored.IsReadyAsync);
        await using var reader = await ConnectAsync(restored.ZooKeeperPort);

        // A client may have seen zxids beyond the backup. It must still learn that its session has expired.
        await using var resumed = await ConnectAsync(
            restored.ZooKeeperPort,
            client.ResumeRequest with
            {
                LastZxid = writer.LastZxid,
            }
        );
        Assert.Equal(0, resumed.Session.SessionId);

        // The node proves that the restore has ended the session. An expiry would have deleted the node.
        Assert.Equal(client.Session.SessionId, (await reader.ExecuteAsync(Exists("/owner"))).Stat.EphemeralOwner);
        await AssertTreeSurvivedAsync(reader, nodes);
        await WaitUntilDeletedAsync(reader, "/brief");
        Assert.True(reader.LastZxid > writer.LastZxid);

        async Task RunOrdoAsync(params string[] arguments) =>
            (await TestChildProcess.RunOrdoAsync(folder, arguments)).AssertSuccess();
    }

    [Fact]
    public async Task Etcd_backend_replicates_the_tree_fires_watches_and_removes_expired_nodes()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await StartClusterAsync(etcd: etcd);
        await using var writer = await ConnectAsync(cluster.GetMemberClient(1).ZooKeeperPort);
        await using var watcher = await ConnectAsync(cluster.GetMemberClient(2).ZooKeeperPort);
        var nodes = await CreateTreeAsync(writer);
        await AssertTreeSurvivedAsync(watcher, nodes);

        await watcher.ExecuteAsync(AddWatch("/", recursive: true));
        await writer.ExecuteAsync(Create("/brief", mode: CreateMode.Ttl, ttlMs: 100));
        Assert.Equal("Created /brief", await ReadEventAsync());
        Assert.Equal("Deleted /brief", await ReadEventAsync());

        // Move the writer's session to another member, shorten its timeout, and abandon it there.
        await using var resumed = await ConnectAsync(
            cluster.GetMemberClient(3).ZooKeeperPort,
            WithShortTimeout(writer)
        );
        await cluster.KillMemberAsync(3);
        Assert.Equal("Deleted /owner", await ReadEventAsync());

        async Task<string> ReadEventAsync() =>
            (await watcher.Events.ReadAsync(TestContext.Current.CancellationToken)).ToString();
    }

    private static ConnectRequest WithShortTimeout(ZkConnection client) =>
        client.ResumeRequest with
        {
            TimeoutMs = 5000,
        };

    /// <summary>Creates the ephemeral node /owner, and returns a new subtree /app with the other kinds.</summary>
    private static async Task<List<NodeState>> CreateTreeAsync(ZkConnection client)
    {
        await client.ExecuteAsync(
            Login,
            Create("/owner", mode: CreateMode.Ephemeral),
            Create("/app", [1]),
            SetData("/app", [2, 3]),
            Create("/app/private", []),
            SetAcl("/app/private", [Acl.Digest(Credentials)]),
            Create("/app/ttl", mode: CreateMode.Ttl, ttlMs: OneDayMs),
            Create("/app/container", mode: CreateMode.Container),
            Create("/app/container/child"),
            Create("/app/jobs"),
            CreateJob,
            CreateJob,
            Delete("/app/jobs/0000000001")
        );
        return await client.ReadSubtreeAsync("/app");
    }

    private static async Task AssertTreeSurvivedAsync(ZkConnection client, List<NodeState> nodes)
    {
        await client.ExecuteAsync(Login, Sync());
        Assert.Equal(nodes, await client.ReadSubtreeAsync("/app"));
        Assert.Equal("/app/jobs/0000000002", (await client.ExecuteAsync(CreateJob)).Path);
        await client.ExecuteAsync(Delete("/app/container/child"));
        await WaitUntilDeletedAsync(client, "/app/container");
    }

    private static Task WaitUntilDeletedAsync(ZkConnection client, string path) =>
        Eventually.TrueAsync($"{path} is deleted", async () =>
            (await client.SendAsync(Exists(path))).Error == ZkError.NoNode
        );
}
