namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>Runs the example in the guide for ZooKeeper clients.</summary>
public sealed class ZooKeeperGuideTests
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
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var program = guide
            .Split("```python")[1]
            .Split("```")[0]
            .Replace(
                "localhost:7411,localhost:7421,localhost:7431",
                $"127.0.0.1:{cluster.GetMemberClient(1).ZooKeeperPort}",
                StringComparison.Ordinal
            )
            // A busy test machine needs longer timeouts.
            .Replace(")\nzk.start()", ", timeout=40)\nzk.start(120)", StringComparison.Ordinal);

        (await TestChildProcess.RunAsync(folder.Path, Python.InterpreterPath, ["-c", program])).AssertSuccess();

        Assert.Equal(["blue"], await cluster.RunOrdoAndGetOutputAsync("tree", "get", "/app/color"));
    }
}
