using System.Diagnostics;
using Ordo.Simulator;

namespace Ordo.Simulation.Tests.InjectedBugs;

/// <summary>The patches that inject bugs still apply to the sources, and the simulator catches every bug.</summary>
public sealed class PlantedDefectTests
{
    public static TheoryData<string> Names => new(PlantedDefect.All.Select(defect => defect.Name));

    [Theory]
    [MemberData(nameof(Names))]
    [Tier(TestTier.Integration)]
    public void The_patch_of_a_planted_defect_applies(string name)
    {
        Prerequisite.RequirePrograms("git");
        var patch = PlantedDefect.All.Single(defect => defect.Name == name).PatchFile;
        var start = new ProcessStartInfo("git", ["apply", "--check", patch])
        {
            WorkingDirectory = TestSupport.Repository.Root,
            UseShellExecute = false,
            RedirectStandardError = true,
        };
        using var git = Process.Start(start) ?? throw new InvalidOperationException("git does not start.");
        var problem = git.StandardError.ReadToEnd();
        git.WaitForExit();
        Assert.True(git.ExitCode == 0, $"{name} does not fit the sources any more: make the patch anew. {problem}");
    }

    [Fact]
    [Tier(TestTier.All)]
    public void Planted_defects_are_caught()
    {
        using var output = new StringWriter();
        var code = PlantedCommand.Run([], output);
        TestContext.Current.TestOutputHelper?.WriteLine(output.ToString());
        Assert.True(code == 0, output.ToString());
    }

    [Fact]
    public void There_is_one_patch_for_each_defect()
    {
        var files = Directory
            .GetFiles(Path.GetDirectoryName(PlantedDefect.All[0].PatchFile)!, "*.patch")
            .Order(StringComparer.Ordinal);
        Assert.Equal(PlantedDefect.All.Select(defect => defect.PatchFile).Order(StringComparer.Ordinal), files);
    }
}
