using System.Diagnostics;

namespace Ordo.Simulator;

/// <summary>
/// A temporary copy of the source code, outside the repository. Bugs are patched into this copy, and a program is
/// built from it.
/// </summary>
internal sealed class TemporarySourceTree : IDisposable
{
    private static readonly string[] CopiedPaths =
    [
        "Directory.Build.props",
        "Directory.Build.targets",
        "Directory.Packages.props",
        "global.json",
        ".editorconfig",
        "eng",
        "proto",
        "src",
        "tools/Ordo.Simulation",
        "tools/Ordo.Simulator",
    ];

    private readonly string _rootDirectory = Directory.CreateTempSubdirectory("ordo-injected-bugs-").FullName;

    public TemporarySourceTree()
    {
        foreach (var name in CopiedPaths)
        {
            CopyRecursively(Path.Combine(RepositoryPaths.Root, name), Path.Combine(_rootDirectory, name));
        }
    }

    /// <summary>Returns the path of an executable in this copy. The file exists only after a build.</summary>
    public string GetExecutablePath(string project, string program) =>
        Path.Combine(_rootDirectory, "artifacts", "bin", project, "release", program);

    /// <summary>Applies or reverts a patch. Returns false if it does not apply.</summary>
    public bool ApplyPatch(string patch, bool reverse = false) =>
        RunProgram("git", reverse ? ["apply", "-R", patch] : ["apply", patch], out _) == 0;

    /// <summary>Builds a project. Returns the build output on failure, or null on success.</summary>
    public string? Build(string projectDirectory)
    {
        var exitCode = RunProgram(
            "dotnet",
            ["build", projectDirectory, "-c", "Release", "-v", "q", "-nologo", "-p:RunAnalyzers=false"],
            out var output
        );
        return exitCode == 0 ? null : output;
    }

    /// <summary>Runs a program in the tree, and returns its exit code and standard output.</summary>
    public int RunProgram(string program, IEnumerable<string> arguments, out string output)
    {
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _rootDirectory,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(startInfo)
            ?? throw new InvalidOperationException($"Could not start {program}.");
        process.ErrorDataReceived += (_, _) => { };
        process.BeginErrorReadLine();
        output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode;
    }

    public void Dispose() => Directory.Delete(_rootDirectory, recursive: true);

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
