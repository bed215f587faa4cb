using Ordo.Simulator;

namespace Ordo.Simulation.Tests.InjectedBugs;

/// <summary>The patches that inject bugs still apply to the sources, and the simulator catches every bug.</summary>
public sealed class InjectedBugTests
{
    public static TheoryData<string> BugNames => new(InjectedBug.All.Select(bug => bug.Name));

    [Theory]
    [MemberData(nameof(BugNames))]
    [Tier(TestTier.Integration)]
    public void Patch_applies_to_the_current_sources(string name)
    {
        Prerequisite.RequirePrograms("git");
        var patch = InjectedBug.All.Single(bug => bug.Name == name).PatchPath;
        var git = TestChildProcess.Run(Repository.Root, "git", "apply", "--check", patch);
        Assert.True(git.ExitCode == 0, $"The patch {name} no longer applies. Regenerate it. {git}");
    }

    [Fact(Timeout = OrdoTestFramework.LongTimeoutMs)]
    [Part(TestPart.InjectedBugs)]
    public void Simulator_catches_every_injected_bug()
    {
        using var output = new StringWriter();
        var exitCode = InjectedBugsCommand.Run([], output);
        TestContext.Current.TestOutputHelper?.WriteLine(output.ToString());
        Assert.True(exitCode == 0, output.ToString());
    }

    [Fact]
    public void A_seed_with_insufficient_coverage_does_not_count_as_a_detection()
    {
        var coverageFailure = FormatFailure(1, SimulationResult.CoverageCheckerName);

        Assert.Null(InjectedBugsCommand.FindFirstDetection(coverageFailure));
        Assert.Equal(2UL, InjectedBugsCommand.FindFirstDetection(coverageFailure + FormatFailure(2, "Other"))?.Seed);

        static string FormatFailure(int seed, string invariant) =>
            $"FAILED seed {seed} at 60 s: {new InvariantViolationException(invariant, "details").Message}\n";
    }

    [Fact]
    public void Each_injected_bug_has_exactly_one_patch()
    {
        var files = Directory
            .GetFiles(Path.GetDirectoryName(InjectedBug.All[0].PatchPath)!, "*.patch")
            .Order(StringComparer.Ordinal);
        Assert.Equal(InjectedBug.All.Select(bug => bug.PatchPath).Order(StringComparer.Ordinal), files);
    }
}
