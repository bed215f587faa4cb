namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>Runs the commands from Chord's README in a shell, in the order in which they appear.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class GuideTests : IDisposable
{
    private const string GuideMarkdownPath = "systems/Labs/Chord/README.md";
    private const string UpCommandLine = "./ordo systems chord up";

    private readonly TemporaryFolder _tempFolder = new();

    /// <summary>The lines of all shell code blocks.</summary>
    private static List<string> GuideShellCommands { get; } =
    [.. MarkdownGuide.ReadShellCommands(GuideMarkdownPath).Select(command => command.Line)];

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public async Task Every_shell_command_in_the_guide_succeeds()
    {
        Assert.Equal(UpCommandLine, GuideShellCommands[0]);
        var basePort = TestPortAllocator.AllocateTcpRange(13);
        await using var up = SystemsProcess.StartShellCommand(
            _tempFolder.Path,
            $"exec {UpCommandLine} --base-port {basePort}"
        );
        await up.WaitForOutputLineAsync(line => line.StartsWith("kill -9", StringComparison.Ordinal));
        foreach (var command in GuideShellCommands.Skip(1))
        {
            await using var process = SystemsProcess.StartShellCommand(
                _tempFolder.Path,
                command
                    .Replace(":5000", $":{basePort}", StringComparison.Ordinal)
                    .Replace(":5001", $":{basePort + 1}", StringComparison.Ordinal)
            );
            var exitCode = await process.WaitForExitAsync();
            Assert.True(exitCode == 0, $"{command}: {string.Join('\n', process.ErrorLines)}");
            Assert.NotEmpty(process.OutputLines);
            Assert.DoesNotContain("> You are not connected", process.OutputLines);
        }

        Assert.Equal(0, await up.TerminateAndWaitAsync());
    }
}
