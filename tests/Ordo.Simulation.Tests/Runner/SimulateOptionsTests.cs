using Ordo.Simulator;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>The command line of <c>simulate</c>.</summary>
public sealed class SimulateOptionsTests
{
    [Fact]
    public void Defaults_to_200_seeds_from_a_random_start()
    {
        var options = Parse();
        Assert.Equal(200, options.MaxSeeds);
        Assert.False(options.WritesTrace);
        Assert.NotEqual(options.FirstSeed, Parse().FirstSeed);
    }

    [Fact]
    public void Seed_option_alone_replays_one_seed_with_a_trace()
    {
        Assert.Equal(
            new SimulateOptions
            {
                FirstSeed = 7,
                MaxSeeds = 1,
                WritesTrace = true,
            },
            Parse("--seed", "7")
        );
        Assert.Equal(
            new SimulateOptions
            {
                FirstSeed = 7,
                MaxSeeds = 1,
                WritesTrace = true,
                FaultThemeName = "disks",
            },
            Parse("--seed", "7", "--theme", "disks")
        );
    }

    [Fact]
    public void Seeds_and_hours_options_limit_the_run()
    {
        Assert.Equal(
            new SimulateOptions
            {
                FirstSeed = 7,
                MaxSeeds = 9,
                StopsAtFirstFailure = true,
            },
            Parse("--seed", "7", "--seeds", "9", "--stop-at-failure")
        );
        var hours = Parse("--hours", "1.5");
        Assert.Equal((TimeSpan.FromMinutes(90), int.MaxValue), (hours.MaxSimulatedTime, hours.MaxSeeds));
        Assert.Equal(
            (TimeSpan.FromHours(1), 5),
            (Parse("--hours", "1", "--seeds", "5").MaxSimulatedTime, Parse("--hours", "1", "--seeds", "5").MaxSeeds)
        );
    }

    [Theory]
    [InlineData("--seeds")]
    [InlineData("--seeds", "0")]
    [InlineData("--seed", "-1")]
    [InlineData("--hours", "no")]
    [InlineData("--theme", "weather")]
    [InlineData("seeds")]
    public void Invalid_arguments_produce_a_one_line_error(params string[] args)
    {
        Assert.Null(SimulateOptions.TryParse(args, out var error));
        Assert.DoesNotContain('\n', error);
        Assert.Contains(args[0], error);
    }

    private static SimulateOptions Parse(params string[] args) =>
        SimulateOptions.TryParse(args, out _) ?? throw new InvalidOperationException("The arguments are invalid.");
}
