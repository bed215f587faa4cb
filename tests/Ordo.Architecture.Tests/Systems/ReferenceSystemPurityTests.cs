using System.Reflection;

namespace Ordo.Architecture.Tests.Systems;

/// <summary>Checks that the rules for a <c>Core</c> folder reject impure code.</summary>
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
}
