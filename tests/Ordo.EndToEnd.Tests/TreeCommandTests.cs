using System.Text.Json.Nodes;
using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the <c>ordo tree</c> commands against a cluster.</summary>
public sealed class TreeCommandTests(SharedMember shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_are_created_changed_listed_removed_and_watched()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1);
        await using var watch = StartWatch(cluster, "/app", "--recursive");
        await watch.WaitForErrorLineAsync(line => line.Contains("Watching", StringComparison.Ordinal));

        await AssertOutputAsync(cluster, "ordo tree create /app/color blue --parents", "/app/color");
        await AssertOutputAsync(cluster, "ordo tree set /app/color green --expect-version 0", "1");
        await AssertFailsAsync(cluster, "ordo tree set /app/color red --expect-version 0", "expected version");
        await AssertFailsAsync(cluster, "ordo tree rm /app/color --expect-version 0", "expected version");
        await AssertFailsAsync(cluster, "ordo tree rm /app/color --fence job=1", "job");
        await AssertOutputAsync(cluster, "ordo tree get /app/color", "green");
        await AssertOutputAsync(cluster, "ordo tree create /app/color/ --sequential --ttl 1h", "/app/color/0000000000");
        await AssertOutputAsync(cluster, "ordo tree ls", "app", "zookeeper");
        await AssertOutputAsync(cluster, "ordo tree ls -r /app", "/app/color", "/app/color/0000000000");
        await AssertFailsAsync(cluster, "ordo tree rm /app", "has children");
        var read = JsonNode.Parse((await RunAsync(cluster, "ordo tree get /app/color --json")).AssertSuccess()[0])!;
        Assert.Equal(("green", 1), ((string?)read["data"], (int)read["stat"]!["version"]!));
        await AssertOutputAsync(cluster, "ordo tree rm /app --recursive --yes", "removed /app");
        await AssertFailsAsync(cluster, "ordo tree get /app", "There is no node '/app'");

        await watch.WaitForOutputLineAsync(line => line.EndsWith("deleted\t/app", StringComparison.Ordinal));
        Assert.Equal(
            [
                "created\t/app",
                "created\t/app/color",
                "changed\t/app/color",
                "created\t/app/color/0000000000",
                "deleted\t/app/color/0000000000",
                "deleted\t/app/color",
                "deleted\t/app",
            ],
            watch.OutputLines.Select(line => line.Split('\t', 2)[1])
        );

        await using var resumed = StartWatch(cluster, "/app", "--after", $"{read["position"]}", "--json");
        var change = await resumed.WaitForOutputLineAsync(_ => true);
        Assert.Matches("""^{"position":[0-9]+,"kind":"deleted","path":"/app"}$""", change);
        await using var lost = StartWatch(cluster, "/app", "--after", $"{long.MaxValue}");
        Assert.Matches("^[0-9]+\tmissed\t/app$", await lost.WaitForOutputLineAsync(_ => true));
    }

    [Fact]
    public async Task Data_from_a_file_or_standard_input_is_unchanged()
    {
        var cluster = await shared.GetClusterAsync();
        await File.WriteAllBytesAsync(Path.Combine(cluster.WorkingDirectory, "data"), [0xFF, 0, 13, 10], Cancellation);
        await AssertOutputAsync(cluster, "ordo tree create /raw --file data && ordo tree get /raw | cmp data", "/raw");
        await AssertOutputAsync(cluster, "ordo tree set /raw -- --text && ordo tree get /raw", "1", "--text");
        await AssertOutputAsync(cluster, "ordo tree set /raw < data", "2");
        await AssertFailsAsync(cluster, "ordo tree set /raw < /dev/null", "standard input is empty");
        await AssertFailsAsync(cluster, "ordo tree set /raw --file - < /dev/zero", "exceeds 1 MiB");
        var read = JsonNode.Parse((await RunAsync(cluster, "ordo tree get /raw --json")).AssertSuccess()[0])!;
        Assert.Equal("/wANCg==", (string?)read["base64"]);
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
            var unreadable = new CreateNodeOptions { CreateParents = true, Acl = [new(AclPermissions.Write)] };
            await client.Tree.CreateAsync("/app/a", default, unreadable, Cancellation);
        }

        var admin = await GrantAsync("ordo access grant boss --admin ''");
        var user = await GrantAsync($"{admin} access grant app --write /app --write app. --read '/my files'");
        var users = (await RunAsync(cluster, $"{admin} access ls")).AssertSuccess();
        Assert.Matches(@"(?m)^app +'/my files' +/app app\.\* ", string.Join('\n', users));

        await AssertOutputAsync(cluster, $"{user} tree create /app/b", "/app/b");
        await AssertFailsAsync(cluster, $"{user} tree create /apple", "denied");
        var list = await RunAsync(cluster, $"{user} tree ls /app --recursive");
        Assert.Equal(["/app/a", "/app/b"], list.OutputLines);
        Assert.Equal(1, list.ExitCode);
        Assert.Contains("'/app/a' are not listed", Assert.Single(list.ErrorLines), StringComparison.Ordinal);

        async Task<string> GrantAsync(string script) =>
            $"ORDO_TOKEN={Assert.Single((await RunAsync(cluster, script)).OutputLines)} ordo";
    }

    private static async Task AssertOutputAsync(OrdoUpCluster cluster, string script, params string[] lines) =>
        Assert.Equal(lines, (await RunAsync(cluster, script)).AssertSuccess());

    private static async Task AssertFailsAsync(OrdoUpCluster cluster, string script, string error) =>
        (await RunAsync(cluster, script)).AssertFailedWithOneErrorLine(1, error);

    private static Task<ProcessResult> RunAsync(OrdoUpCluster cluster, string script) =>
        TestChildProcess.RunAsync(
            cluster.WorkingDirectory,
            "/bin/bash",
            ["-c", $"ordo() {{ '{Repository.OrdoExecutablePath}' \"$@\"; }}; {script}"],
            cluster.ClientEnvironmentVariables
        );

    private static TestChildProcess StartWatch(OrdoUpCluster cluster, params string[] arguments) =>
        TestChildProcess.Start(
            cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            ["tree", "watch", .. arguments],
            cluster.ClientEnvironmentVariables
        );
}
