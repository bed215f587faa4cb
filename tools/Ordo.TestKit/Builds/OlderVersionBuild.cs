namespace Ordo.TestKit;

/// <summary>Builds <c>ordo</c> from an earlier commit on first use, and caches it under <c>artifacts</c>.</summary>
public static class OlderVersionBuild
{
    /// <summary>The commit to upgrade from. It must use the current storage and peer formats.</summary>
    private const string BaselineCommit = "8a98a4a312d72d1502f7528e655b13bd8341dc79";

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
            TestChildProcess.Run(Repository.Root, "git", "archive", "--output", archive, BaselineCommit).ExitCode == 0,
            $"a git clone that has the commit {BaselineCommit} (git fetch --unshallow)"
        );
        var stagingFolder = $"{folder}.{Environment.ProcessId}";
        await TestChildProcess.RunCheckedAsync("tar", "-C", source.Path, "-xf", archive, "--exclude=systems");

        // MSBuild nodes that outlive the command would keep its output open.
        string[] options = ["-c", "Release", "-v", "q", "-p:RunAnalyzers=false", "-nodeReuse:false"];
        await TestChildProcess.RunCheckedAsync(
            "dotnet",
            ["build", source["src/Ordo.Cli"], "-o", stagingFolder, .. options]
        );
        Directory.Move(stagingFolder, folder);
    }
}
