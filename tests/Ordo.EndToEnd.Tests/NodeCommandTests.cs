using System.Text.Json.Nodes;
using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the <c>ordo node</c> commands against a cluster.</summary>
[Part(TestPart.Variants)]
public sealed class NodeCommandTests(SharedMember shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_are_created_updated_listed_deleted_and_watched()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1);
        await using var watch = cluster.StartOrdo("node", "watch", "/app", "--recursive");
        await watch.WaitForErrorLineAsync(line => line.Contains("Watching", StringComparison.Ordinal));

        await AssertOutputAsync(cluster, "ordo node create /app/color blue --parents", "/app/color");
        await AssertOutputAsync(cluster, "ordo node update /app/color green --expected-version 0", "1");
        await AssertRejectedAsync(cluster, "ordo node update /app/color red --expected-version 0", "expected version");
        await AssertRejectedAsync(cluster, "ordo node delete /app/color --expected-version 0", "expected version");
        await AssertRejectedAsync(cluster, "ordo node delete /app/color --fence job=1", "job");
        await AssertOutputAsync(cluster, "ordo node get /app/color", "green");
        await AssertOutputAsync(cluster, "ordo node create /app/color/ --sequential --ttl 1h", "/app/color/0000000000");
        await AssertOutputAsync(cluster, "ordo node list", "app", "zookeeper");
        await AssertOutputAsync(cluster, "ordo node list -r /app", "/app/color", "/app/color/0000000000");
        await AssertRejectedAsync(cluster, "ordo node delete /app", "has children");
        var read = JsonNode.Parse((await RunAsync(cluster, "ordo node get /app/color --json")).AssertSuccess()[0])!;
        Assert.Equal(("green", 1), ((string?)read["data"], (int)read["metadata"]!["version"]!));
        await AssertOutputAsync(cluster, "ordo node delete /app --recursive --yes", "deleted /app");
        await AssertRejectedAsync(cluster, "ordo node get /app", "There is no node '/app'");

        await watch.WaitForOutputLineAsync(line => line.EndsWith("deleted\t/app", StringComparison.Ordinal));
        Assert.Equal(
            [
                "created\t/app",
                "created\t/app/color",
                "updated\t/app/color",
                "created\t/app/color/0000000000",
                "deleted\t/app/color/0000000000",
                "deleted\t/app/color",
                "deleted\t/app",
            ],
            watch.OutputLines.Select(line => line.Split('\t', 2)[1])
        );

        await using var resumed = cluster.StartOrdo(
            "node",
            "watch",
            "/app",
            "--after-position",
            $"{read["position"]}",
            "--json"
        );
        var change = await resumed.WaitForOutputLineAsync(_ => true);
        Assert.Matches("""^{"changes":\[{"kind":"deleted","path":"/app","position":[0-9]+}\],""", change);
        await using var lost = cluster.StartOrdo("node", "watch", "/app", "--after-position", $"{long.MaxValue}");
        Assert.Matches("^[0-9]+\tmissed\t/app$", await lost.WaitForOutputLineAsync(_ => true));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Data_from_a_file_or_standard_input_is_unchanged()
    {
        var cluster = await shared.GetClusterAsync();
        await File.WriteAllBytesAsync(Path.Combine(cluster.WorkingDirectory, "data"), [0xFF, 0, 13, 10], Cancellation);
        await AssertOutputAsync(cluster, "ordo node create /raw --file data && ordo node get /raw | cmp data", "/raw");
        await AssertOutputAsync(cluster, "ordo node update /raw -- --text && ordo node get /raw", "1", "--text");
        await AssertOutputAsync(cluster, "ordo node update /raw < data", "2");
        (await RunAsync(cluster, "ordo node update /raw < /dev/null")).AssertFailedWithOneErrorLine(
            2,
            "standard input is empty"
        );
        (await RunAsync(cluster, "ordo node update /raw --file - < /dev/zero")).AssertFailedWithOneErrorLine(
            1,
            "exceeds 1 MiB"
        );
        var read = JsonNode.Parse((await RunAsync(cluster, "ordo node get /raw --json")).AssertSuccess()[0])!;
        Assert.Equal("/wANCg==", (string?)read["dataBase64"]);
    }

    [Fact]
    public async Task Path_permissions_and_ACLs_limit_a_user()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1);
        var options = new OrdoClientOptions
        {
            Endpoints = [new($"http://{cluster.GetMemberClient(1).ApiAddress}")],
            Timeout = Eventually.DefaultTimeout,
            StallTimeout = Eventually.DefaultTimeout,
        };
        await using (var client = new OrdoClient(options))
        {
            var unreadable = new NodeOptions
            {
                CreateParents = true,
                Acl = [new() { Permissions = AclPermissions.Write }],
            };
            await client.GetNode("/app/a").CreateAsync(default, unreadable, Cancellation);
        }

        var admin = await CreateUserAsync("ordo user create boss --admin ''");
        var user = await CreateUserAsync($"{admin} user create app --write /app --write app. --read '/my files'");
        var users = (await RunAsync(cluster, $"{admin} user list")).AssertSuccess();
        Assert.Matches(@"(?m)^app +'/my files' +/app app\.\* ", string.Join('\n', users));

        await AssertOutputAsync(cluster, $"{user} node create /app/b", "/app/b");
        await AssertRejectedAsync(cluster, $"{user} node create /apple", "denied");
        var list = await RunAsync(cluster, $"{user} node list /app --recursive");
        Assert.Equal(["/app/a", "/app/b"], list.OutputLines);
        Assert.Equal(ExitCodes.Rejected, list.ExitCode);
        Assert.Contains("'/app/a' are not listed", Assert.Single(list.ErrorLines), StringComparison.Ordinal);

        async Task<string> CreateUserAsync(string script) =>
            $"ORDO_TOKEN={Assert.Single((await RunAsync(cluster, script)).OutputLines)} ordo";
    }

    private static async Task AssertOutputAsync(OrdoUpCluster cluster, string script, params string[] lines) =>
        Assert.Equal(lines, (await RunAsync(cluster, script)).AssertSuccess());

    private static async Task AssertRejectedAsync(OrdoUpCluster cluster, string script, string error) =>
        (await RunAsync(cluster, script)).AssertFailedWithOneErrorLine(ExitCodes.Rejected, error);

    private static Task<ProcessResult> RunAsync(OrdoUpCluster cluster, string script) =>
        TestChildProcess.RunAsync(
            cluster.WorkingDirectory,
            "/bin/bash",
            ["-c", $"ordo() {{ '{Repository.OrdoExecutablePath}' \"$@\"; }}; {script}"],
            cluster.ClientEnvironmentVariables
        );
}
