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
            await using var typed = RunningProgram.Shell(games.Folder, games.AtItsPorts(line));
            var code = await typed.ExitAsync();
            Assert.True(
                code == 0 && !typed.Output.Any(printed => printed.Contains("failure", StringComparison.Ordinal)),
                $"{line}: {string.Join('\n', [.. typed.Output, .. typed.Errors])}"
            );
            Assert.NotEmpty(typed.Output);
        }
    }
}
