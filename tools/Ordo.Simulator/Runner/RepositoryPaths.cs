namespace Ordo.Simulator;

/// <summary>Where the sources lie that this program was built from.</summary>
internal static class RepositoryPaths
{
    /// <summary>
    /// The root of the repository: the first folder above the program that holds <c>Directory.Packages.props</c>.
    /// </summary>
    public static string Root { get; } = FindRoot();

    /// <summary>A folder for what is written, below <c>artifacts</c>.</summary>
    public static string CreateArtifactsDirectory(string name) =>
        Directory.CreateDirectory(Path.Combine(Root, "artifacts", name)).FullName;

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Directory.Packages.props")))
        {
            folder = folder.Parent;
        }

        return folder?.FullName
            ?? throw new DirectoryNotFoundException(
                "The simulator does not lie within the repository it was built from."
            );
    }
}
