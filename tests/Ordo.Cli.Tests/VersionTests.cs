namespace Ordo.Cli.Tests;

public sealed class VersionTests
{
    [Fact]
    public async Task Build_from_source_reports_the_newest_version_of_the_changelog()
    {
        var heading = File.ReadLines(Repository.GetFullPath("CHANGELOG.md"))
            .First(line => line.StartsWith("## ", StringComparison.Ordinal) && line != "## Unreleased");

        var version = Assert.Single((await TestChildProcess.RunOrdoAsync("/", "--version")).AssertSuccess());

        // A build from a Git checkout appends "+" and the commit hash.
        Assert.Equal(heading.Split(' ')[1], version.Split('+')[0]);
    }
}
