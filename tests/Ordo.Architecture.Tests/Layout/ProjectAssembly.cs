using System.Reflection;

namespace Ordo.Architecture.Tests.Layout;

/// <summary>Loads the repository's assemblies from the build output of this test project.</summary>
internal static class ProjectAssembly
{
    /// <summary>Loads an assembly by the name of its project.</summary>
    public static Assembly Load(string project) =>
        Assembly.LoadFrom(Path.Combine(AppContext.BaseDirectory, project + ".dll"));
}
