using static Ordo.EndToEnd.Tests.ZooKeeper.ZooKeeperTesting;

namespace Ordo.EndToEnd.Tests.ZooKeeper;

/// <summary>Kills the Ordo leader while one of Apache's ZooKeeper clients is connected to it.</summary>
[Part(TestPart.ThirdParty)]
[Kind(TestKind.Exclusive)]
public sealed class ClientFailoverTests
{
    private const string ZkCliPath = "/usr/share/zookeeper/bin/zkCli.sh";

    [Fact]
    public async Task Curator_recipes_keep_their_guarantees()
    {
        string[] libraries =
        [
            "curator-client",
            "curator-framework",
            "curator-recipes",
            "zookeeper",
            "guava",
            "slf4j-api",
        ];
        var jars = libraries.Select(name => $"/usr/share/java/{name}.jar").ToList();
        Prerequisite.RequirePrograms("java", "javac");
        Prerequisite.Require(jars.All(File.Exists), "the package libcurator-recipes-java");

        await RunWithFailoverAsync("java", "-cp", string.Join(':', jars), GetProgramPath("CuratorRecipes.java"));
    }

    [Fact]
    public async Task C_client_moves_its_session_to_another_member()
    {
        Prerequisite.RequirePrograms("gcc");
        Prerequisite.Require(File.Exists("/usr/include/zookeeper/zookeeper.h"), "the package libzookeeper-mt-dev");
        using var folder = new TemporaryFolder();
        string[] arguments = [GetProgramPath("c_client.c"), "-o", "client", "-lzookeeper_mt"];
        (await TestChildProcess.RunAsync(folder.Path, "gcc", arguments)).AssertSuccess();

        await RunWithFailoverAsync(folder["client"]);
    }

    [Fact]
    public async Task ZkCli_resumes_its_session_when_its_member_returns()
    {
        Prerequisite.Require(File.Exists(ZkCliPath), "the package zookeeper");
        await using var cluster = await StartClusterAsync();
        var leader = await cluster.WaitForLeaderIdAsync();
        await using var cli = TestChildProcess.StartShellCommand(
            cluster.WorkingDirectory,
            $"exec {ZkCliPath} -timeout 40000 -server 127.0.0.1:{cluster.GetMemberClient(leader).ZooKeeperPort} 2>&1"
        );
        try
        {
            await ExpectAsync("state:SyncConnected");
            await cli.WriteInputLineAsync("addauth digest alice:secret");
            await RunAsync("create /app first auth::cdrwa", "Created /app");
            await RunAsync("create -e -s /app/owner-", "Created /app/owner-0000000000");
            await RunAsync("get -w /app", "first");

            await cluster.KillAndFailOverAsync(leader);
            await cluster.RestartAsync(leader);

            await ExpectAsync("state:SyncConnected");
            await RunAsync("getEphemerals /", "[/app/owner-0000000000]");
            await RunAsync("set -v 0 /app second", "type:NodeDataChanged path:/app");
            await RunAsync("stat /app", "dataVersion = 1");
            await RunAsync("whoami", "digest: alice");
            await RunAsync("getAcl /app", "'digest,'alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=");
            await RunAsync("create -c /app/container", "Created /app/container");
            await RunAsync("create -t 600000 /app/ttl", "Created /app/ttl");
            await RunAsync("sync /app", "Sync is OK");
            await RunAsync("ls /app", "[container, owner-0000000000, ttl]");
            await RunAsync("delete /app", "Node not empty: /app");
            await cli.WriteInputLineAsync("deleteall /app");
            await RunAsync("ls /", "[zookeeper]");
        }
        finally
        {
            // Killing the script would leave its Java process running.
            await cli.CloseInputAndWaitAsync();
        }

        Task ExpectAsync(string text) =>
            cli.WaitForNextOutputLineAsync(line => line.Contains(text, StringComparison.Ordinal), text);

        async Task RunAsync(string command, string expectedOutput)
        {
            await cli.WriteInputLineAsync(command);
            await ExpectAsync(expectedOutput);
        }
    }

    /// <summary>
    /// Runs a program that checks its own results. Its last argument is a connection string that starts with the
    /// leader. The leader is killed when the program prints "ready".
    /// </summary>
    private static async Task RunWithFailoverAsync(string program, params string[] arguments)
    {
        await using var cluster = await StartClusterAsync();
        var leader = await cluster.WaitForLeaderIdAsync();
        await using var client = TestChildProcess.Start(
            cluster.WorkingDirectory,
            program,
            [.. arguments, cluster.GetConnectionString(leader)]
        );
        await client.WaitForOutputLineAsync(line => line == "ready");

        await cluster.KillAndFailOverAsync(leader);

        await client.WriteInputLineAsync("continue");
        (await client.WaitForResultAsync()).AssertSuccess();
    }
}
