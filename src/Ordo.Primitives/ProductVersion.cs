using System.Reflection;

namespace Ordo.Primitives;

public static class ProductVersion
{
    /// <summary>
    /// What <c>ordo --version</c> prints: the version of <c>Directory.Build.props</c>, a plus sign, and the commit.
    /// </summary>
    public static string InformationalVersion { get; } =
        typeof(ProductVersion)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion;
}
