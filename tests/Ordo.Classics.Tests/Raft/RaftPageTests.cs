namespace Ordo.Classics.Tests.Raft;

/// <summary>Runs the sample session of RAFT.md in a shell, on free ports.</summary>
[Tier(TestTier.Integration)]
public sealed class RaftPageTests
{
    private const string Page = "systems/Ordo.Classics/docs/RAFT.md";

    [Fact]
    public async Task The_sample_session_prints_what_the_page_shows()
    {
        var page = File.ReadAllText(Repository.PathOf(Page)).ReplaceLineEndings("\n");
        var commands = Guide.Commands(Page);
        Assert.Equal([true, false], commands.Select(command => command.IsServer));
        await using var configured = new RaftServers(3, started: 0);
        await using var servers = RunningProgram.Shell(configured.Folder, $"exec {commands[0].Line}");
        await servers.LineAsync(line => line.Contains("| I am a leader", StringComparison.Ordinal));

        // The session is repeated, because a follower learns of a commit only with the next heartbeat.
        var session = commands[1].Line.Replace("127.0.0.1 5000", configured.AddressOf(0), StringComparison.Ordinal);
        var output = "";
        await Until.TrueAsync(
            () => $"the page shows this output:\n{output}",
            async () =>
            {
                await using var client = RunningProgram.Shell(configured.Folder, session);
                output = string.Join('\n', (await client.FinishedAsync()).Succeeded());
                return page.Contains($"```text\n{output}\n```", StringComparison.Ordinal);
            }
        );
        Assert.Equal(0, await servers.InterruptAsync());
    }
}
