using Ordo.Simulator;

namespace Ordo.Simulation.Tests.Runner;

public sealed class SimulateOptionsTests
{
    [Theory]
    [InlineData("", 200, false)]
    [InlineData("--seed 7", 1, true)]
    [InlineData("--seed 7 --seeds 3", 3, false)]
    [InlineData("--seed 7 --hours 2", int.MaxValue, false)]
    [InlineData("--trace --seeds 3", 3, true)]
    public void Only_a_seed_without_a_limit_is_a_replay(string arguments, int maxSeeds, bool writesTrace)
    {
        var options = Parse(arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal((maxSeeds, writesTrace), (options?.MaxSeeds, options?.WritesTrace));
    }

    [Fact]
    public void Every_option_reaches_the_run()
    {
        var theme = FaultTheme.AllThemeNames.First();
        var expected = new SimulateOptions
        {
            FirstSeed = 7,
            MaxSeeds = 3,
            MaxSimulatedTime = TimeSpan.FromHours(2),
            FaultThemeName = theme,
            StopsAtFirstFailure = true,
        };

        Assert.Equal(
            expected,
            Parse("--seed", "7", "--seeds", "3", "--hours", "2", "--stop-at-failure", "--theme", theme)
        );
    }

    [Theory]
    [InlineData("--seeds 0")]
    [InlineData("--seeds many")]
    [InlineData("--seed -1")]
    [InlineData("--hours 0")]
    [InlineData("--hours 1000000")]
    [InlineData("--theme unknown")]
    [InlineData("--unknown")]
    public void Invalid_arguments_are_rejected(string arguments) =>
        Assert.NotEmpty(SimulateOptions.CreateCommand(_ => 0).Parse(arguments).Errors);

    private static SimulateOptions? Parse(params string[] arguments)
    {
        SimulateOptions? parsed = null;
        var command = SimulateOptions.CreateCommand(options =>
        {
            parsed = options;
            return 0;
        });
        command.Parse(arguments).Invoke();
        return parsed;
    }
}
