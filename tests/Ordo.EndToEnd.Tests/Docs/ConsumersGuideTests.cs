namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>Runs the shell commands in the guide to consumers.</summary>
public sealed class ConsumersGuideTests
{
    [Fact]
    public async Task Shell_and_HTTP_loops_process_each_message_once()
    {
        Prerequisite.RequirePrograms("curl", "jq");
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(folder["ordo"], Repository.OrdoExecutablePath);
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var environment = cluster.ClientEnvironmentVariables;
        var lines = MarkdownGuide.ReadShellCommands("docs/guides/consumers.md").Select(command => command.Line);
        var script = string.Join('\n', lines)
            .Replace("localhost:7410", environment["ORDO_SERVER"], StringComparison.Ordinal);

        var result = await TestChildProcess.RunAsync(folder.Path, "/bin/sh", ["-ec", script], environment);

        result.AssertSuccess();
        var cancellation = TestContext.Current.CancellationToken;
        Assert.Equal("Order 1\nOrder 2\n", await File.ReadAllTextAsync(folder["mailed.txt"], cancellation));
        Assert.Equal("Order 1\nOrder 2\n", await File.ReadAllTextAsync(folder["shipped.txt"], cancellation));
        Assert.Contains("lag: 1", result.OutputLines);
    }
}
