using System.Reflection;

namespace Shop.AppHost;

internal static class RepositoryBuild
{
    /// <summary>The <c>ordo.dll</c> that was built with this project. The project file records its path.</summary>
    public static string? OrdoPath =>
        typeof(RepositoryBuild)
            .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(metadata => metadata.Key == "OrdoPath")
            .Value;
}
