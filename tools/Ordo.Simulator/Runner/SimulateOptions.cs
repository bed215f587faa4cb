using System.Security.Cryptography;
using Ordo.Simulation;

namespace Ordo.Simulator;

/// <summary>The options of the <c>simulate</c> command.</summary>
internal sealed record SimulateOptions
{
    private const int DefaultSeedCount = 200;

    public int MaxSeeds { get; init; } = int.MaxValue;

    public TimeSpan MaxSimulatedTime { get; init; } = TimeSpan.MaxValue;

    /// <summary>The first of the consecutive seeds to run.</summary>
    public ulong FirstSeed { get; init; }

    /// <summary>The set of fault kinds that all runs favor, or null to let each seed pick a set.</summary>
    public string? FaultThemeName { get; init; }

    /// <summary>Whether every seed writes its trace.</summary>
    public bool WritesTrace { get; init; }

    /// <summary>
    /// Whether the simulator stops running seeds after the first invariant violation. A seed that fails only because it
    /// had too few operations or faults does not stop the simulator.
    /// </summary>
    public bool StopsAtFirstFailure { get; init; }

    /// <summary>Parses the arguments. Returns null and a one-line error if they are invalid.</summary>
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
                        $"simulate: invalid argument '{args[i]} {value}'. "
                        + "Expected --seeds N, --seed S, --hours H, --trace, --stop-at-failure, "
                        + $"or --theme with one of: {string.Join(", ", FaultTheme.AllThemeNames)}.";
                    return null;
            }
        }

        return options.WithDefaults(seeds, firstSeed);
    }

    /// <summary>
    /// Applies the defaults. If the user gives a seed but no limit, only that seed runs, with tracing. If the user
    /// gives neither, 200 seeds run. A limit is a seed count or an amount of simulated time.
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
