using System.Reflection;

namespace Ordo.Architecture.Tests.Layout;

/// <summary>The assemblies of the repository as they were built together with these tests.</summary>
internal static class ProjectAssembly
{
    /// <summary>Loads an assembly by the name of its project.</summary>
    public static Assembly Load(string project) =>
        Assembly.LoadFrom(Path.Combine(AppContext.BaseDirectory, project + ".dll"));
}
