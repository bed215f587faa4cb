namespace Ordo.Systems.Tests.Olympics;

/// <summary>Runs the commands of the guide in a shell, in order.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class GuideTests(OlympicsUpCommandFixture olympics) : IClassFixture<OlympicsUpCommandFixture>
{
    [Fact]
    public async Task Every_command_of_the_guide_works()
    {
        var lines = MarkdownGuide
            .ReadShellCommands("systems/Olympics/README.md")
            .Select(command => command.Line)
            .ToList();

        // DemoTests runs the first command, and the fixture runs the second.
        Assert.Equal(["./ordo systems olympics demo", "./ordo systems olympics up"], lines[..2]);
        foreach (var line in lines.Skip(2))
        {
            await using var shell = SystemsProcess.StartShellCommand(
                olympics.WorkingFolderPath,
                olympics.ReplaceDefaultPorts(line)
            );
            var result = await shell.WaitForResultAsync();
            Assert.True(
                result.ExitCode == 0
                    && !result.OutputLines.Any(outputLine => outputLine.Contains("failure", StringComparison.Ordinal)),
                $"{line}: {string.Join('\n', [.. result.OutputLines, .. result.ErrorLines])}"
            );
            Assert.NotEmpty(result.OutputLines);
        }
    }
}
