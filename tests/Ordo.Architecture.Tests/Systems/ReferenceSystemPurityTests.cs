using System.Reflection;
using System.Text.RegularExpressions;
using Ordo.Architecture.Tests.Layout;

namespace Ordo.Architecture.Tests.Systems;

/// <summary>
/// Checks that the <c>Core</c> folder of each system is pure, so that a simulation is reproducible from its seed.
/// </summary>
public sealed partial class ReferenceSystemPurityTests
{
    [Fact]
    public void System_core_is_pure_and_does_not_reference_its_host()
    {
        Assert.Empty(
            ProjectFile.ReferenceSystemProjects.SelectMany(system =>
                ReferenceSystemPurityRules
                    .FindViolations(ProjectAssembly.Load(system.Name), $"{system.Name}.Core")
                    .Select(violation => $"{system.Name}: {violation}")
            )
        );
    }

    [Fact]
    public void Shared_core_of_the_systems_is_pure()
    {
        var assembly = ProjectAssembly.Load("Ordo.Systems");
        Assert.Contains(assembly.GetTypes(), type => type.Namespace == "Ordo.Systems.Core");
        Assert.Empty(ReferenceSystemPurityRules.FindViolations(assembly, "Ordo.Systems.Core"));
    }

    [Fact]
    public void Core_folder_matches_the_Core_namespace()
    {
        Assert.Empty(
            from system in ProjectFile.ReferenceSystemProjects
            let coreFiles = GetSourceFilesInCoreFolder(system).ToHashSet()
            from file in Repository.EnumerateFiles([system.RelativeDirectory], "*.cs")
            where
                DeclaresCoreNamespace(File.ReadAllText(Repository.GetFullPath(file)), system.Name)
                != coreFiles.Contains(file)
            select file
        );
        Assert.True(DeclaresCoreNamespace("using System;\n\nnamespace Ordo.Jigsaw.Core;\n", "Ordo.Jigsaw"));
        Assert.True(DeclaresCoreNamespace("namespace Ordo.Jigsaw.Core.Pieces;\n", "Ordo.Jigsaw"));
        Assert.False(DeclaresCoreNamespace("namespace Ordo.Jigsaw.Corner;\n", "Ordo.Jigsaw"));
        Assert.False(DeclaresCoreNamespace("namespace Ordo.Jigsaw;\n", "Ordo.Jigsaw"));
    }

    [Fact]
    public void Detects_banned_references_in_a_core_namespace()
    {
        var violations = ReferenceSystemPurityRules
            .FindViolations(Assembly.GetExecutingAssembly(), "Ordo.Architecture.Tests.Systems.Impure.Core")
            .ToList();
        string[] expected =
        [
            "System.DateTime",
            "System.IO.FileInfo",
            "System.Threading.Tasks.Task",
            "System.Runtime.CompilerServices.IAsyncStateMachine",
            "System.Guid.NewGuid",
            "Ordo.TestKit.Repository",
        ];
        Assert.Subset(violations.ToHashSet(), expected.ToHashSet());
        Assert.DoesNotContain(violations, name =>
            name.StartsWith("System.Environment", StringComparison.Ordinal)
            || name.StartsWith("System.Collections", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Pure_projects_satisfy_the_core_rules()
    {
        var projects = ProjectFile.All.Where(project => project.IsMarkedPure).ToList();
        Assert.NotEmpty(projects);
        Assert.All(projects, project =>
            Assert.Empty(ReferenceSystemPurityRules.FindViolations(ProjectAssembly.Load(project.Name), project.Name))
        );
    }

    private static IEnumerable<string> GetSourceFilesInCoreFolder(ProjectFile system) =>
        Repository.EnumerateFiles([$"{system.RelativeDirectory}/Core"], "*.cs");

    private static bool DeclaresCoreNamespace(string source, string system)
    {
        var namespaceName = NamespaceRegex().Match(source).Groups["name"].Value;
        return namespaceName == $"{system}.Core"
            || namespaceName.StartsWith($"{system}.Core.", StringComparison.Ordinal);
    }

    [GeneratedRegex(
        @"^namespace\s+(?<name>[\w.]+)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex NamespaceRegex();
}
