using System.Text.Json;

namespace Ordo.Architecture.Tests.Purity;

/// <summary>Checks that the client library does not depend on ASP.NET Core.</summary>
public sealed class ClientDependencyTests
{
    [Theory]
    [InlineData("Ordo.Client")]
    [InlineData("Ordo.Protocol")]
    public void Client_does_not_depend_on_AspNetCore(string project)
    {
        // Libraries normally have no runtimeconfig.json. Ordo.Client.csproj generates one for this check.
        Assert.Equal(["Microsoft.NETCore.App"], GetRuntimeFrameworkNames("Ordo.Client"));
        var assemblies = AssemblyExternalReferences.FromProject(project).AssemblyNames;
        Assert.NotEmpty(assemblies);
        Assert.DoesNotContain(assemblies, name => name.StartsWith("Microsoft.AspNetCore", StringComparison.Ordinal));
    }

    private static string[] GetRuntimeFrameworkNames(string project)
    {
        var folder = Path.GetDirectoryName(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar))!;
        var file = Path.Combine(
            folder,
            "..",
            project,
            Path.GetFileName(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar)),
            $"{project}.runtimeconfig.json"
        );
        using var json = JsonDocument.Parse(File.ReadAllText(file));
        var options = json.RootElement.GetProperty("runtimeOptions");
        return options.TryGetProperty("frameworks", out var frameworks)
            ? [.. frameworks.EnumerateArray().Select(framework => framework.GetProperty("name").GetString()!)]
            : [options.GetProperty("framework").GetProperty("name").GetString()!];
    }
}
