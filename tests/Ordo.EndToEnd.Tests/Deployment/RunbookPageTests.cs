namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>Checks the runbooks without running them, which needs the hosts of <see cref="RunbookTests"/>.</summary>
public sealed class RunbookPageTests
{
    public static TheoryData<string> Pages { get; } =
    [
        .. Directory
            .GetFiles(Repository.GetFullPath("docs/guides/runbooks"))
            .Select(path => Path.GetFileNameWithoutExtension(path)),
    ];

    /// <summary>Reading fails if the page lacks a command before which the scenario inserts its steps.</summary>
    [Theory]
    [MemberData(nameof(Pages))]
    public void Page_fits_its_scenario_and_hides_no_command(string name)
    {
        List<Runbook.Step> steps = [.. Runbook.Read(name), .. Runbook.ReadEtcdSection(name)];

        Assert.Contains(steps, step => !step.IsAddedByTest);
        var page = File.ReadAllText(Repository.GetFullPath($"docs/guides/runbooks/{name}.md"));
        Assert.DoesNotContain("<!--", page, StringComparison.Ordinal);
    }
}
