namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>
/// The program <c>ordo</c> of an earlier commit: built for the first test that needs it, and kept below
/// <c>artifacts</c>.
/// </summary>
internal static class EarlierBuild
{
    /// <summary>
    /// The last commit whose members know no topics: the first feature level, and version 3 of the peer protocol.
    /// </summary>
    private const string WithoutTopics = "a55413a";

    /// <summary>The program; skips the test where the repository lacks the commit.</summary>
    public static async Task<string> WithoutTopicsAsync()
    {
        var folder = Path.Combine(Repository.Root, "artifacts", "earlier", WithoutTopics);
        if (!Directory.Exists(folder))
        {
            await MakeAsync(folder);
        }

        return Path.Combine(folder, "ordo");
    }

    /// <summary>
    /// The folder gets its name once all is in it: a build that was broken off is not taken for a whole one.
    /// </summary>
    private static async Task MakeAsync(string folder)
    {
        using var source = new TemporaryFolder();
        var archive = source["source.tar"];
        Prerequisite.Require(
            await TryRunAsync(Repository.Root, "git", "archive", "--output", archive, WithoutTopics),
            $"a git clone that has the commit {WithoutTopics} (git fetch --unshallow)"
        );
        var making = $"{folder}.{Environment.ProcessId}";
        Assert.True(
            await TryRunAsync(source.Path, "tar", "-xf", archive, "--exclude=systems"),
            "The sources cannot be unpacked."
        );
        string[] quickly = ["-p:RunAnalyzers=false", "-nodeReuse:false"]; // Nodes that stay would hold the output open.
        Assert.True(
            await TryRunAsync(
                source.Path,
                "dotnet",
                ["build", "src/Ordo.Cli", "-c", "Release", "-o", making, "-v", "q", "-nologo", .. quickly]
            ),
            $"The commit {WithoutTopics} does not build."
        );
        Directory.Move(making, folder);
    }

    private static async Task<bool> TryRunAsync(string folder, string program, params IReadOnlyList<string> arguments)
    {
        await using var running = RunningProgram.Start(folder, program, arguments);
        running.CloseInput();
        var ended = await running.Exited.WaitAsync(TestContext.Current.CancellationToken); // A build may take longer than Until.Limit.
        foreach (var line in ended == 0 ? [] : running.Output.Concat(running.Errors))
        {
            TestContext.Current.TestOutputHelper?.WriteLine(line);
        }

        return ended == 0;
    }
}
