using System.Security.Cryptography;
using Ordo.Simulation;

namespace Ordo.Simulator;

/// <summary>What <c>simulate</c> is asked to do.</summary>
internal sealed record SimulateOptions
{
    private const int DefaultSeedCount = 200;

    /// <summary>How many seeds at most.</summary>
    public int MaxSeeds { get; init; } = int.MaxValue;

    /// <summary>How much simulated time at most.</summary>
    public TimeSpan MaxSimulatedTime { get; init; } = TimeSpan.MaxValue;

    /// <summary>The first seed; the others follow it.</summary>
    public ulong FirstSeed { get; init; }

    /// <summary>The theme of all faults, if not each seed draws its own.</summary>
    public string? FaultThemeName { get; init; }

    /// <summary>Whether every seed writes its trace.</summary>
    public bool WritesTrace { get; init; }

    /// <summary>Whether the first violated invariant ends the run. A seed with too little coverage does not.</summary>
    public bool StopsAtFirstFailure { get; init; }

    /// <summary>Reads the command line; null and one line on what is wrong when it cannot be read.</summary>
    public static SimulateOptions? TryParse(ReadOnlySpan<string> args, out string error)
    {
        int? seeds = null;
        ulong? firstSeed = null;
        var options = new SimulateOptions();
        error = "";
        for (var i = 0; i < args.Length; i++)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            switch (args[i])
            {
                case "--seeds" when int.TryParse(value, out var number) && number > 0:
                    (seeds, i) = (number, i + 1);
                    break;
                case "--seed" when ulong.TryParse(value, out var number):
                    (firstSeed, i) = (number, i + 1);
                    break;
                case "--hours" when double.TryParse(value, out var hours) && hours is > 0 and < 1_000_000:
                    (options, i) = (options with { MaxSimulatedTime = TimeSpan.FromHours(hours) }, i + 1);
                    break;
                case "--theme" when FaultTheme.AllThemeNames.Contains(value):
                    (options, i) = (options with { FaultThemeName = value }, i + 1);
                    break;
                case "--trace":
                    options = options with { WritesTrace = true };
                    break;
                case "--stop-at-failure":
                    options = options with { StopsAtFirstFailure = true };
                    break;
                default:
                    error =
                        $"simulate: cannot take '{args[i]} {value}'. Expected --seeds N, --seed S, --hours H, --trace, --stop-at-failure, "
                        + $"or --theme with one of: {string.Join(", ", FaultTheme.AllThemeNames)}.";
                    return null;
            }
        }

        return options.WithDefaults(seeds, firstSeed);
    }

    /// <summary>
    /// One seed by itself is replayed with its trace; without a number of seeds or hours there are 200.
    /// </summary>
    private SimulateOptions WithDefaults(int? seeds, ulong? firstSeed)
    {
        var isReplay = firstSeed is not null && seeds is null && MaxSimulatedTime == TimeSpan.MaxValue;
        return this with
        {
            MaxSeeds = seeds
                ?? (
                    isReplay ? 1
                    : MaxSimulatedTime == TimeSpan.MaxValue ? DefaultSeedCount
                    : int.MaxValue
                ),
            FirstSeed = firstSeed ?? (ulong)RandomNumberGenerator.GetInt32(1, int.MaxValue),
            WritesTrace = WritesTrace || isReplay,
        };
    }
}
