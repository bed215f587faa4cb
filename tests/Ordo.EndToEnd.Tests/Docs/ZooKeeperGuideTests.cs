namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>Runs the example in the guide for ZooKeeper clients.</summary>
public sealed class ZooKeeperGuideTests(SharedMember shared)
{
    [Fact]
    public async Task CLI_reads_the_node_that_the_kazoo_example_writes()
    {
        Python.RequirePackages("kazoo");
        var guide = await File.ReadAllTextAsync(
            Repository.GetFullPath("docs/guides/zookeeper.md"),
            TestContext.Current.CancellationToken
        );
        using var folder = new TemporaryFolder();
        var cluster = await shared.GetClusterAsync();
        var program = guide
            .Split("```python")[1]
            .Split("```")[0]
            .Replace(
                "localhost:7411,localhost:7421,localhost:7431",
                $"127.0.0.1:{cluster.GetMemberClient(1).ZooKeeperPort}",
                StringComparison.Ordinal
            );

        (await TestChildProcess.RunAsync(folder.Path, Python.InterpreterPath, ["-c", program])).AssertSuccess();

        Assert.Equal(["blue"], await cluster.RunOrdoAndGetOutputAsync("node", "get", "/app/color"));
    }
}
