using System.Xml.Linq;

namespace Ordo.Architecture.Tests.Layout;

/// <summary>What the architecture tests need to know about one project file.</summary>
/// <param name="Path">The path of the file, relative to the root of the repository.</param>
/// <param name="IsMarkedPure">Whether it sets <c>&lt;Pure&gt;true&lt;/Pure&gt;</c>.</param>
/// <param name="ReferencedProjectNames">The names of the projects that it references, with wildcards expanded.</param>
/// <param name="RuntimeDependencies">The packages and shared frameworks that it needs at run time.</param>
internal sealed record ProjectFile(
    string Path,
    bool IsMarkedPure,
    IReadOnlyList<string> ReferencedProjectNames,
    IReadOnlyList<string> RuntimeDependencies
)
{
    private static readonly string[] TopLevelDirectories =
    [
        "docs",
        "integrations",
        "samples",
        "src",
        "systems",
        "tests",
        "tools",
    ];

    /// <summary>All projects in the repository, ordered by path.</summary>
    public static IReadOnlyList<ProjectFile> All { get; } =
    [.. Repository.EnumerateFiles(TopLevelDirectories, "*.csproj").Select(Load)];

    /// <summary>
    /// The projects of the reference systems (the standalone examples, such as Chord), excluding their shared library.
    /// </summary>
    public static IEnumerable<ProjectFile> ReferenceSystemProjects =>
        All.Where(project => project is { TopLevelDirectory: "systems", Name: not "Ordo.Systems" });

    public string Name => System.IO.Path.GetFileNameWithoutExtension(Path);

    /// <summary>The top-level directory that contains the project, such as <c>src</c> or <c>tests</c>.</summary>
    public string TopLevelDirectory => Path.Split('/')[0];

    /// <summary>The directory of the project, relative to the root of the repository.</summary>
    public string RelativeDirectory => Path[..Path.LastIndexOf('/')];

    private static ProjectFile Load(string path)
    {
        var file = XDocument.Load(Repository.GetFullPath(path));
        return new ProjectFile(
            path,
            IsMarkedPure: file.Descendants("Pure").Any(pure => pure.Value == "true"),
            ReferencedProjectNames: [.. GetIncludeAttributes(file, "ProjectReference").SelectMany(ResolveProjectNames)],
            RuntimeDependencies:
            [
                .. GetIncludeAttributes(file, "PackageReference"),
                .. GetIncludeAttributes(file, "FrameworkReference"),
            ]
        );
    }

    /// <summary>
    /// Returns the names of the projects that a ProjectReference element refers to. The repository uses only one
    /// wildcard pattern, which matches all reference systems.
    /// </summary>
    private static IEnumerable<string> ResolveProjectNames(string include)
    {
        string[] files = include.EndsWith("/systems/*/*.csproj", StringComparison.Ordinal)
            ? [.. Repository.EnumerateFiles(["systems"], "*.csproj")]
            : [include];
        return files.Select(file => System.IO.Path.GetFileNameWithoutExtension(file));
    }

    private static IEnumerable<string> GetIncludeAttributes(XDocument file, string item) =>
        file.Descendants(item)
            .Where(element => item == "ProjectReference" || element.Attribute("PrivateAssets")?.Value != "all")
            .Select(element => element.Attribute("Include")!.Value);
}
