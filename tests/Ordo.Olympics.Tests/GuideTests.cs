namespace Ordo.Olympics.Tests;

/// <summary>Runs the commands of the guide in a shell, in order.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class GuideTests(OlympicsUpCommandFixture olympics) : IClassFixture<OlympicsUpCommandFixture>
{
    [Fact]
    public async Task Every_command_of_the_guide_works()
    {
        var lines = MarkdownGuide
            .ReadShellCommands("systems/Ordo.Olympics/docs/GUIDE.md")
            .Select(command => command.Line)
            .ToList();
        Assert.Equal("./ordo olympics up", lines[0]);
        foreach (var line in lines.Skip(1))
        {
            // The dispatcher gives each front end 0.3 s to respond, which a new process on a busy machine can miss.
            ProcessResult result = null!;
            await Eventually.TrueAsync("the dispatcher finds a front end", async () =>
            {
                await using var shell = TestChildProcess.StartShellCommand(
                    olympics.WorkingFolderPath,
                    olympics.ReplaceDefaultPorts(line)
                );
                result = await shell.WaitForResultAsync();
                return !result.OutputLines.Any(outputLine =>
                    outputLine.Contains("No front end is available", StringComparison.Ordinal)
                );
            });
            Assert.True(
                result.ExitCode == 0
                    && !result.OutputLines.Any(outputLine => outputLine.Contains("failure", StringComparison.Ordinal)),
                $"{line}: {string.Join('\n', [.. result.OutputLines, .. result.ErrorLines])}"
            );
            Assert.NotEmpty(result.OutputLines);
        }
    }
}
