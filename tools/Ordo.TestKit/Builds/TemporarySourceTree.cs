namespace Ordo.TestKit;

/// <summary>
/// A temporary copy of the source code, outside the repository. Bugs are patched into this copy, and a program is
/// built from it.
/// </summary>
public sealed class TemporarySourceTree : IDisposable
{
    private static readonly string[] CopiedPaths =
    [
        "Directory.Build.props",
        "Directory.Build.targets",
        "Directory.Packages.props",
        "Ordo.slnx",
        "global.json",
        ".editorconfig",
        "eng",
        "proto",
        "src",
        "systems",
        "tools/Ordo.Simulation",
        "tools/Ordo.Simulator",
        "tools/Ordo.TestKit",
    ];

    private readonly TemporaryFolder _folder = new();

    public TemporarySourceTree()
    {
        foreach (var name in CopiedPaths)
        {
            CopyRecursively(Repository.GetFullPath(name), _folder[name]);
        }
    }

    /// <summary>Returns the path of an executable in this copy. The file exists only after a build.</summary>
    public string GetExecutablePath(string project, string program) =>
        Path.Combine(_folder.Path, "artifacts", "bin", project, "release", program);

    /// <summary>Applies or reverts a patch. Returns false if it does not apply.</summary>
    public bool ApplyPatch(string patch, bool reverse = false) =>
        RunProgram("git", reverse ? ["apply", "-R", patch] : ["apply", patch]).ExitCode == 0;

    /// <summary>Builds a project. Returns the build output on failure, or null on success.</summary>
    public string? Build(string projectDirectory)
    {
        var result = RunProgram(
            "dotnet",
            ["build", projectDirectory, "-c", "Release", "-v", "q", "-nologo", "-p:RunAnalyzers=false"]
        );
        return result.ExitCode == 0 ? null : string.Join('\n', result.OutputLines);
    }

    /// <summary>Runs a program in the tree.</summary>
    public ProcessResult RunProgram(string program, IReadOnlyList<string> arguments) =>
        TestChildProcess.Run(_folder.Path, program, arguments);

    public void Dispose() => _folder.Dispose();

    private static void CopyRecursively(string from, string to)
    {
        if (File.Exists(from))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            File.Copy(from, to);
            return;
        }

        foreach (var file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            CopyRecursively(file, Path.Combine(to, Path.GetRelativePath(from, file)));
        }
    }
}
