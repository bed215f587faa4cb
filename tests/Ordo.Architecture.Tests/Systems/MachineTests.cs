using System.Reflection;
using System.Text.RegularExpressions;
using Ordo.Architecture.Tests.Layout;

namespace Ordo.Architecture.Tests.Systems;

/// <summary>
/// What stands in the folder <c>Core</c> of a system is pure: only so does a simulator's seed tell what the product
/// does.
/// </summary>
public sealed partial class MachineTests
{
    [Fact]
    public void A_systems_machine_takes_no_disk_network_thread_clock_or_chance_and_nothing_of_its_shell()
    {
        Assert.Empty(
            Project.Systems.SelectMany(system =>
                MachineRules
                    .Violations(BuiltAssembly.Of(system.Name), $"{system.Name}.Core")
                    .Select(found => $"{system.Name}: {found}")
            )
        );
    }

    [Fact]
    public void The_state_machines_that_systems_share_are_pure()
    {
        var assembly = BuiltAssembly.Of("Ordo.Systems");
        Assert.Contains(assembly.GetTypes(), type => type.Namespace == "Ordo.Systems.Core");
        Assert.Empty(MachineRules.Violations(assembly, "Ordo.Systems.Core"));
    }

    [Fact]
    public void The_folder_is_the_namespace()
    {
        Assert.Empty(
            from system in Project.Systems
            let inside = MachineFiles(system).ToHashSet()
            from file in Repository.FilesBelow([system.Folder], "*.cs")
            where IsMachine(File.ReadAllText(Repository.PathOf(file)), system.Name) != inside.Contains(file)
            select file
        );
        Assert.True(IsMachine("using System;\n\nnamespace Ordo.Jigsaw.Core;\n", "Ordo.Jigsaw"));
        Assert.True(IsMachine("namespace Ordo.Jigsaw.Core.Pieces;\n", "Ordo.Jigsaw"));
        Assert.False(IsMachine("namespace Ordo.Jigsaw.Corner;\n", "Ordo.Jigsaw"));
        Assert.False(IsMachine("namespace Ordo.Jigsaw;\n", "Ordo.Jigsaw"));
    }

    [Fact]
    public void A_machine_that_takes_what_is_banned_is_found()
    {
        var found = MachineRules
            .Violations(Assembly.GetExecutingAssembly(), "Ordo.Architecture.Tests.Systems.Impure.Core")
            .ToList();
        string[] expected =
        [
            "System.DateTime",
            "System.IO.FileInfo",
            "System.Threading.Tasks.Task",
            "System.Runtime.CompilerServices.IAsyncStateMachine",
            "System.Guid.NewGuid",
            "Ordo.TestSupport.Repository",
        ];
        Assert.Subset(found.ToHashSet(), expected.ToHashSet());
        Assert.DoesNotContain(found, name =>
            name.StartsWith("System.Environment", StringComparison.Ordinal)
            || name.StartsWith("System.Collections", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void The_pure_rooms_pass_the_same_look()
    {
        var rooms = Project.All.Where(project => project.IsPure).ToList();
        Assert.NotEmpty(rooms);
        Assert.All(rooms, room => Assert.Empty(MachineRules.Violations(BuiltAssembly.Of(room.Name), room.Name)));
    }

    private static IEnumerable<string> MachineFiles(Project system) =>
        Repository.FilesBelow([$"{system.Folder}/Core"], "*.cs");

    private static bool IsMachine(string source, string system)
    {
        var space = NamespaceLine().Match(source).Groups["name"].Value;
        return space == $"{system}.Core" || space.StartsWith($"{system}.Core.", StringComparison.Ordinal);
    }

    [GeneratedRegex(
        @"^namespace\s+(?<name>[\w.]+)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        Patterns.LimitMs
    )]
    private static partial Regex NamespaceLine();
}
