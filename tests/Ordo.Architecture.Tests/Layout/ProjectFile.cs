using System.Xml.Linq;

namespace Ordo.Architecture.Tests.Layout;

/// <summary>What the architecture tests need to know about one project file.</summary>
/// <param name="Path">The path of the file, relative to the root of the repository.</param>
/// <param name="IsMarkedPure">Whether it sets <c>&lt;Pure&gt;true&lt;/Pure&gt;</c>.</param>
/// <param name="ReferencedProjectNames">The names of the projects that it references.</param>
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

    public string Name => GetProjectName(Path);

    /// <summary>The top-level directory that contains the project, such as <c>src</c> or <c>tests</c>.</summary>
    public string TopLevelDirectory => Path.Split('/')[0];

    private static ProjectFile Load(string path)
    {
        var file = XDocument.Load(Repository.GetFullPath(path));
        return new ProjectFile(
            path,
            IsMarkedPure: file.Descendants("Pure").Any(pure => pure.Value == "true"),
            ReferencedProjectNames: [.. GetIncludeAttributes(file, "ProjectReference").Select(GetProjectName)],
            RuntimeDependencies:
            [
                .. GetIncludeAttributes(file, "PackageReference"),
                .. GetIncludeAttributes(file, "FrameworkReference"),
            ]
        );
    }

    private static string GetProjectName(string path) => System.IO.Path.GetFileNameWithoutExtension(path);

    private static IEnumerable<string> GetIncludeAttributes(XDocument file, string item) =>
        file.Descendants(item)
            .Where(element => item == "ProjectReference" || element.Attribute("PrivateAssets")?.Value != "all")
            .Select(element => element.Attribute("Include")!.Value);
}
