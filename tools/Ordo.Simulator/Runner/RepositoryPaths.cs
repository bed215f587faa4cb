namespace Ordo.Simulator;

/// <summary>Paths in the repository from which the simulator was built.</summary>
internal static class RepositoryPaths
{
    /// <summary>
    /// The root of the repository: the first folder above the program that holds <c>Directory.Packages.props</c>.
    /// </summary>
    public static string Root { get; } = FindRoot();

    /// <summary>Creates an output directory under <c>artifacts</c>, and returns its path.</summary>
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
                $"No repository was found above {AppContext.BaseDirectory}. Run this program from a checkout."
            );
    }
}
