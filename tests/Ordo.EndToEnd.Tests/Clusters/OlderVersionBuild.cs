namespace Ordo.EndToEnd.Tests.Clusters;

/// <summary>Builds <c>ordo</c> from an earlier commit on first use, and caches it under <c>artifacts</c>.</summary>
internal static class OlderVersionBuild
{
    /// <summary>The commit to upgrade from. It must use the current storage and peer formats.</summary>
    private const string BaselineCommit = "153ac40cf37ca7f75ef24c7b79de1768f1c3b27c";

    /// <summary>
    /// Returns the path of the older executable, and builds it if necessary. As a <see cref="Prerequisite"/>, the Git
    /// repository must contain <see cref="BaselineCommit"/>.
    /// </summary>
    public static async Task<string> GetOrBuildExecutableAsync()
    {
        var folder = Path.Combine(Repository.Root, "artifacts", "earlier", BaselineCommit);
        if (!Directory.Exists(folder))
        {
            await BuildOldCommitAsync(folder);
        }

        return Path.Combine(folder, "ordo");
    }

    /// <summary>
    /// Builds into a staging directory and then renames it, so that an interrupted build is never cached.
    /// </summary>
    private static async Task BuildOldCommitAsync(string folder)
    {
        using var source = new TemporaryFolder();
        var archive = source["source.tar"];
        Prerequisite.Require(
            await TryRunProgramAsync(Repository.Root, "git", "archive", "--output", archive, BaselineCommit),
            $"a git clone that has the commit {BaselineCommit} (git fetch --unshallow)"
        );
        var stagingFolder = $"{folder}.{Environment.ProcessId}";
        Assert.True(
            await TryRunProgramAsync(source.Path, "tar", "-xf", archive, "--exclude=systems"),
            "The sources cannot be unpacked."
        );
        // Disable node reuse. MSBuild worker processes that outlive the build would keep its output pipe open, and the
        // test would keep waiting for the output to end.
        string[] fastBuildOptions = ["-p:RunAnalyzers=false", "-nodeReuse:false"];
        Assert.True(
            await TryRunProgramAsync(
                source.Path,
                "dotnet",
                [
                    "build",
                    "src/Ordo.Cli",
                    "-c",
                    "Release",
                    "-o",
                    stagingFolder,
                    "-v",
                    "q",
                    "-nologo",
                    .. fastBuildOptions,
                ]
            ),
            $"The commit {BaselineCommit} does not build."
        );
        Directory.Move(stagingFolder, folder);
    }

    private static async Task<bool> TryRunProgramAsync(
        string folder,
        string program,
        params IReadOnlyList<string> arguments
    )
    {
        await using var process = TestChildProcess.Start(folder, program, arguments);
        process.CloseInput();
        // A build may take longer than Eventually.DefaultTimeout.
        var exitCode = await process.ExitCodeTask.WaitAsync(TestContext.Current.CancellationToken);
        foreach (var line in exitCode == 0 ? [] : process.OutputLines.Concat(process.ErrorLines))
        {
            TestContext.Current.TestOutputHelper?.WriteLine(line);
        }

        return exitCode == 0;
    }
}
