using Ordo.Cli.Backups;
using Ordo.StateMachine;

namespace Ordo.Cli.Tests.Backups;

public sealed class RestoreReportTests
{
    [Theory]
    [InlineData("If you use locks")]
    [InlineData("shows every member as a voter")]
    [InlineData("--all --dry-run")]
    [InlineData("--all --yes")]
    public void Report_gives_the_advice_of_the_runbook(string advice)
    {
        var runbook = File.ReadAllText(Repository.GetFullPath("docs/guides/runbooks/back-up-and-restore.md"));
        using var report = new StringWriter();

        RestoreReport.Write(report, new OrdoState(), newAdminToken: null);

        Assert.Contains(advice, runbook.ReplaceLineEndings(" "), StringComparison.Ordinal);
        Assert.Contains(advice, report.ToString(), StringComparison.Ordinal);
    }
}
