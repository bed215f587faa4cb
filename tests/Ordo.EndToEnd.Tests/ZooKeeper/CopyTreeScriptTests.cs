using Ordo.TestKit.ZooKeeper;
using static Ordo.EndToEnd.Tests.ZooKeeper.ZooKeeperTesting;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.EndToEnd.Tests.ZooKeeper;

/// <summary>Tests <c>deploy/copy-zookeeper-tree.py</c> with a real ZooKeeper as the source.</summary>
[Part(TestPart.ThirdParty)]
public sealed class CopyTreeScriptTests
{
    private const string SuperUser = ApacheZooKeeper.SuperCredentials;

    private static readonly ZkRequest CreateJob = Create("/app/jobs/", mode: CreateMode.PersistentSequential);

    [Fact]
    public async Task Script_copies_data_ACLs_and_counters_or_says_why_it_cannot()
    {
        Python.RequirePackages("kazoo");
        Prerequisite.Require(File.Exists(ApacheZooKeeper.JarPath), "the package zookeeper");
        await using var cluster = await StartClusterAsync(members: 1);
        var sourcePort = TestPortAllocator.AllocateTcp();
        await using var zooKeeper = await ApacheZooKeeper.StartAsync(
            cluster.WorkingDirectory,
            [new(sourcePort)],
            ApacheZooKeeper.QuickStartFlags,
            TestContext.Current.CancellationToken
        );
        await using var source = await ConnectAsync(sourcePort);
        await CreateTreeAsync(source);

        var output = (await CopyAsync()).AssertSuccess();

        Assert.Contains("Nodes copied: 256. Ephemeral nodes skipped: 1.", output);
        await using var target = await ConnectAsync(cluster.GetMemberClient(1).ZooKeeperPort);
        await target.ExecuteAsync(Auth("digest", SuperUser));
        var persistentNodes = (await source.ReadSubtreeAsync("/app")).Where(node => node.Stat.EphemeralOwner == 0);
        Assert.Equal(persistentNodes.Select(WithoutStat), (await target.ReadSubtreeAsync("/app")).Select(WithoutStat));
        foreach (var request in new[] { CreateJob, Create("/top-", mode: CreateMode.PersistentSequential) })
        {
            Assert.Equal((await source.ExecuteAsync(request)).Path, (await target.ExecuteAsync(request)).Path);
        }

        (await CopyAsync("/app/private", "/subtree")).AssertSuccess();
        Assert.Equal([4], (await target.ExecuteAsync(GetData("/subtree/größe"))).Data);

        (await CopyAsync()).AssertFailedWithOneErrorLine(1, "is not empty");
        (await CopyAsync("/app/private", "/new", sourceAuth: "")).AssertFailedWithOneErrorLine(1, "NoAuthError");
        (await CopyAsync("/app/readable", "/new", sourceAuth: "")).AssertFailedWithOneErrorLine(1, "password hashes");

        Task<ProcessResult> CopyAsync(string sourcePath = "", string targetPath = "", string sourceAuth = SuperUser) =>
            TestChildProcess.RunAsync(
                Repository.Root,
                Python.InterpreterPath,
                [
                    "deploy/copy-zookeeper-tree.py",
                    $"127.0.0.1:{sourcePort}{sourcePath}",
                    cluster.GetConnectionString() + targetPath,
                ],
                new Dictionary<string, string> { ["SOURCE_AUTH"] = sourceAuth, ["TARGET_AUTH"] = SuperUser }
            );
    }

    private static NodeState WithoutStat(NodeState node) => node with { Stat = default };

    private static async Task CreateTreeAsync(ZkConnection client)
    {
        await client.ExecuteAsync(
            Auth("digest", SuperUser),
            Create("/app", [0, 255]),
            Create("/app/private", [], acl: [Acl.Digest("alice:secret")]),
            Create("/app/private/größe", [4]),
            Create("/app/readable", acl: [Acl.World(Perms.Read), Acl.Digest("alice:secret")]),
            Create("/app/jobs"),
            Create("/app/jobs/", mode: CreateMode.EphemeralSequential)
        );

        // The script needs several batches for this many nodes, and several multis for this many deleted ones.
        await client.ExecuteAsync(Multi(Enumerable.Repeat(CreateJob, 250)));
        ZkRequest[] pair = [Create("/app/jobs/done"), Delete("/app/jobs/done")];
        for (var i = 0; i < 3; i++)
        {
            await client.ExecuteAsync(Multi(Enumerable.Repeat(pair, 1000).SelectMany(requests => requests)));
        }
    }
}
