namespace Ordo.EndToEnd.Tests.BackupFormat4;

/// <summary>The backups and the data directory that <c>record.py</c> got from the build with backup format 4.</summary>
internal static class OldCluster
{
    public static readonly string Folder = Repository.GetFullPath("tests/Ordo.EndToEnd.Tests/BackupFormat4");

    public static Task ExtractAsync(string backend, string directory, params string[] entries) =>
        TestChildProcess.RunCheckedAsync(
            "tar",
            ["-C", directory, "-xf", Path.Combine(Folder, $"{backend}.tar.gz"), .. entries]
        );

    /// <summary>Runs a shell command in which <c>$ORDO</c> is this build, and checks that it leaves no copy.</summary>
    public static async Task<ProcessResult> RunAsync(string directory, string command)
    {
        using var temporary = new TemporaryFolder();
        var environment = new Dictionary<string, string>
        {
            ["ORDO"] = Repository.OrdoExecutablePath,
            ["TMPDIR"] = temporary.Path,
        };
        var result = await TestChildProcess.RunAsync(directory, "sh", ["-c", command], environment);
        Assert.Empty(Directory.GetDirectories(temporary.Path, "ordo*"));
        return result;
    }
}
