using System.Reflection;
using Ordo.Architecture.Tests.Layout;

namespace Ordo.Architecture.Tests.Systems;

/// <summary>Checks that the rules for a <c>Core</c> folder reject impure code and accept pure code.</summary>
public sealed class ReferenceSystemPurityTests
{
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
}
