namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>Runs the shell commands and SQL statements in the guide to locks.</summary>
public sealed class LocksGuideTests(SharedMember shared)
{
    private const string GuidePath = "docs/guides/locks.md";

    [Fact]
    public async Task Shell_commands_make_two_fenced_writes_and_release_the_lock()
    {
        Prerequisite.RequirePrograms("curl", "jq");
        using var folder = new TemporaryFolder();
        File.CreateSymbolicLink(folder["ordo"], Repository.OrdoExecutablePath);
        var cluster = await shared.GetClusterAsync();
        var environment = cluster.ClientEnvironmentVariables;

        // The commands share variables, so they run as one script.
        var script = string.Join('\n', MarkdownGuide.ReadShellCommands(GuidePath).Select(command => command.Line))
            .Replace("localhost:7410", environment["ORDO_SERVER"], StringComparison.Ordinal);
        (await TestChildProcess.RunAsync(folder.Path, "/bin/sh", ["-ec", script], environment)).AssertSuccess();

        Assert.Equal(["3"], await cluster.RunOrdoAndGetOutputAsync("next", "report-ids"));
        (await cluster.RunOrdoAsync("lock", "nightly", "--ttl", "1h", "--no-wait", "--", "true")).AssertSuccess();
    }

    [Fact]
    public async Task SQL_fence_rejects_only_older_tokens_of_the_same_lock()
    {
        var guide = await File.ReadAllTextAsync(
            Repository.GetFullPath(GuidePath),
            TestContext.Current.CancellationToken
        );
        var statements = guide.Split("```sql").Skip(1).Select(rest => rest.Split("```")[0]).ToList();
        await using var postgres = await PostgresServer.StartAsync();
        Assert.Empty(await postgres.QueryAsync(statements[0]));

        Assert.Equal("17", await FenceAsync("nightly", 17));
        Assert.Equal("23", await FenceAsync("nightly", 23));
        Assert.Equal("23", await FenceAsync("nightly", 23));
        Assert.Empty(await FenceAsync("nightly", 17));
        Assert.Equal("5", await FenceAsync("other", 5));

        Task<string> FenceAsync(string name, int token) =>
            postgres.QueryAsync($"PREPARE fence AS {statements[1]} EXECUTE fence('{name}', {token})");
    }
}
