namespace Ordo.Olympics.Tests;

/// <summary>What the guide tells a reader to type works, typed in a shell in the order of the page.</summary>
[Tier(TestTier.Integration)]
public sealed class GuideTests(OneCommand games) : IClassFixture<OneCommand>
{
    [Fact]
    public async Task Every_command_of_the_guide_works()
    {
        var lines = Guide.Commands("systems/Ordo.Olympics/docs/GUIDE.md").Select(command => command.Line).ToList();
        Assert.Equal("./ordo olympics up", lines[0]);
        foreach (var line in lines.Skip(1))
        {
            // The dispatcher gives each front-end 0.3 s to respond, which a new process on a busy machine can miss.
            Finished typed = null!;
            await Until.TrueAsync("the dispatcher finds a front-end", async () =>
            {
                await using var shell = RunningProgram.Shell(games.Folder, games.AtItsPorts(line));
                typed = await shell.FinishedAsync();
                return !typed.Output.Any(printed => printed.Contains("No server is there", StringComparison.Ordinal));
            });
            Assert.True(
                typed.ExitCode == 0
                    && !typed.Output.Any(printed => printed.Contains("failure", StringComparison.Ordinal)),
                $"{line}: {string.Join('\n', [.. typed.Output, .. typed.Errors])}"
            );
            Assert.NotEmpty(typed.Output);
        }
    }
}
