namespace Ordo.Classics.Tests.Raft;

/// <summary>Runs the sample session of RAFT.md in a shell, on free ports.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class RaftDocumentationTests
{
    private const string DocPath = "systems/Ordo.Classics/docs/RAFT.md";

    [Fact]
    public async Task Sample_session_output_matches_the_documentation()
    {
        var documentation = File.ReadAllText(Repository.GetFullPath(DocPath)).ReplaceLineEndings("\n");
        var commands = MarkdownGuide.ReadShellCommands(DocPath);
        Assert.Equal([true, false], commands.Select(command => command.IsServer));
        await using var cluster = new RaftClusterHarness(3, startedCount: 0);
        await using var servers = TestChildProcess.StartShellCommand(cluster.FolderPath, $"exec {commands[0].Line}");
        await servers.WaitForOutputLineAsync(line => line.Contains("| I am a leader", StringComparison.Ordinal));

        // Repeat the client commands until they print the documented output. A read from a follower can be stale,
        // because the follower learns of a commit only with the next heartbeat.
        var session = commands[1].Line.Replace("127.0.0.1 5000", cluster.GetServerAddress(0), StringComparison.Ordinal);
        var output = "";
        await Eventually.TrueAsync(
            () => $"the page shows this output:\n{output}",
            async () =>
            {
                await using var client = TestChildProcess.StartShellCommand(cluster.FolderPath, session);
                output = string.Join('\n', (await client.WaitForResultAsync()).AssertSuccess());
                return documentation.Contains($"```text\n{output}\n```", StringComparison.Ordinal);
            }
        );
        Assert.Equal(0, await servers.InterruptAndWaitAsync());
    }
}
