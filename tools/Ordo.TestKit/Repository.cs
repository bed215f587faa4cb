namespace Ordo.TestKit;

/// <summary>The repository that this program was built from, and the executables that were built with it.</summary>
public static class Repository
{
    /// <summary>The folder that holds <c>Ordo.slnx</c>.</summary>
    public static string Root => field ??= FindRoot();

    /// <summary>How this program was built: <c>release</c> or <c>debug</c>.</summary>
    public static string BuildConfiguration { get; } =
        Path.GetFileName(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));

    /// <summary>
    /// The path of the <c>ordo</c> executable that was built with this program. The variable <c>ORDO_EXE</c>
    /// overrides it.
    /// </summary>
    public static string OrdoExecutablePath =>
        Environment.GetEnvironmentVariable("ORDO_EXE") is { Length: > 0 } overridePath
            ? Path.GetFullPath(overridePath)
            : GetExecutablePath("Ordo.Cli", "ordo");

    /// <summary>The path of the program that <c>./ordo systems</c> starts.</summary>
    public static string SystemsExecutablePath => GetExecutablePath("Ordo.Systems", "Ordo.Systems");

    /// <summary>Returns the executable's path for a project that was built with this program.</summary>
    public static string GetExecutablePath(string project, string program)
    {
        var path = Path.GetFullPath(
            Path.Combine(AppContext.BaseDirectory, "../..", project, BuildConfiguration, program)
        );
        return File.Exists(path)
            ? path
            : throw new InvalidOperationException(
                $"{path} does not exist. Build {project} in the {BuildConfiguration} configuration."
            );
    }

    /// <summary>Returns the full path for a path that is relative to <see cref="Root"/>.</summary>
    public static string GetFullPath(string relative) => Path.Combine(Root, relative);

    /// <summary>Creates an output directory under <c>artifacts</c>, and returns its path.</summary>
    public static string CreateArtifactsDirectory(string name) =>
        Directory.CreateDirectory(Path.Combine(Root, "artifacts", name)).FullName;

    /// <summary>
    /// Returns the matching files in the given directories and their subdirectories. All paths are relative to
    /// <see cref="Root"/>.
    /// </summary>
    public static IEnumerable<string> EnumerateFiles(IEnumerable<string> folders, string pattern) =>
        folders
            .Select(GetFullPath)
            .Where(Directory.Exists)
            .SelectMany(folder => Directory.EnumerateFiles(folder, pattern, SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(Root, file).Replace('\\', '/'))
            .Order(StringComparer.Ordinal);

    private static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "Ordo.slnx")))
            {
                return folder.FullName;
            }
        }

        throw new DirectoryNotFoundException(
            $"No repository was found above {AppContext.BaseDirectory}. Run this program from a checkout."
        );
    }
}
