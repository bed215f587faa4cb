using System.ComponentModel;
using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Lab;

/// <summary>The files of the lab page. They come from a given folder, or are built from the source checkout.</summary>
internal sealed class LabWebAssets : IDisposable
{
    private const string ProjectPath = "tools/Ordo.Lab";
    private const string BuildScriptPath = "tools/Ordo.Lab/build";
    private const string InjectedBugsPath = "tools/Ordo.Simulator/InjectedBugs";

    /// <summary>A change in any of these folders causes a rebuild.</summary>
    private static readonly string[] SourceFolders =
    [
        ProjectPath,
        "src/Ordo.Primitives",
        "src/Ordo.Raft",
        "src/Ordo.StateMachine",
        "src/Ordo.Storage",
        "src/Ordo.Replication",
        "tools/Ordo.Simulation",
        InjectedBugsPath,
    ];

    private static readonly TimeSpan CanceledBuildExitTimeout = TimeSpan.FromSeconds(2);

    private readonly string? _sourceRoot;
    private readonly SemaphoreSlim _buildLock = new(1);

    private LabWebAssets(string folder, string? sourceRoot)
    {
        WebRootPath = folder;
        _sourceRoot = sourceRoot;
    }

    public string WebRootPath { get; }

    public static async Task<LabWebAssets> FindOrBuildAsync(string? folder, CancellationToken stop)
    {
        if (folder is not null)
        {
            return File.Exists(Path.Combine(folder, "_framework", "dotnet.js"))
                ? new LabWebAssets(Path.GetFullPath(folder), sourceRoot: null)
                : throw CommandException.Usage(
                    $"There is no built copy of the lab (the simulator's web page) in '{folder}'. Unpack lab.zip "
                        + "from an Ordo release, and specify the folder that contains the unpacked files."
                );
        }

        var root = AppContext.BaseDirectory;
        while (root is not null && !File.Exists(Path.Combine(root, ProjectPath, "Ordo.Lab.csproj")))
        {
            root = Path.GetDirectoryName(root);
        }

        return root is null
            ? throw CommandException.Usage(
                "The source code of the lab was not found, so the lab cannot be built. Unpack lab.zip from "
                    + "an Ordo release into a folder, and then run: "
                    + $"{ShellCommand.Quote(ProgramName.AsInvoked)} lab FOLDER."
            )
            : new LabWebAssets(await BuildIfSourcesChangedAsync(root, stop), root);
    }

    /// <summary>
    /// Builds a variant of the lab that contains a deliberate bug. The build starts when the browser first requests the
    /// variant, and takes half a minute. A release includes some prebuilt variants.
    /// </summary>
    /// <param name="path">The request path. This method does nothing unless the path names such a variant.</param>
    public async Task BuildInjectedBugOnDemandAsync(string path, CancellationToken stop)
    {
        const string Prefix = "/_framework/dotnet.",
            Suffix = ".js";
        if (
            _sourceRoot is null
            || path.Length <= Prefix.Length + Suffix.Length
            || !path.StartsWith(Prefix, StringComparison.Ordinal)
            || !path.EndsWith(Suffix, StringComparison.Ordinal)
        )
        {
            return;
        }

        var bugName = path[Prefix.Length..^Suffix.Length];
        if (
            !bugName.All(letter => letter is '-' or (>= 'a' and <= 'z'))
            || !File.Exists(Path.Combine(_sourceRoot, InjectedBugsPath, $"{bugName}.patch"))
        )
        {
            return;
        }

        await _buildLock.WaitAsync(stop);
        try
        {
            if (!File.Exists(WebRootPath + path))
            {
                StandardError.WriteLine($"building the lab with injected bug {bugName}, which takes half a minute");
                await RunBuildScriptAsync(_sourceRoot, [Path.GetDirectoryName(WebRootPath)!, bugName], stop);
            }
        }
        catch (CommandException exception)
        {
            StandardError.WriteLine(exception.Message);
        }
        finally
        {
            _buildLock.Release();
        }
    }

    public void Dispose() => _buildLock.Dispose();

    /// <summary>
    /// Builds each version of the sources into its own folder, so that a build does not change the files that another
    /// process is serving.
    /// </summary>
    private static async Task<string> BuildIfSourcesChangedAsync(string root, CancellationToken stop)
    {
        var folder = Path.Combine(root, "artifacts", "lab");
        var page = Path.Combine(folder, $"page-{GetLastSourceChangeTime(root).Ticks}");
        if (!Directory.Exists(page))
        {
            StandardError.WriteLine("building the lab's web page, which takes about a minute the first time");
            var next = Path.Combine(folder, $"next-{Environment.ProcessId}");
            await RunBuildScriptAsync(root, [next], stop);
            foreach (
                var old in Directory.GetDirectories(folder, "page-*").OrderDescending(StringComparer.Ordinal).Skip(1)
            )
            {
                Directory.Delete(old, recursive: true);
            }

            Directory.Move(next, page);
        }

        return Path.Combine(page, "wwwroot");
    }

    private static async Task RunBuildScriptAsync(string root, string[] arguments, CancellationToken stop)
    {
        var startInfo = new ProcessStartInfo(Path.Combine(root, BuildScriptPath), arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardInput = true,
            UseShellExecute = false,
        };
        using var build = StartBuildProcess(startInfo);
        try
        {
            build.StandardInput.Close();
            var output = await build.StandardOutput.ReadToEndAsync(stop);
            await build.WaitForExitAsync(stop);
            if (build.ExitCode != 0)
            {
                var firstError = output
                    .Split('\n')
                    .FirstOrDefault(line => line.Contains("error", StringComparison.Ordinal));
                throw new CommandException($"The lab's web page cannot be built: {(firstError ?? output).Trim()}");
            }
        }
        catch (OperationCanceledException)
        {
            build.WaitForExit(CanceledBuildExitTimeout); // In a terminal, the build also receives Ctrl-C.
            build.Kill(entireProcessTree: true);
            throw;
        }
    }

    private static Process StartBuildProcess(ProcessStartInfo startInfo)
    {
        try
        {
            return Process.Start(startInfo)!;
        }
        catch (Win32Exception exception)
        {
            throw new CommandException(
                $"Cannot start the bash script that builds the lab ({exception.Message}). To use a prebuilt "
                    + "lab, unpack lab.zip from an Ordo release into a folder, and then run: "
                    + $"{ShellCommand.Quote(ProgramName.AsInvoked)} lab FOLDER."
            );
        }
    }

    /// <summary>
    /// Returns when the sources last changed. The write times of folders are included, so that adding or removing a
    /// file counts as a change.
    /// </summary>
    private static DateTime GetLastSourceChangeTime(string root) =>
        SourceFolders
            .Select(folder => Path.Combine(root, folder))
            .SelectMany(folder =>
                Directory.EnumerateFileSystemEntries(folder, "*", SearchOption.AllDirectories).Append(folder)
            )
            .Concat(Directory.EnumerateFiles(root, "Directory.*"))
            .Append(Path.Combine(root, BuildScriptPath))
            .Max(File.GetLastWriteTimeUtc);
}
