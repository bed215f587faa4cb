using System.CommandLine;
using System.Security.Cryptography;
using Ordo.Simulation;

namespace Ordo.Simulator;

/// <summary>The options of the <c>simulate</c> command.</summary>
internal sealed record SimulateOptions
{
    private const int DefaultSeedCount = 200;
    private const int MaxHours = 1_000_000;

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

    /// <summary>Creates the command, which passes its parsed options to <paramref name="run"/>.</summary>
    public static Command CreateCommand(Func<SimulateOptions, int> run)
    {
        var seeds = new Option<int?>("--seeds")
        {
            Description = $"How many seeds to run. The default is {DefaultSeedCount}, unless --hours sets the limit.",
        };
        var seed = new Option<ulong?>("--seed")
        {
            Description = "The first seed, which is random by default. Without a limit, it runs alone with a trace.",
        };
        var hours = new Option<double?>("--hours") { Description = "Stop after this many simulated hours." };
        var theme = new Option<string>("--theme") { Description = "The kinds of faults that all runs favor." };
        var trace = new Option<bool>("--trace") { Description = "Write a trace of every seed." };
        var stop = new Option<bool>("--stop-at-failure") { Description = "Stop after the first violated invariant." };
        theme.AcceptOnlyFromAmong([.. FaultTheme.AllThemeNames]);
        RequireValue(seeds, count => count > 0, "at least 1");
        RequireValue(hours, count => count is > 0 and < MaxHours, $"greater than 0 and less than {MaxHours}");

        var command = new Command("simulate", "Runs clusters through random faults.")
        {
            seeds,
            seed,
            hours,
            theme,
            trace,
            stop,
        };
        command.SetAction(parsed =>
        {
            var options = new SimulateOptions
            {
                MaxSimulatedTime = parsed.GetValue(hours) is { } limit ? TimeSpan.FromHours(limit) : TimeSpan.MaxValue,
                FaultThemeName = parsed.GetValue(theme),
                WritesTrace = parsed.GetValue(trace),
                StopsAtFirstFailure = parsed.GetValue(stop),
            };
            return run(options.WithDefaults(parsed.GetValue(seeds), parsed.GetValue(seed)));
        });
        return command;
    }

    private static void RequireValue<T>(Option<T?> option, Func<T, bool> isValid, string requirement)
        where T : struct, IParsable<T> =>
        option.Validators.Add(result =>
        {
            // The parser itself reports a value that is missing or is not a number.
            if (
                result.Tokens is [var token]
                && T.TryParse(token.Value, provider: null, out var value)
                && !isValid(value)
            )
            {
                result.AddError($"{option.Name} must be {requirement}, but it is {token.Value}.");
            }
        });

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
