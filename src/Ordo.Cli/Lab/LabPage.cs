using System.ComponentModel;
using System.Diagnostics;
using Ordo.CommandLine;

namespace Ordo.Cli.Lab;

/// <summary>
/// The folder that holds the page: one that somebody names, or what is built from the sources around this program.
/// </summary>
internal sealed class LabPage : IDisposable
{
    private const string Project = "tools/Ordo.Lab";
    private const string BuildScript = "tools/Ordo.Lab/build";
    private const string Defects = "tools/Ordo.Simulator/InjectedBugs";

    /// <summary>What the page is made of, besides what says how to build.</summary>
    private static readonly string[] SourceFolders =
    [
        Project,
        "src/Ordo.Primitives",
        "src/Ordo.Raft",
        "src/Ordo.StateMachine",
        "src/Ordo.Storage",
        "src/Ordo.Replication",
        "tools/Ordo.Simulation",
        Defects,
    ];

    private static readonly TimeSpan TidiesUp = TimeSpan.FromSeconds(2);

    private readonly string? _sources;
    private readonly SemaphoreSlim _oneBuild = new(1);

    private LabPage(string folder, string? sources)
    {
        Folder = folder;
        _sources = sources;
    }

    public string Folder { get; }

    public static async Task<LabPage> FindAsync(string? folder, CancellationToken stop)
    {
        if (folder is not null)
        {
            return File.Exists(Path.Combine(folder, "_framework", "dotnet.js"))
                ? new LabPage(Path.GetFullPath(folder), sources: null)
                : throw new CommandException(
                    $"There is no lab in '{folder}': name the folder into which lab.zip of the release was unpacked.",
                    CommandException.Usage
                );
        }

        var root = AppContext.BaseDirectory;
        while (root is not null && !File.Exists(Path.Combine(root, Project, "Ordo.Lab.csproj")))
        {
            root = Path.GetDirectoryName(root);
        }

        return root is null
            ? throw new CommandException(
                $"This program has no sources around it: unpack lab.zip of the release, and name its folder: {ProgramName.Typed} lab FOLDER.",
                CommandException.Usage
            )
            : new LabPage(await BuildAsync(root, stop), root);
    }

    /// <summary>
    /// Builds a machine that is broken on purpose when somebody asks for it, which takes half a minute. The release has
    /// some of them ready.
    /// </summary>
    /// <param name="path">What the browser asks for; anything else than such a machine is left alone.</param>
    public async Task CompleteAsync(string path, CancellationToken stop)
    {
        const string Before = "/_framework/dotnet.",
            After = ".js";
        if (
            _sources is null
            || path.Length <= Before.Length + After.Length
            || !path.StartsWith(Before, StringComparison.Ordinal)
            || !path.EndsWith(After, StringComparison.Ordinal)
        )
        {
            return;
        }

        var defect = path[Before.Length..^After.Length];
        if (
            !defect.All(letter => letter is '-' or (>= 'a' and <= 'z'))
            || !File.Exists(Path.Combine(_sources, Defects, $"{defect}.patch"))
        )
        {
            return;
        }

        await _oneBuild.WaitAsync(stop);
        try
        {
            if (!File.Exists(Folder + path))
            {
                ErrorLine.Tell($"building the machine with the defect {defect}, which takes half a minute");
                await RunBuildAsync(_sources, [Path.GetDirectoryName(Folder)!, defect], stop);
            }
        }
        catch (CommandException problem)
        {
            ErrorLine.Tell(problem.Message);
        }
        finally
        {
            _oneBuild.Release();
        }
    }

    public void Dispose() => _oneBuild.Dispose();

    /// <summary>
    /// Each state of the sources has its own folder: a build changes nothing of what another process hands out.
    /// </summary>
    private static async Task<string> BuildAsync(string root, CancellationToken stop)
    {
        var folder = Path.Combine(root, "artifacts", "lab");
        var page = Path.Combine(folder, $"page-{NewestChange(root).Ticks}");
        if (!Directory.Exists(page))
        {
            ErrorLine.Tell("building the page, which takes about a minute the first time");
            var next = Path.Combine(folder, $"next-{Environment.ProcessId}");
            await RunBuildAsync(root, [next], stop);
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

    private static async Task RunBuildAsync(string root, string[] arguments, CancellationToken stop)
    {
        var start = new ProcessStartInfo(Path.Combine(root, BuildScript), arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardInput = true,
            UseShellExecute = false,
        };
        using var build = StartOrExplain(start);
        try
        {
            build.StandardInput.Close();
            var said = await build.StandardOutput.ReadToEndAsync(stop);
            await build.WaitForExitAsync(stop);
            if (build.ExitCode != 0)
            {
                throw new CommandException(
                    $"The page cannot be built: {said.Split('\n').FirstOrDefault(line => line.Contains("error", StringComparison.Ordinal))?.Trim() ?? said.Trim()}"
                );
            }
        }
        catch (OperationCanceledException)
        {
            build.WaitForExit(TidiesUp); // In a terminal it is asked to stop, too.
            build.Kill(entireProcessTree: true);
            throw;
        }
    }

    private static Process StartOrExplain(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception problem)
        {
            throw new CommandException(
                $"The page is built by a script for bash, which does not start here ({problem.Message}). Take lab.zip of a release: {ProgramName.Typed} lab FOLDER."
            );
        }
    }

    /// <summary>Folders count, too: theirs is the time at which a file was added or removed.</summary>
    private static DateTime NewestChange(string root) =>
        SourceFolders
            .Select(folder => Path.Combine(root, folder))
            .SelectMany(folder =>
                Directory.EnumerateFileSystemEntries(folder, "*", SearchOption.AllDirectories).Append(folder)
            )
            .Concat(Directory.EnumerateFiles(root, "Directory.*"))
            .Append(Path.Combine(root, BuildScript))
            .Max(File.GetLastWriteTimeUtc);
}
