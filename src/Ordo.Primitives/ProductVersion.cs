using System.Reflection;

namespace Ordo.Primitives;

public static class ProductVersion
{
    /// <summary>
    /// The text that <c>ordo --version</c> prints. It consists of the version number that is set in
    /// <c>Directory.Build.props</c>, a plus sign, and the Git commit.
    /// </summary>
    public static string InformationalVersion { get; } =
        typeof(ProductVersion)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion;
}
