using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Ordo.Architecture.Tests.Layout;
using Ordo.Architecture.Tests.Scripts;

namespace Ordo.Architecture.Tests.Systems;

/// <summary>
/// Checks that each reference system is self-contained and exposes only its command class to the CLI.
/// </summary>
[Collection(ScriptSandbox.SerialProcessTestCollectionName)]
public sealed class ReferenceSystemIsolationTests
{
    [Fact]
    public void System_exports_only_its_command_class()
    {
        Assert.All(ProjectFile.ReferenceSystemProjects, system =>
            Assert.Equal(
                [$"{system.Name}.SystemCommand"],
                ProjectAssembly.Load(system.Name).GetExportedTypes().Select(type => type.FullName)
            )
        );
    }

    [Fact]
    public void System_internals_are_visible_only_to_its_own_projects_and_the_fuzzer()
    {
        Assert.All(ProjectFile.ReferenceSystemProjects, system =>
            Assert.All(
                ProjectAssembly
                    .Load(system.Name)
                    .GetCustomAttributes(typeof(InternalsVisibleToAttribute), inherit: false)
                    .Cast<InternalsVisibleToAttribute>()
                    .Where(friend => friend.AssemblyName != "Ordo.Fuzzer"),
                friend => Assert.StartsWith($"{system.Name}.", friend.AssemblyName, StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public void CLI_lists_every_system_command_without_loading_the_system()
    {
        var listed = GetSystemCommandsRegisteredInCli().ToList();
        Assert.Equal(
            ProjectFile.ReferenceSystemProjects.Select(GetSystemCommandName).Order(StringComparer.Ordinal),
            listed.Select(command => command.Name).Order(StringComparer.Ordinal)
        );
        Assert.All(listed, command => Assert.Equal("ordo", command.Create.Method.Module.Assembly.GetName().Name));
        Assert.Equal(listed.Count, listed.DistinctBy(command => command.Name).Count());
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task CLI_references_no_system_when_systems_are_disabled()
    {
        string[] arguments = ["msbuild", "src/Ordo.Cli", "-p:Systems=false", "-getItem:ProjectReference"];
        var result = await TestChildProcess.RunAsync(Repository.Root, "dotnet", arguments);
        var references = string.Join('\n', result.AssertSuccess());
        Assert.Contains("Ordo.Server.csproj", references, StringComparison.Ordinal);
        Assert.DoesNotContain(ProjectFile.ReferenceSystemProjects, system =>
            references.Contains($"{system.Name}.csproj", StringComparison.Ordinal)
        );
    }

    private static string GetSystemCommandName(ProjectFile system) =>
        (string)
            ProjectAssembly
                .Load(system.Name)
                .GetType($"{system.Name}.SystemCommand", throwOnError: true)!
                .GetField("Name")!
                .GetRawConstantValue()!;

    /// <summary>
    /// Returns the CLI commands of the reference systems, such as <c>chord</c>. The build generates this list.
    /// </summary>
    private static IEnumerable<(string Name, Delegate Create)> GetSystemCommandsRegisteredInCli()
    {
        var field = ProjectAssembly
            .Load("ordo")
            .GetType("Ordo.Cli.SystemCommands", throwOnError: true)!
            .GetField("All", BindingFlags.Static | BindingFlags.NonPublic)!;
        return ((IEnumerable)field.GetValue(null)!)
            .Cast<ITuple>()
            .Select(command => ((string)command[0]!, (Delegate)command[1]!));
    }
}
