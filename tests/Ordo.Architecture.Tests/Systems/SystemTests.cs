using System.Collections;
using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;
using Ordo.Architecture.Tests.Layout;
using Ordo.Architecture.Tests.Scripts;

namespace Ordo.Architecture.Tests.Systems;

/// <summary>
/// A system is whole in its own folders: it shows the executable one class, and nobody else knows of it.
/// </summary>
[Collection(Sandbox.Collection)]
public sealed class SystemTests
{
    [Fact]
    public void A_system_shows_its_verb_and_nothing_else()
    {
        Assert.All(Project.Systems, system =>
            Assert.Equal(
                [$"{system.Name}.SystemVerb"],
                BuiltAssembly.Of(system.Name).GetExportedTypes().Select(type => type.FullName)
            )
        );
    }

    [Fact]
    public void Only_a_systems_own_projects_see_its_insides()
    {
        Assert.All(Project.Systems, system =>
            Assert.All(
                BuiltAssembly
                    .Of(system.Name)
                    .GetCustomAttributes(typeof(InternalsVisibleToAttribute), inherit: false)
                    .Cast<InternalsVisibleToAttribute>(),
                friend => Assert.StartsWith($"{system.Name}.", friend.AssemblyName, StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public void The_executable_lists_every_systems_verb_and_loads_no_system_to_do_so()
    {
        var listed = ListedVerbs().ToList();
        Assert.Equal(
            Project.Systems.Select(VerbOf).Order(StringComparer.Ordinal),
            listed.Select(verb => verb.Name).Order(StringComparer.Ordinal)
        );
        Assert.All(listed, verb => Assert.Equal("ordo", verb.Create.Method.Module.Assembly.GetName().Name));
        Assert.Equal(listed.Count, listed.DistinctBy(verb => verb.Name).Count());
    }

    [Fact]
    public async Task A_server_can_be_built_without_the_systems()
    {
        var start = new ProcessStartInfo(
            "dotnet",
            [
                "msbuild",
                Repository.PathOf("src/Ordo.Cli/Ordo.Cli.csproj"),
                "-p:Systems=false",
                "-getItem:ProjectReference",
            ]
        )
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var references = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Contains("Ordo.Server.csproj", references, StringComparison.Ordinal);
        Assert.DoesNotContain(Project.Systems, system =>
            references.Contains($"{system.Name}.csproj", StringComparison.Ordinal)
        );
    }

    private static string VerbOf(Project system) =>
        (string)
            BuiltAssembly
                .Of(system.Name)
                .GetType($"{system.Name}.SystemVerb", throwOnError: true)!
                .GetField("Name")!
                .GetRawConstantValue()!;

    /// <summary>What the build of the executable wrote, as (Name, Create).</summary>
    private static IEnumerable<(string Name, Delegate Create)> ListedVerbs()
    {
        var field = BuiltAssembly
            .Of("ordo")
            .GetType("Ordo.Cli.SystemVerbs", throwOnError: true)!
            .GetField("All", BindingFlags.Static | BindingFlags.NonPublic)!;
        return ((IEnumerable)field.GetValue(null)!)
            .Cast<ITuple>()
            .Select(verb => ((string)verb[0]!, (Delegate)verb[1]!));
    }
}
