using Ordo.Architecture.Tests.Layout;

namespace Ordo.Architecture.Tests.Purity;

/// <summary>Checks the pure assemblies against <see cref="PurityRules"/>.</summary>
public sealed class PurityTests
{
    public static TheoryData<string> PureProjectNames =>
        [.. ProjectFile.All.Where(project => project.IsMarkedPure).Select(project => project.Name)];

    [Theory]
    [MemberData(nameof(PureProjectNames))]
    public void Pure_assembly_uses_no_IO_threads_clock_or_randomness(string project)
    {
        Assert.Empty(PurityRules.FindViolations(AssemblyExternalReferences.FromProject(project)));
    }

    [Fact]
    public void Detects_banned_types_and_assemblies()
    {
        // The test assembly uses files and processes, so the rules must report violations for it.
        var violations = PurityRules
            .FindViolations(AssemblyExternalReferences.FromFile(typeof(PurityTests).Assembly.Location))
            .ToList();
        Assert.Contains("System.IO.File", violations);
        Assert.Contains("System.Threading.Tasks.Task", violations);
        Assert.Contains("System.Diagnostics.Process", violations);
        Assert.Contains("xunit.v3.core", violations);
    }
}
