using System.Globalization;

namespace Ordo.Simulation.Tests.Fuzzing;

/// <summary>Runs the fuzzer with AFL++.</summary>
[Part(TestPart.Fuzzing)]
[Kind(TestKind.Exclusive)]
public sealed class AflRunTests
{
    [Fact(Timeout = OrdoTestFramework.LongTimeoutMs)]
    public async Task Short_run_reports_the_coverage_of_each_target()
    {
        Prerequisite.RequirePrograms("afl-fuzz");
        using var folder = new TemporaryFolder();
        string[] targets = ["command", "peer-connection"];
        var fuzzer = Repository.GetExecutablePath("Ordo.Fuzzer", "Ordo.Fuzzer");

        await using var process = TestChildProcess.Start(
            folder.Path,
            fuzzer,
            [.. targets, "--seconds", "3", "--jobs", "2"]
        );
        await process.ExitCodeTask.WaitAsync(TestContext.Current.CancellationToken);
        var result = await process.WaitForResultAsync();

        // The folder is deleted afterward, so show the inputs of any findings.
        var findings = Directory.GetFiles(folder.Path, "id:*sig:*", SearchOption.AllDirectories);
        Assert.All(findings, file => Assert.Fail(Convert.ToBase64String(File.ReadAllBytes(file))));
        Assert.All(targets, target =>
        {
            var row = Assert.Single(result.AssertSuccess(), line =>
                line.StartsWith($"| `{target}`", StringComparison.Ordinal)
            );
            var edges = int.Parse(row.Split('|')[4], NumberStyles.Number, CultureInfo.InvariantCulture);
            Assert.True(edges > 100, row);
        });
    }
}
